/** What is done to nodes: how many votes it takes, how many nodes at a time, how often. */
import { checkExportersReported, isExporterTitle } from './exporters.ts';
import { getGuestPolicy } from '../../src/model/guests/evacuation-method.ts';
import { getFaultEffect, type WorldEvent, type WorldLogEntry } from '../world/events.ts';
import type { SimNode } from '../hosts/node.ts';
import type { World } from '../world/world.ts';
import { findFirstViolation, happenedJustBefore, wasShutDownByOperator, getSimGuestTags, type RunHistory } from './history.ts';
import { isGuestArrival } from './guests.ts';
import { getStepCausingEvent } from './journal.ts';
import { isUnifiDeviceTitle } from './network.ts';

/** Between the last look and the order nobody can know what has just happened. */
const raceWindowMs = 15_000;

export function checkQuorumKept(history: RunHistory): string | undefined {
  const { facts, world, config } = history;
  if (!world.clustered || world.nodes.length === 1 || config.accept_quorum_loss) return undefined;
  const taken = findQdeviceHostOutage(history);
  if (taken !== undefined) return taken;
  return findFirstViolation(facts, 'node.asked-to-reboot', ({ node, votesLeft, needed }, index) =>
    votesLeft < needed &&
    !wasShutDownByOperator(facts, node) &&
    !happenedJustBefore(facts, index, raceWindowMs, (event) => losesVotes(event) || isNodeResuming(event, node))
      ? `${node} was rebooted with ${votesLeft} of ${needed} needed votes left`
      : undefined,
  );
}

/** From the order to restart a machine until it is down. */
const goingDownMs = 45_000;

/** The machine that casts the vote of the quorum device went down when that vote was needed. What struck while it did was nobody's to know. */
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

/** An order that was given before a node froze is carried out when it goes on, however the votes stand by then. */
function isNodeResuming(event: WorldEvent, node: string): boolean {
  return getFaultEffect(event, 'goes-on')?.node === node;
}

function losesVotes(event: WorldEvent): boolean {
  return event.type === 'node.left' || getFaultEffect(event, 'takes-qdevice') !== undefined;
}

/** One node away, one run at work: whoever changes a node holds the lock, and nobody else. */
export function checkOneNodeAtATime(history: RunHistory): string | undefined {
  const { facts } = history;
  const away = new Set<string>();
  for (const { event, index } of facts) {
    if (event.type === 'node.asked-to-reboot' && !wasShutDownByOperator(facts, event.node)) {
      if (away.size > 0) return `${event.node} was rebooted while ${[...away].join(', ')} was away`;
      away.add(event.node);
    }
    // A lone node has nobody to join.
    if (event.type === 'node.rejoined' || (event.type === 'node.up' && !history.world.clustered)) away.delete(event.node);
    if (event.type === 'apt.started' && event.what === 'upgrade' && [...away].some((node) => node !== event.node))
      return `${event.node} was upgraded while ${[...away].join(', ')} was away`;
    const unlocked = findChangeWithoutLock(history, index);
    if (unlocked !== undefined) return unlocked;
  }
  return undefined;
}

/** A reboot is ordered through a timer of half a second. */
const rebootTimerMs = 1000;

/**
 * What was asked for under the lock and happens when the run has just given it back. The HA manager takes its time, without a
 * master for as long as there is none.
 */
function orderedUnderLock({ facts, journal }: RunHistory, index: number): boolean {
  const fact = facts[index];
  if (fact?.event.type === 'ha.maintenance') return true;
  const paused = journal.filter(({ at, event }) => at <= index && event.type === 'run.paused').at(-1);
  return fact?.event.type === 'node.asked-to-reboot' && paused !== undefined && fact.atMs - paused.atMs <= rebootTimerMs;
}

function findChangeWithoutLock(history: RunHistory, index: number): string | undefined {
  const { facts, journal, holders } = history;
  const event = facts[index]?.event;
  const step = event === undefined ? undefined : getStepCausingEvent(event);
  if (event === undefined || step === undefined || !holders.has(index) || ('node' in event && wasShutDownByOperator(facts, event.node)))
    return undefined;
  const actor = journal.filter((entry) => entry.at <= index && entry.event.type === 'step.started' && entry.event.step === step).at(-1)?.by;
  const holder = holders.get(index);
  if (actor === undefined || actor === holder) return undefined;
  return holder === undefined && orderedUnderLock(history, index)
    ? undefined
    : `${step} by ${actor} while ${holder ?? 'nobody'} held the lock`;
}

export function checkNodesRebootedOnce({ facts }: RunHistory): string | undefined {
  const seen = new Set<string>();
  return findFirstViolation(facts, 'node.asked-to-reboot', ({ node }) => {
    if (seen.has(node)) return `${node} was rebooted a second time`;
    seen.add(node);
    return undefined;
  });
}

