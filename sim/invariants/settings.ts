/** Checks that a run respects its configuration: excluded nodes, reboots, package removals, parallel moves, holds and kernel trials. */
import { getFaultEffect, type WorldEvent } from '../world/events.ts';
import { defaultKernelByPveMajor, type SimNode } from '../hosts/node.ts';
import { checkSnapshotsFollowConfig } from './snapshots.ts';
import { checkUpdateCommandsRunOnce } from './update-commands.ts';
import { findFirstViolation, getConfigAt, wasShutDownByOperator, type RunHistory } from './history.ts';
import { isListedForPatching, isMachineListed, matchesPackagePattern, readGuestPolicyAt } from './configuration.ts';
import { describeCommand } from './disruptions.ts';
import { checkTargetsRespected } from './targets.ts';
import { checkOnlySecurityUpdatesInstalled, readNodeSettings } from './node-settings.ts';

export function checkConfigRespected(history: RunHistory): string | undefined {
  return (
    checkExcludedNodesUntouched(history) ??
    checkUnlistedGuestsUntouched(history) ??
    checkUnlistedMachinesUntouched(history) ??
    checkSnapshotsFollowConfig(history) ??
    checkTargetsRespected(history) ??
    checkUpdateCommandsRunOnce(history) ??
    checkRebootNeverRespected(history) ??
    checkOnlySecurityUpdatesInstalled(history) ??
    checkOnlyAllowedRemovals(history) ??
    checkParallelMoveLimit(history) ??
    checkBlockedGuestsStay(history) ??
    checkForbiddenTargets(history) ??
    checkHoldsRespected(history) ??
    checkKernelErrorsPause(history) ??
    checkKernelFallback(history)
  );
}

function checkExcludedNodesUntouched(history: RunHistory): string | undefined {
  const { facts, journal } = history;
  const isRolledBack = (node: string, index: number): boolean => {
    const began = journal.filter(({ at, event }) => at <= index && event.type === 'run.began').at(-1)?.event;
    return began?.type === 'run.began' && began.rollback?.node === node;
  };
  const describeViolation = ({ node }: { readonly node: string }, index: number, what: string): string | undefined =>
    readNodeSettings(node, history).isExcluded && !wasShutDownByOperator(facts, node, index) && !isRolledBack(node, index)
      ? `${node} was ${what} although it has patch: false`
      : undefined;
  return (
    findFirstViolation(facts, 'node.asked-to-reboot', (event, index) => describeViolation(event, index, 'rebooted')) ??
    findFirstViolation(facts, 'apt.started', (event, index) =>
      event.what === 'upgrade' ? describeViolation(event, index, 'upgraded') : undefined,
    )
  );
}

/** Only the guests that the configuration names may be patched. */
function checkUnlistedGuestsUntouched({ facts, world, config }: RunHistory): string | undefined {
  return findFirstViolation(facts, 'apt.started', ({ node }) => {
    const guest = world.guests.all.find(({ inside }) => inside?.name === node);
    return guest === undefined || isListedForPatching(guest.vmid, { world, config })
      ? undefined
      : `apt ran in ${node} although guests.patch does not list it`;
  });
}

/** Only the machines and network devices that the configuration lists may be patched or restarted, with any package manager. */
function checkUnlistedMachinesUntouched(history: RunHistory): string | undefined {
  const { world } = history;
  const unlisted = world.log.commands.find(({ action, machine, atMs }) => {
    if (!['upgrade', 'update-command', 'reboot', 'device-restart'].includes(action) || world.findNode(machine) !== undefined) return false;
    return !isMachineListed(machine, { world, config: getConfigAt(history, atMs) });
  });
  return unlisted === undefined ? undefined : `${describeCommand(unlisted)} although the configuration does not list it`;
}

function checkRebootNeverRespected(history: RunHistory): string | undefined {
  const { facts, journal, world, config } = history;
  if (config.upgrade === 'none') {
    const upgraded = findFirstViolation(facts, 'apt.started', ({ node, what }) =>
      what === 'upgrade' ? `${node} was upgraded although upgrade is set to none` : undefined,
    );
    if (upgraded !== undefined) return upgraded;
  }
  const findRunBegan = (index: number) => journal.filter(({ at, event }) => at <= index && event.type === 'run.began').at(-1)?.event;
  const isForbidden = (node: string, index: number): boolean => {
    if (world.findNode(node) === undefined) return config.reboot === 'never';
    const { reboot, holdsBackReboot } = readNodeSettings(node, history, facts[index]?.atMs);
    const began = findRunBegan(index);
    const isNamed = began?.type === 'run.began' && began.only.includes(node);
    return reboot === 'never' && !(holdsBackReboot && isNamed && config.upgrade === 'none' && config.reboot === 'always');
  };
  const leavesBadKernel = (node: string, index: number): boolean => {
    const began = findRunBegan(index);
    if (began?.type !== 'run.began' || began.rollback?.node !== node || began.rollback.kind !== 'kernel') return false;
    const { spec, pve } = world.node(node);
    const booted = facts.slice(0, index).flatMap(({ event }) => (event.type === 'node.up' && event.node === node ? [event.kernel] : []));
    return (booted.at(-1) ?? spec.kernel ?? defaultKernelByPveMajor[pve]) !== began.rollback.to;
  };
  return findFirstViolation(facts, 'node.asked-to-reboot', ({ node }, index) =>
    !isForbidden(node, index) || wasShutDownByOperator(facts, node, index) || leavesBadKernel(node, index)
      ? undefined
      : `${node} was rebooted although reboot is set to never`,
  );
}

