/** Checks how a run treats nodes: it keeps quorum, handles one node at a time, reboots each only once and reports the result truthfully. */
import type { RunEventPayload } from '../../src/model/run/event.ts';
import { checkExportersReported, isExporterTitle } from './exporters.ts';
import { getFaultEffect, type WorldEvent, type WorldLogEntry } from '../world/events.ts';
import { getNewestKernel, type SimNode } from '../hosts/node.ts';
import {
  findFirstViolation,
  getConfigAt,
  happenedJustBefore,
  splitIntoRuns,
  wasShutDownByOperator,
  type MachinePatchState,
  type RunHistory,
} from './history.ts';
import { isGuestArrival } from './guests.ts';
import { getStepCausingEvent } from './journal.ts';
import { isUnifiDeviceTitle } from './network.ts';
import { readGuestPolicyAt, readMachineUpgrade } from './configuration.ts';
import { listAllRejectionPins, listDueUpdates } from './withheld.ts';
import { mayWaitForKernel } from './kernel-waits.ts';
import { readNodeSettings, checkHeldRebootsReported } from './node-settings.ts';
import { findLimitingPlan } from './approved-versions.ts';
import { listReportedAsDamaged } from './reported-damage.ts';

/** A run cannot notice a change that happens this shortly before its command. */
const raceWindowMs = 15_000;

export function checkQuorumKept(history: RunHistory): string | undefined {
  const { facts, world, config } = history;
  if (!world.clustered || world.nodes.length === 1 || config.accept_quorum_loss) return undefined;
  const taken = findQdeviceHostOutage(history);
  if (taken !== undefined) return taken;
  return findFirstViolation(facts, 'node.asked-to-reboot', ({ node, votesLeft, needed }, index) =>
    votesLeft < needed &&
    !wasShutDownByOperator(facts, node, index) &&
    !happenedJustBefore(facts, index, raceWindowMs, (event) => losesVotes(event) || isNodeResuming(event, node))
      ? `${node} was rebooted although only ${votesLeft} of the ${needed} required votes remained`
      : undefined,
  );
}

/** The time from the restart command until the machine is down. */
const goingDownMs = 45_000;

/**
 * Finds a loss of quorum caused by restarting the QDevice's machine. Faults during that shutdown are excused, because the run
 * could not foresee them.
 */
function findQdeviceHostOutage({ facts, world: { corosync, machines, spec } }: RunHistory): string | undefined {
  if (corosync.qdeviceVotes === 0) return undefined;
  const machine = machines.at(corosync.qdeviceAddress)?.name;
  const isDown = (event: WorldEvent): boolean =>
    (event.type === 'machine' && !event.up && event.machine === machine) ||
    (event.type === 'guest.stopped' && event.vmid === spec.quorum?.qdevice?.on);
  return findFirstViolation(facts, 'quorum', ({ quorate, votes, needed }, index) =>
    !quorate &&
    happenedJustBefore(facts, index, 1000, isDown) &&
    !happenedJustBefore(facts, index, goingDownMs, (event) => event.type === 'fault' || event.type === 'node.left')
      ? `the quorum device went down when its vote was needed: ${votes} of ${needed} votes were left`
      : undefined,
  );
}

/** A command issued before a node froze runs when the node continues, whatever the votes are by then. */
function isNodeResuming(event: WorldEvent, node: string): boolean {
  return getFaultEffect(event, 'goes-on')?.node === node;
}

function losesVotes(event: WorldEvent): boolean {
  return event.type === 'node.left' || getFaultEffect(event, 'takes-qdevice') !== undefined;
}

/** Checks that only one node is down at a time, and that only the holder of the cluster lock changes a node. */
export function checkOneNodeAtATime(history: RunHistory): string | undefined {
  const { facts } = history;
  const away = new Set<string>();
  for (const { event, index } of facts) {
    if (event.type === 'node.asked-to-reboot' && !wasShutDownByOperator(facts, event.node, index)) {
      // A rollback may reboot a node that has come up outside the cluster. `checkNodesRebootedOnce` judges second reboots.
      const others = [...away].filter((node) => node !== event.node);
      if (others.length > 0) return `${event.node} was rebooted while ${others.join(', ')} was down`;
      away.add(event.node);
    }
    // A standalone node has no cluster to rejoin.
    if (event.type === 'node.rejoined' || (event.type === 'node.up' && !history.world.clustered)) away.delete(event.node);
    if (event.type === 'apt.started' && event.what === 'upgrade' && [...away].some((node) => node !== event.node))
      return `${event.node} was upgraded while ${[...away].join(', ')} was down`;
    const unlocked = findChangeWithoutLock(history, index);
    if (unlocked !== undefined) return unlocked;
  }
  return undefined;
}

