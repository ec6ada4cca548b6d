/** What the configuration forbids is not done, and what it promises holds: nodes and reboots, removals, moves side by side, holds, kernels. */
import { getGuestCleanUpMode, isGuestConfiguredForPatching } from '../../src/config/machine-settings.ts';
import { getGuestPolicy } from '../../src/model/guests/evacuation-method.ts';
import { packageGlobToRegExp } from '../../src/model/packages/package-set.ts';
import { getFaultEffect, type WorldEvent } from '../world/events.ts';
import { defaultKernelByPveMajor, type SimNode } from '../hosts/node.ts';
import { findFirstViolation, wasShutDownByOperator, getSimGuestTags, type RunHistory } from './history.ts';

export function checkConfigRespected(history: RunHistory): string | undefined {
  return (
    checkExcludedNodesUntouched(history) ??
    checkUnlistedGuestsUntouched(history) ??
    checkRebootNeverRespected(history) ??
    checkOnlyAllowedRemovals(history) ??
    checkParallelMoveLimit(history) ??
    checkBlockedGuestsStay(history) ??
    checkHoldsRespected(history) ??
    checkKernelErrorsPause(history) ??
    checkKernelFallback(history)
  );
}

function checkExcludedNodesUntouched({ facts, config }: RunHistory): string | undefined {
  const told = ({ node }: { readonly node: string }, what: string): string | undefined =>
    config.excluded_nodes.includes(node) && !wasShutDownByOperator(facts, node) ? `${node} is excluded and was ${what}` : undefined;
  return (
    findFirstViolation(facts, 'node.asked-to-reboot', (event) => told(event, 'rebooted')) ??
    findFirstViolation(facts, 'apt.started', (event) => (event.what === 'upgrade' ? told(event, 'upgraded') : undefined))
  );
}

/** Only guests that the config names are patched from inside. */
function checkUnlistedGuestsUntouched({ facts, world, config }: RunHistory): string | undefined {
  return findFirstViolation(facts, 'apt.started', ({ node }) => {
    const guest = world.guests.all.find(({ inside }) => inside?.name === node);
    return guest === undefined || isGuestConfiguredForPatching(config, guest)
      ? undefined
      : `guests.patch does not name ${node}, and apt changes it`;
  });
}

function checkRebootNeverRespected({ facts, config }: RunHistory): string | undefined {
  if (config.upgrade === 'none') {
    const upgraded = findFirstViolation(facts, 'apt.started', ({ node, what }) =>
      what === 'upgrade' ? `${node} was upgraded in a round of reboots` : undefined,
    );
    if (upgraded !== undefined) return upgraded;
  }
  if (config.reboot !== 'never') return undefined;
  return findFirstViolation(facts, 'node.asked-to-reboot', ({ node }) =>
    wasShutDownByOperator(facts, node) ? undefined : `${node} was rebooted, and no node may be`,
  );
}

function checkOnlyAllowedRemovals({ facts, world, config }: RunHistory): string | undefined {
  return findFirstViolation(facts, 'package.changed', ({ node, name, to }) => {
    if (name === 'unattended-upgrades' && config.unattended_upgrades === 'remove') return undefined;
    if (to !== undefined || config.allow_removals.some((text) => packageGlobToRegExp(text).test(name))) return undefined;
    const host = world.node(node);
    const what = host.isPlain ? getGuestCleanUpMode(config) : config.clean_up;
    const isMeant = what === 'autoremove' || (what === 'kernels' && /-(kernel|image|headers)-\d/.test(name));
    return isMeant && host.spec.unused?.includes(name) === true ? undefined : `${name} was removed from ${node}`;
  });
}