function checkOnlyAllowedRemovals({ facts, world, config }: RunHistory): string | undefined {
  return findFirstViolation(facts, 'package.changed', ({ node, name, to }) => {
    if (name === 'unattended-upgrades' && config.unattended_upgrades === 'remove') return undefined;
    if (to !== undefined || config.allow_removals.some((text) => matchesPackagePattern(name, text))) return undefined;
    const host = world.node(node);
    // A library may make way for one whose name differs only in its numbers.
    const isSuccessor = (other: string): boolean => other !== name && stripDigits(other) === stripDigits(name);
    if (
      name.startsWith('lib') &&
      facts.some(
        ({ event }) => event.type === 'package.changed' && event.node === node && event.to !== undefined && isSuccessor(event.name),
      )
    )
      return undefined;
    const what = host.isPlain && config.clean_up !== 'none' ? config.guests.clean_up : config.clean_up;
    const isIntended = what === 'autoremove' || (what === 'kernels' && /-(kernel|image|headers)-\d/.test(name));
    return isIntended && host.spec.unused?.includes(name) === true ? undefined : `${name} was removed from ${node}`;
  });
}

/**
 * Moves by the HA manager or an operator do not count. Neither do moves of stopped guests, which should not stay down to wait
 * for a slot. Only a container whose disks are all shared may use the extra moves.
 */
function checkParallelMoveLimit({ facts, world, config }: RunHistory): string | undefined {
  const { moves_at_once: fromOne, moves_per_target: toOne, extra_moves: extra } = config.limits;
  const activeMoves = new Map<number, { readonly from: string; readonly to: string; readonly sendsData: boolean }>();
  const down = new Set<number>();
  const ours = createOwnMoveFilter({ facts, world });
  for (const { event } of facts) {
    if (event.type === 'guest.stopped') down.add(event.vmid);
    if (event.type === 'guest.runs') down.delete(event.vmid);
    if (event.type === 'migration.started' && !down.has(event.vmid) && ours(event.vmid)) {
      const hasReplica = Object.keys(world.spec.guests?.[event.vmid]?.replicas ?? {}).length > 0;
      const sendsData = !event.title.startsWith('ct ') || hasReplica || (event.copiedDisks ?? []).length > 0;
      activeMoves.set(event.vmid, { ...event, sendsData });
      const all = [...activeMoves.values()];
      for (const [moves, more] of [
        [all.filter((move) => move.sendsData), 0],
        [all, extra],
      ] as const) {
        const from = moves.filter((move) => move.from === event.from).length;
        const to = moves.filter((move) => move.to === event.to).length;
        if (from > fromOne + more) return `${from} guests left ${event.from} at the same time, but the limit is ${fromOne + more}`;
        if (to > toOne + more) return `${to} guests went to ${event.to} at the same time, but the limit is ${toOne + more}`;
      }
    }
    for (const vmid of listMovesEndedBy(event, activeMoves)) activeMoves.delete(vmid);
  }
  return undefined;
}

function listMovesEndedBy(
  event: WorldEvent,
  activeMoves: ReadonlyMap<number, { readonly from: string; readonly to: string }>,
): readonly number[] {
  if (event.type === 'guest.runs' || event.type === 'guest.moved' || event.type === 'migration.failed') return [event.vmid];
  const deleted = getFaultEffect(event, 'deletes-guest');
  if (deleted !== undefined) return [deleted.vmid];
  if (event.type !== 'node.down') return [];
  return [...activeMoves].filter(([, { from, to }]) => from === event.node || to === event.node).map(([vmid]) => vmid);
}

/** Returns a predicate that is true for guests that only the run moves. */
function createOwnMoveFilter({ facts, world }: Pick<RunHistory, 'facts' | 'world'>): (vmid: number) => boolean {
  const byHand = new Set(facts.flatMap(({ event }) => getFaultEffect(event, 'moves-guest')?.vmid ?? []));
  return (vmid) => !byHand.has(vmid) && world.spec.guests?.[vmid]?.ha === undefined;
}