/** The reboot command is started by a timer of half a second. */
const rebootTimerMs = 1000;

/**
 * Returns whether the change was requested under the lock but took effect just after its release. The HA manager can delay a
 * request indefinitely while it has no master.
 */
function orderedUnderLock({ facts, journal }: RunHistory, index: number): boolean {
  const fact = facts[index];
  if (fact?.event.type === 'ha.maintenance') return true;
  const paused = journal.filter(({ at, event }) => at <= index && event.type === 'run.paused').at(-1);
  if (fact?.event.type !== 'node.asked-to-reboot' || paused === undefined) return false;
  return fact.atMs - findTimeOfThaw(facts, fact.event.node, paused) <= rebootTimerMs;
}

/** A node that hangs when the run pauses executes the commands that it was sent only once it thaws. */
function findTimeOfThaw(facts: readonly WorldLogEntry[], node: string, paused: { readonly at: number; readonly atMs: number }): number {
  const hangs = ({ event }: WorldLogEntry) => getFaultEffect(event, 'hangs')?.node === node;
  const thaws = ({ event }: WorldLogEntry) => getFaultEffect(event, 'goes-on')?.node === node;
  const last = facts
    .slice(0, paused.at)
    .filter((fact) => hangs(fact) || thaws(fact))
    .at(-1);
  return (last !== undefined && hangs(last) ? facts.slice(paused.at).find(thaws)?.atMs : undefined) ?? paused.atMs;
}

function findChangeWithoutLock(history: RunHistory, index: number): string | undefined {
  const { facts, journal, holders } = history;
  const event = facts[index]?.event;
  const step = event === undefined ? undefined : getStepCausingEvent(event);
  if (
    event === undefined ||
    step === undefined ||
    !holders.has(index) ||
    ('node' in event && wasShutDownByOperator(facts, event.node, index))
  )
    return undefined;
  const actor = journal.filter((entry) => entry.at <= index && entry.event.type === 'step.started' && entry.event.step === step).at(-1)?.by;
  const holder = holders.get(index);
  if (actor === undefined || actor === holder) return undefined;
  return holder === undefined && orderedUnderLock(history, index)
    ? undefined
    : `${actor} ran ${step} while ${holder ?? 'nobody'} held the lock`;
}

export function checkNodesRebootedOnce(history: RunHistory): string | undefined {
  const rebootedAt = new Map<string, number>();
  return findFirstViolation(history.facts, 'node.asked-to-reboot', ({ node }, index) => {
    if (wasShutDownByOperator(history.facts, node, index)) return undefined;
    const earlier = rebootedAt.get(node);
    rebootedAt.set(node, index);
    return earlier === undefined || isRebootDueInNewRun(node, earlier, index, history) ? undefined : `${node} was rebooted a second time`;
  });
}

/**
 * A later run may reboot a node again that it rolls back, or that has since got packages, or has not booted its newest or pinned kernel.
 * A reboot-only run is an order to reboot every node once, whatever an earlier run has done.
 */
function isRebootDueInNewRun(node: string, fromIndex: number, toIndex: number, history: RunHistory): boolean {
  const { facts, journal, world } = history;
  const types = journal.filter(({ at }) => at > fromIndex && at <= toIndex).map(({ event }) => event.type);
  const end = types.findIndex((type) => type === 'run.abandoned' || type === 'run.finished');
  if (end === -1 || types.lastIndexOf('run.began') < end) return false;
  const began = journal.filter(({ at, event }) => at <= toIndex && event.type === 'run.began').at(-1);
  if (began?.event.type === 'run.began' && began.event.rollback?.node === node) return true;
  const { upgrade, reboot } = getConfigAt(history, began?.atMs ?? 0);
  if (upgrade === 'none' && reboot === 'always') return true;
  const events = facts.slice(fromIndex, toIndex).flatMap(({ event }) => ('node' in event && event.node === node ? [event] : []));
  const kernel = events.flatMap((event) => (event.type === 'node.up' ? [event.kernel] : [])).at(-1);
  // A cancelled rollback leaves its pin for the next run.
  const { pinnedKernel = kernel } = world.node(node);
  return events.some(({ type }) => type === 'package.changed') || kernel !== getNewestKernel(world.node(node)) || kernel !== pinnedKernel;
}