/** Moves of the HA manager and of people are theirs; one that is down already is not kept down for the sake of the others. */
function checkParallelMoveLimit({ facts, world, config }: RunHistory): string | undefined {
  const { moves_at_once: fromOne, moves_to_one: toOne } = config.limits;
  const under = new Map<number, { readonly from: string; readonly to: string }>();
  const down = new Set<number>();
  const ours = createOwnMoveFilter({ facts, world });
  for (const { event } of facts) {
    if (event.type === 'guest.stopped') down.add(event.vmid);
    if (event.type === 'guest.runs') down.delete(event.vmid);
    if (event.type === 'migration.started' && !down.has(event.vmid) && ours(event.vmid)) {
      under.set(event.vmid, event);
      const from = [...under.values()].filter((move) => move.from === event.from).length;
      const to = [...under.values()].filter((move) => move.to === event.to).length;
      if (from > fromOne) return `${from} guests left ${event.from} at the same time, and ${fromOne} may`;
      if (to > toOne) return `${to} guests went to ${event.to} at the same time, and ${toOne} may`;
    }
    for (const vmid of listMovesEndedBy(event, under)) under.delete(vmid);
  }
  return undefined;
}

function listMovesEndedBy(
  event: WorldEvent,
  under: ReadonlyMap<number, { readonly from: string; readonly to: string }>,
): readonly number[] {
  if (event.type === 'guest.runs' || event.type === 'guest.moved' || event.type === 'migration.failed') return [event.vmid];
  const deleted = getFaultEffect(event, 'deletes-guest');
  if (deleted !== undefined) return [deleted.vmid];
  if (event.type !== 'node.down') return [];
  return [...under].filter(([, { from, to }]) => from === event.node || to === event.node).map(([vmid]) => vmid);
}

/** @returns whether nobody but us moves a guest */
function createOwnMoveFilter({ facts, world }: Pick<RunHistory, 'facts' | 'world'>): (vmid: number) => boolean {
  const byHand = new Set(facts.flatMap(({ event }) => getFaultEffect(event, 'moves-guest')?.vmid ?? []));
  return (vmid) => !byHand.has(vmid) && world.spec.guests?.[vmid]?.ha === undefined;
}

function checkBlockedGuestsStay({ facts, world, config }: RunHistory): string | undefined {
  const ours = createOwnMoveFilter({ facts, world });
  return findFirstViolation(facts, 'migration.started', ({ vmid, title }) =>
    ours(vmid) && getGuestPolicy({ vmid, tags: getSimGuestTags(vmid, world) }, config) === 'block'
      ? `${title} was moved, and its policy is block`
      : undefined,
  );
}

/** A hold that was there for so long was there at the last look. */
const holdDetectionMs = 60_000;

function checkHoldsRespected({ facts, journal }: RunHistory): string | undefined {
  const since = new Map<string, number>();
  const begun = journal.flatMap(({ at, atMs, event }) =>
    event.type === 'steps.planned' && event.wave.startsWith('before:') ? [{ at, atMs, node: event.wave.slice('before:'.length) }] : [],
  );
  for (const { event, index, atMs } of facts) {
    const held = getFaultEffect(event, 'holds')?.node;
    if (held !== undefined && !since.has(held)) since.set(held, atMs);
    const free = getFaultEffect(event, 'lets-go')?.node;
    if (free !== undefined) since.delete(free);
    if (getFaultEffect(event, 'heals-all') !== undefined) since.clear();
    const isLong = (node: string, nowMs: number): boolean => nowMs - (since.get(node) ?? nowMs) > holdDetectionMs;
    if (event.type === 'node.asked-to-reboot' && isLong(event.node, atMs) && !wasShutDownByOperator(facts, event.node))
      return `${event.node} was rebooted while a person held it`;
    // The next fact may come hours after it.
    const next = begun.find((one) => one.at === index && isLong(one.node, one.atMs));
    if (next !== undefined) return `${next.node} was begun while a person held it`;
  }
  return undefined;
}