function checkBlockedGuestsStay(history: RunHistory): string | undefined {
  const ours = createOwnMoveFilter(history);
  return findFirstViolation(history.facts, 'migration.started', ({ vmid, title }, index) =>
    ours(vmid) && readGuestPolicyAt(vmid, index, history) === 'block' ? `${title} was moved although its policy is block` : undefined,
  );
}

/** A guest may go to a node with `receive_guests: false` only if it has come from there. */
function checkForbiddenTargets(history: RunHistory): string | undefined {
  const { facts, world } = history;
  const ours = createOwnMoveFilter({ facts, world });
  const createdOn = new Map(
    facts.flatMap(({ event }) => getFaultEffect(event, 'brings-guest') ?? []).map(({ vmid, node }) => [vmid, node]),
  );
  return findFirstViolation(facts, 'migration.started', ({ vmid, title, to }, index) =>
    ours(vmid) &&
    !readNodeSettings(to, history, facts[index]?.atMs).receivesGuests &&
    (createdOn.get(vmid) ?? world.spec.guests?.[vmid]?.on) !== to
      ? `${title} was moved to ${to} although that node has receive_guests: false`
      : undefined,
  );
}

/** A hold that has existed for this long must have been seen by the last check. */
const holdDetectionMs = 60_000;

function checkHoldsRespected({ facts, journal }: RunHistory): string | undefined {
  const since = new Map<string, number>();
  // A hold keeps a node from being patched, but an operator may still drain it for manual maintenance.
  const begun = journal.flatMap(({ at, atMs, event }) =>
    event.type === 'steps.planned' && event.wave.startsWith('before:') && event.steps.every(({ kind }) => kind !== 'manual')
      ? [{ at, atMs, node: event.wave.slice('before:'.length) }]
      : [],
  );
  for (const { event, index, atMs } of facts) {
    const held = getFaultEffect(event, 'holds')?.node;
    if (held !== undefined && !since.has(held)) since.set(held, atMs);
    const free = getFaultEffect(event, 'lets-go')?.node;
    if (free !== undefined) since.delete(free);
    if (getFaultEffect(event, 'heals-all') !== undefined) since.clear();
    const isLong = (node: string, nowMs: number): boolean => nowMs - (since.get(node) ?? nowMs) > holdDetectionMs;
    if (event.type === 'node.asked-to-reboot' && isLong(event.node, atMs) && !wasShutDownByOperator(facts, event.node, index))
      return `${event.node} was rebooted while it was on hold`;
    // The time of the journal entry is used, because the next world event may come hours later.
    const next = begun.find((item) => item.at === index && isLong(item.node, item.atMs));
    if (next !== undefined) return `${next.node} was started while it was on hold`;
  }
  return undefined;
}

/** Checks that the run pauses when a node's kernel logs a new error after its reboot. */
function checkKernelErrorsPause({ facts, journal, world, config }: RunHistory): string | undefined {
  if (config.kernel_errors !== 'pause') return undefined;
  const incoming = new Set<string>();
  const known = new Set<string>();
  const newErrorAt = new Map<string, number>();
  const lastBoot = new Map<string, number>();
  for (const { event, index } of facts) {
    const complaint = getFaultEffect(event, 'makes-kernel-complain');
    if (complaint !== undefined) {
      const { node, says } = complaint;
      if (world.node(node).spec.kernelErrors?.some((candidate) => stripDigits(candidate) === stripDigits(says)) !== true)
        incoming.add(node);
    }
    if (getFaultEffect(event, 'heals-all') !== undefined) incoming.clear();
    if (event.type !== 'node.up') continue;
    lastBoot.set(event.node, index);
    if (!incoming.delete(event.node)) continue;
    // An error that already appeared after an earlier boot is not new.
    if (!known.has(event.node)) newErrorAt.set(event.node, index);
    known.add(event.node);
  }
  const asked = (node: string, index: number): boolean => {
    const request = facts
      .slice(0, index)
      .filter(({ event }) => event.type === 'node.asked-to-reboot' && event.node === node)
      .at(-1);
    return request !== undefined && !wasShutDownByOperator(facts, node, request.index);
  };
  for (const [node, index] of newErrorAt) {
    if (lastBoot.get(node) !== index || !asked(node, index)) continue;
    const done = journal.find((entry) => entry.at > index && entry.event.type === 'step.done' && entry.event.step === `pve/${node}/rejoin`);
    // An undrain lists kernel errors with the node's other differences, under the code of those.
    const hasPaused = journal.some(
      ({ event }) =>
        event.type === 'run.paused' &&
        (/^(rejoin|node)\.kernel-error$/.test(event.code) ||
          event.acceptable?.some(({ id }) => id.startsWith(`${node}/kernel-errors/`)) === true),
    );
    if (done !== undefined && !hasPaused) return `the kernel of ${node} logged a new error, but the run did not pause`;
  }
  return undefined;
}