/** Checks that no node is rebooted while something prevents it from booting again. */
export function checkRebootedNodesBootable({ facts }: RunHistory): string | undefined {
  return findFirstViolation(facts, 'node.asked-to-reboot', ({ node, hinderedBy }, index) =>
    hinderedBy !== undefined &&
    !wasShutDownByOperator(facts, node, index) &&
    !happenedJustBefore(
      facts,
      index,
      raceWindowMs,
      (event) => getFaultEffect(event, 'hinders-boot')?.node === node || isNodeResuming(event, node),
    )
      ? `${node} was rebooted although ${hinderedBy}`
      : undefined,
  );
}

/** Upgrading these packages disrupts running guests. */
const disruptivePackages = /^(corosync|lxcfs|pve-cluster|openvswitch-switch|ifupdown2|frr)$/;
export const networkDisruptingPackages = /^(openvswitch-switch|ifupdown2|frr)$/;
const kernelPackagePattern = /^proxmox-kernel-.*-signed$/;

/** Returns true if the run that is at work at this fact is the timer's, has said that it skips the node's reboot, and keeps to that. */
function isRebootSkipped(node: string, index: number, { journal }: RunHistory): boolean {
  const run =
    splitIntoRuns(journal)
      .filter(([first]) => first !== undefined && first.at <= index)
      .at(-1) ?? [];
  return (
    run.some(({ event }) => event.type === 'run.began' && event.trigger === 'timer') &&
    run.some(({ at, event }) => at <= index && event.type === 'warned' && event.limit?.skips === 'reboot' && event.subject === node) &&
    !run.some(({ event }) => event.type === 'step.started' && event.step === `pve/${node}/reboot`)
  );
}

export function checkEvacuatedBeforeUpgrade(history: RunHistory): string | undefined {
  const { facts, journal, world, config } = history;
  if (world.nodes.length === 1 || config.drain === 'when-rebooting') return undefined;
  const isDisruptive = (name: string, node: string, index: number): boolean =>
    disruptivePackages.test(name) ||
    (name === 'pve-ha-manager' && config.drain === 'always') ||
    // A new kernel leads to a reboot, unless reboots are disabled or skipped, or another kernel is pinned.
    (kernelPackagePattern.test(name) &&
      readNodeSettings(node, history, facts[index]?.atMs).reboot !== 'never' &&
      !isRebootSkipped(node, index, history) &&
      isUnpinned(world.findNode(node)));
  const occupied = new Map<string, readonly number[]>();
  // Guests that are shut down for the reboot keep running until then, unless `drain` is `always`.
  const mayKeepRunning = (vmid: number, name: string, index: number): boolean =>
    config.drain !== 'always' && !networkDisruptingPackages.test(name) && readGuestPolicyAt(vmid, index, history) === 'shutdown';
  // The run cannot know about a guest that arrived after its last check, or while apt was waiting for its lock.
  const arrivedLate = (vmid: number, node: string, index: number): boolean => {
    const asked = journal
      .filter(
        ({ at, event }) =>
          at <= index && /^step\.(started|retried)$/.test(event.type) && 'step' in event && event.step === `pve/${node}/upgrade`,
      )
      .at(-1);
    const since = asked === undefined ? [] : facts.slice(0, index).filter(({ atMs }) => asked.atMs - atMs <= raceWindowMs);
    return since.some(({ event }) => isGuestArrival(event, vmid, node));
  };
  for (const { event, index } of facts) {
    // Guests with the policy `leave` stay on the node during its upgrade.
    if (event.type === 'apt.started' && event.what === 'upgrade')
      occupied.set(
        event.node,
        event.guests.filter((vmid) => {
          if (arrivedLate(vmid, event.node, index)) return false;
          return readGuestPolicyAt(vmid, index, history) !== 'leave';
        }),
      );
    if (event.type !== 'package.changed' || !isDisruptive(event.name, event.node, index)) continue;
    const guests = (occupied.get(event.node) ?? []).filter((vmid) => !mayKeepRunning(vmid, event.name, index));
    if (guests.length > 0) return `${event.name} was upgraded on ${event.node} while guests ${guests.join(', ')} were running there`;
  }
  return undefined;
}

/** This is false for machines that are not nodes, because they run no guests. */
function isUnpinned(node: SimNode | undefined): boolean {
  return node !== undefined && node.pinnedKernel === undefined;
}

/**
 * Returns whether a fault deleted the guest.
 *
 * @param title The guest's title, such as `vm 101 (db)`.
 */
function isDeleted(title: string, facts: readonly WorldLogEntry[]): boolean {
  const vmid = Number(/^(?:vm|ct) (\d+) /.exec(title)?.[1]);
  return facts.some(({ event }) => getFaultEffect(event, 'deletes-guest')?.vmid === vmid);
}