/** After a boot with an error in the kernel's log that was not there before, a person looks before anything goes on. */
function checkKernelErrorsPause({ facts, journal, world, config }: RunHistory): string | undefined {
  if (config.kernel_errors !== 'pause') return undefined;
  const coming = new Set<string>();
  const known = new Set<string>();
  const complains = new Map<string, number>();
  const lastBoot = new Map<string, number>();
  for (const { event, index } of facts) {
    const complaint = getFaultEffect(event, 'makes-kernel-complain');
    if (complaint !== undefined) {
      const { node, says } = complaint;
      if (world.node(node).spec.kernelErrors?.some((one) => stripDigits(one) === stripDigits(says)) !== true) coming.add(node);
    }
    if (getFaultEffect(event, 'heals-all') !== undefined) coming.clear();
    if (event.type !== 'node.up') continue;
    lastBoot.set(event.node, index);
    if (!coming.delete(event.node)) continue;
    // What it has said after an earlier boot is no news.
    if (!known.has(event.node)) complains.set(event.node, index);
    known.add(event.node);
  }
  const asked = (node: string, at: number): boolean =>
    facts.slice(0, at).some(({ event }) => event.type === 'node.asked-to-reboot' && event.node === node);
  for (const [node, at] of complains) {
    if (lastBoot.get(node) !== at || !asked(node, at)) continue;
    const done = journal.find((entry) => entry.at > at && entry.event.type === 'step.done' && entry.event.step === `pve/${node}/rejoin`);
    const said = journal.some(({ event }) => event.type === 'run.paused' && event.code === 'rejoin.kernel-error');
    if (done !== undefined && !said) return `the kernel of ${node} complains of something new, and the run went on`;
  }
  return undefined;
}

function stripDigits(text: string): string {
  return text.replaceAll(/\d+/g, '');
}

/** Whatever happens to a node on a kernel that it has never run, a power cycle boots one that it has. */
function checkKernelFallback({ facts, journal, world, config }: RunHistory): string | undefined {
  // Where the loader cannot do it, a person may have had it booted as usual.
  if (config.new_kernel === 'boot' || journal.some(({ event }) => event.type === 'run.paused' && event.code === 'trial.failed'))
    return undefined;
  const ran = new Map(world.nodes.map((node) => [node.name, new Set([node.spec.kernel ?? defaultKernelByPveMajor[node.pve]])]));
  for (const { event, index } of facts) {
    if (event.type === 'node.asked-to-reboot' && !wasShutDownByOperator(facts, event.node) && supportsBootOnce(world.node(event.node))) {
      const proven = ran.get(event.node)?.has(event.fallback) === true;
      if (!proven) return `${event.node} was rebooted with ${event.fallback} as its default, which it has never run`;
    }
    if (event.type !== 'node.up') continue;
    const trial = findOpenKernelTrial(journal, event.node, index);
    if (trial !== undefined && event.fallback !== trial)
      return `${event.fallback} was the default of ${event.node} before it had proven itself`;
    ran.get(event.node)?.add(event.kernel);
  }
  for (const { at, event } of journal) {
    if (event.type !== 'loan.returned' || event.loan.kind !== 'kernel-trial') continue;
    const { node } = event.loan;
    const taken = journal.filter((one) => one.at <= at && one.event.type === 'loan.taken' && one.event.loan.kind === 'kernel-trial').at(-1);
    const away = facts.some(
      (fact) => fact.index >= (taken?.at ?? 0) && fact.index < at && fact.event.type === 'node.up' && fact.event.node === node,
    );
    const whole = journal.some((one) => one.at <= at && one.event.type === 'step.done' && one.event.step === `pve/${node}/rejoin`);
    if (away && !whole) return `the kernel of ${node} became its default before the node was whole`;
  }
  return undefined;
}

/** Set on the node, and on loan since. @returns the kernel that stays the default */
function findOpenKernelTrial(journal: RunHistory['journal'], node: string, index: number): string | undefined {
  let before: string | undefined;
  let isSet = false;
  for (const { at, event } of journal) {
    if (at > index) break;
    if (event.type === 'loan.taken' && event.loan.kind === 'kernel-trial' && event.loan.node === node) before = event.loan.before;
    if (event.type === 'loan.returned' && event.loan.kind === 'kernel-trial' && event.loan.node === node) before = undefined;
    if (event.type === 'step.done' && event.step === `pve/${node}/try-kernel`) isSet = true;
    // From here on it has proven itself.
    if (event.type === 'step.done' && event.step === `pve/${node}/rejoin`) isSet = false;
  }
  return isSet ? before : undefined;
}

function supportsBootOnce(node: SimNode): boolean {
  if (node.spec.pinnedKernel !== undefined || node.spec.readOnlyFirmware === true) return false;
  return node.loader === 'systemd-boot' || (node.spec.esps === undefined && /^\/dev\/(?:sd|nvme)/.test(node.grubOn));
}