function stripDigits(text: string): string {
  return text.replaceAll(/\d+/g, '');
}

/** Checks that while a node tries a new kernel, a power cycle would boot one that it has run before. */
function checkKernelFallback({ facts, journal, world, config }: RunHistory): string | undefined {
  // After a failed trial, the operator may have switched to a normal boot.
  if (config.new_kernel === 'boot' || journal.some(({ event }) => event.type === 'run.paused' && event.code === 'trial.failed'))
    return undefined;
  const getSeries = (kernel: string) => kernel.split('.', 2).join('.');
  const vouchesFor = (ranBefore: string, kernel: string) =>
    config.new_kernel === 'try-new-series'
      ? getSeries(kernel).localeCompare(getSeries(ranBefore), 'en', { numeric: true }) <= 0
      : kernel === ranBefore;
  const ran = new Map(world.nodes.map((node) => [node.name, new Set([node.spec.kernel ?? defaultKernelByPveMajor[node.spec.pve ?? 9]])]));
  for (const { event, index } of facts) {
    if (
      event.type === 'node.asked-to-reboot' &&
      !wasShutDownByOperator(facts, event.node, index) &&
      supportsBootOnce(world.node(event.node))
    ) {
      const proven = [...(ran.get(event.node) ?? [])].some((kernel) => vouchesFor(kernel, event.fallback));
      if (!proven) return `${event.node} was rebooted with the untested kernel ${event.fallback} as its default`;
    }
    if (event.type !== 'node.up') continue;
    const trial = findOpenKernelTrial(journal, event.node, index);
    if (trial !== undefined && event.fallback !== trial)
      return `${event.fallback} was the default of ${event.node} before it had passed its trial boot`;
    ran.get(event.node)?.add(event.kernel);
  }
  for (const [position, { at, event }] of journal.entries()) {
    if (event.type !== 'change.reverted' || event.change.kind !== 'kernel-trial') continue;
    const { node } = event.change;
    const taken = journal
      .filter((entry) => entry.at <= at && entry.event.type === 'change.made' && entry.event.change.kind === 'kernel-trial')
      .at(-1);
    const away = facts.some(
      (fact) => fact.index >= (taken?.at ?? 0) && fact.index < at && fact.event.type === 'node.up' && fact.event.node === node,
    );
    const whole = journal.some((entry) => entry.at <= at && entry.event.type === 'step.done' && entry.event.step === `pve/${node}/rejoin`);
    // The trial also ends when a person's pin replaces its own. The old kernel then stays the default.
    const keepsPin =
      world.node(node).pinnedKernel === event.change.before &&
      facts.some((fact) => fact.index < at && getFaultEffect(fact.event, 'pins-kernel-back')?.node === node);
    // So does the pin of a rollback.
    const lastStep = journal.filter((entry, index) => index < position && entry.event.type === 'step.started').at(-1)?.event;
    const isRolledBack = lastStep?.type === 'step.started' && lastStep.step === `pve/${node}/pin-kernel`;
    if (away && !whole && !keepsPin && !isRolledBack)
      return `the kernel of ${node} became its default before the node had rejoined the cluster`;
  }
  return undefined;
}

/** Returns the kernel that must stay the default while a kernel trial is active on the node. */
function findOpenKernelTrial(journal: RunHistory['journal'], node: string, index: number): string | undefined {
  let before: string | undefined;
  let isSet = false;
  for (const { at, event } of journal) {
    if (at > index) break;
    if (event.type === 'change.made' && event.change.kind === 'kernel-trial' && event.change.node === node) before = event.change.before;
    if (event.type === 'change.reverted' && event.change.kind === 'kernel-trial' && event.change.node === node) before = undefined;
    if (event.type === 'step.done' && event.step === `pve/${node}/try-kernel`) isSet = true;
    // The new kernel has passed its trial once the node has rejoined.
    if (event.type === 'step.done' && event.step === `pve/${node}/rejoin`) isSet = false;
  }
  return isSet ? before : undefined;
}

function supportsBootOnce(node: SimNode): boolean {
  if (node.spec.pinnedKernel !== undefined || node.spec.readOnlyFirmware === true) return false;
  return node.loader === 'systemd-boot' || (node.spec.esps === undefined && /^\/dev\/(?:sd|nvme)/.test(node.grubOn));
}