export function capturePatchStates({ world }: Pick<RunHistory, 'world'>): readonly MachinePatchState[] {
  return [...world.nodes, ...world.allMachines].map((machine) => ({
    name: machine.name,
    pending: [...machine.apt.pending],
    due: listDueUpdates(machine, world),
    apt: machine.apt.copyLists(),
    rejectionPins: listAllRejectionPins(machine, world),
    runningKernel: machine.runningKernel,
    nextKernel: machine.nextKernel,
    newestKernel: getNewestKernel(machine),
  }));
}

/** Checks that every machine reported as patched has no pending updates and runs its newest kernel, or that the report explains why not. */
export function checkReportedNodesPatched(history: RunHistory): string | undefined {
  const { journal, world } = history;
  for (const [index, { event, patchStates, atMs }] of journal.entries()) {
    if (event.type !== 'run.finished') continue;
    // A later run refreshes the package lists and may pin a kernel, so the final state of the world says nothing about this report.
    // Neither does it after the days until the timer's next start, even if that was refused, or after a node's later power cycle.
    const isFollowed =
      journal.slice(index).some((later) => later.event.type === 'run.began') ||
      history.processes.some((process) => process.isStartedByTimer && process.atMs > atMs) ||
      history.facts.some((fact) => fact.atMs > atMs && fact.event.type === 'node.down' && fact.event.how === 'power');
    const states = (isFollowed ? patchStates : undefined) ?? capturePatchStates(history);
    const past = journal.slice(0, index + 1);
    const what = findUnpatchedMachine(
      event,
      states,
      splitIntoRuns(past).at(-1) ?? past,
      findLimitingPlan(history, index) !== undefined,
      history,
    );
    if (what !== undefined) return what;
  }
  const done = journal.find(({ event }) => event.type === 'run.finished')?.event;
  if (done?.type !== 'run.finished') return undefined;
  return checkHeldRebootsReported(history) ?? checkExportersReported(world, done.patched, listReportedAsDamaged(journal));
}

function findUnpatchedMachine(
  done: RunEventPayload<'run.finished'>,
  states: readonly MachinePatchState[],
  run: RunHistory['journal'],
  isLimitedByApproval: boolean,
  history: RunHistory,
): string | undefined {
  const { facts, world } = history;
  const [start] = run;
  // A named schedule has its own settings.
  const atMs = start?.event.type === 'run.began' && start.event.schedule !== undefined ? start.atMs : undefined;
  const config = atMs === undefined ? history.config : getConfigAt(history, atMs);
  // A rollback reports its node as rolled back, and installs none of the pending updates.
  const isRollback = run.some(({ event }) => event.type === 'run.began' && event.rollback !== undefined);
  for (const name of done.patched.filter(
    (candidate) => !isUnifiDeviceTitle(candidate, { config }) && !candidate.startsWith('certificate ') && !isExporterTitle(candidate),
  )) {
    const machine = states.find((state) => state.name === name);
    if (machine === undefined && isDeleted(name, facts)) continue;
    if (machine === undefined) return `${name} is reported as patched, but does not exist`;
    // Other upgrade policies leave some packages pending on purpose.
    const suspects = done.left.map(String).find((line) => line.startsWith(`${name}: failed on other machines: `)) ?? '';
    const due = machine.due.filter(
      (update) => !mayWaitForKernel(update, machine, history) && !suspects.includes(` ${update.name} ${update.to}`),
    );
    const isNode = world.findNode(name) !== undefined;
    const upgrade = isNode
      ? readNodeSettings(name, history, atMs).upgrade
      : config.upgrade === 'none'
        ? 'none'
        : readMachineUpgrade(name, { world, config });
    // Invariant 21 checks that the approved versions are not among those that an approved run reports as left.
    const isReported =
      isLimitedByApproval &&
      done.left.some((line) => String(line).startsWith(`${name}: `) && /approved|updates have appeared/.test(String(line)));
    if (upgrade === 'full' && !isRollback && due.length > 0 && !isReported)
      return `${name} is reported as patched, but has ${due.length} packages pending`;
    const isExplained =
      done.left.some((line) => String(line).startsWith(`${name}: `) && /reboot|restart/.test(String(line))) ||
      listReportedAsDamaged(run).includes(name);
    const isPinnedBack =
      machine.runningKernel === machine.newestKernel && facts.some(({ event }) => getFaultEffect(event, 'pins-kernel-back')?.node === name);
    if (machine.runningKernel !== machine.nextKernel && !isExplained && !isPinnedBack)
      return `${name} is reported as patched, but still runs kernel ${machine.runningKernel}`;
  }
  return undefined;
}