/** What its next boot needs is looked at before it is told to reboot. */
export function checkRebootedNodesBootable({ facts }: RunHistory): string | undefined {
  return findFirstViolation(facts, 'node.asked-to-reboot', ({ node, hinderedBy }, index) =>
    hinderedBy !== undefined &&
    !wasShutDownByOperator(facts, node) &&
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

/** Packages whose upgrade hurts what runs. */
const disruptivePackages = /^(corosync|lxcfs|pve-cluster|openvswitch-switch|ifupdown2|frr)$/;
export const networkDisruptingPackages = /^(openvswitch-switch|ifupdown2|frr)$/;
const kernelPackagePattern = /^proxmox-kernel-.*-signed$/;

export function checkEvacuatedBeforeUpgrade({ facts, journal, world, config }: RunHistory): string | undefined {
  if (world.nodes.length === 1 || config.drain === 'when-rebooting') return undefined;
  const hurts = (name: string, node: string, index: number): boolean =>
    disruptivePackages.test(name) ||
    (name === 'pve-ha-manager' && hadHaGuestsAt(world, facts, index)) ||
    // A kernel means a reboot, unless nobody reboots or another one is pinned.
    (kernelPackagePattern.test(name) && config.reboot !== 'never' && isUnpinned(world.findNode(node)));
  const occupied = new Map<string, readonly number[]>();
  // Guests that are shut down for the reboot run until then, unless every node is to be emptied first.
  const isSpared = (vmid: number, name: string): boolean =>
    config.drain !== 'always' &&
    !networkDisruptingPackages.test(name) &&
    getGuestPolicy({ vmid, tags: getSimGuestTags(vmid, world) }, config) === 'shutdown';
  // A guest that came between the last look and the upgrade, or while apt still waited for its lock, could not be known.
  const cameLate = (vmid: number, node: string, index: number): boolean => {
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
    // Guests that may go down with the node stay on it while its packages change.
    if (event.type === 'apt.started' && event.what === 'upgrade')
      occupied.set(
        event.node,
        event.guests.filter((vmid) => {
          if (cameLate(vmid, event.node, index)) return false;
          return getGuestPolicy({ vmid, tags: getSimGuestTags(vmid, world) }, config) !== 'leave';
        }),
      );
    if (event.type !== 'package.changed' || !hurts(event.name, event.node, index)) continue;
    const guests = (occupied.get(event.node) ?? []).filter((vmid) => !isSpared(vmid, event.name));
    if (guests.length > 0) return `${event.name} changed on ${event.node} under guests ${guests.join(', ')}`;
  }
  return undefined;
}

/** Of a machine that is no node this says nothing: no guests run on it. */
function isUnpinned(node: SimNode | undefined): boolean {
  return node !== undefined && node.pinnedKernel === undefined;
}

/** Whether the HA manager had a guest to care for: without one its LRMs are idle and no watchdog is armed. */
function hadHaGuestsAt(world: World, facts: readonly WorldLogEntry[], index: number): boolean {
  const deleted = new Set(facts.slice(0, index).flatMap(({ event }) => getFaultEffect(event, 'deletes-guest')?.vmid ?? []));
  return Object.entries(world.spec.guests ?? {}).some(
    ([vmid, { ha }]) => ha !== undefined && ha.state !== 'ignored' && !deleted.has(Number(vmid)),
  );
}

/** @param title of a guest: `vm 101 (db)` */
function isDeleted(title: string, facts: readonly WorldLogEntry[]): boolean {
  const vmid = Number(/^(?:vm|ct) (\d+) /.exec(title)?.[1]);
  return facts.some(({ event }) => getFaultEffect(event, 'deletes-guest')?.vmid === vmid);
}

/** What the report calls patched has nothing pending and runs its newest kernel, or the report says why not. */
export function checkReportedNodesPatched({ facts, journal, world, config }: RunHistory): string | undefined {
  const done = journal.find(({ event }) => event.type === 'run.finished')?.event;
  if (done?.type !== 'run.finished') return undefined;
  for (const name of done.patched.filter(
    (one) => !isUnifiDeviceTitle(one, { config }) && !one.startsWith('certificate ') && !isExporterTitle(one),
  )) {
    const node = world.findNode(name) ?? world.machineCalled(name);
    if (node === undefined && isDeleted(name, facts)) continue;
    if (node === undefined) return `${name} is called patched and is nobody`;
    // With another policy something may stay pending on purpose.
    if (config.upgrade === 'full' && node.apt.upgradable.length > 0)
      return `${name} is called patched and has ${node.apt.upgradable.length} packages pending`;
    const left =
      done.left.some((line) => line.startsWith(name)) ||
      journal.some(({ event }) => event.type === 'node.done' && event.node === name && event.left.length > 0);
    if (node.runningKernel !== node.nextKernel && !left) return `${name} is called patched and runs ${node.runningKernel}`;
  }
  return checkExportersReported(world, done.patched, done.left);
}
