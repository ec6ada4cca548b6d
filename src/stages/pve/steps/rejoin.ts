/** The node is back when all is as it was before it left, as it and the others see it. */
import { isDeepStrictEqual } from 'node:util';
import { broadcastQuery, type Broadcast } from '../../../clients/broadcast.ts';
import { cephFacts } from '../../../clients/ceph.ts';
import { auditQuery } from '../../../clients/dpkg.ts';
import { clockSynchronisedQuery } from '../../../clients/host.ts';
import { kernelErrorsQuery } from '../tools/kernel-log.ts';
import { configuredLinksQuery, corosyncLinksQuery, linksQuery } from '../../../clients/network.ts';
import { pmxcfsWritableQuery } from '../../../clients/pmxcfs.ts';
import { askNamed } from '../../../clients/query.ts';
import { quorumQuery } from '../../../clients/quorum.ts';
import { resourceFiles, resourcesOr } from '../../../clients/resource-files.ts';
import { failedUnitsQuery, nodeServicesQuery } from '../../../clients/systemd.ts';
import { zpoolQuery } from '../tools/zpool.ts';
import type { Loan } from '../../../model/loan.ts';
import { durationText } from '../../../model/amounts.ts';
import { Pause } from '../../../model/pause.ts';
import type { Reading } from '../../../model/reading.ts';
import type { RejoinStep, StepId } from '../../../model/step.ts';
import { at, atOwn, underWayMs, type Context, type Handler, type Satisfaction } from '../../../run/context.ts';
import { inThisProcess } from '../../../run/this-process.ts';
import { observeHa } from '../look/discover.ts';
import { ownLinks } from '../look/node-now.ts';
import { settleQuickBoots, wayOutOfQuickBoot } from './quick-boot.ts';
import { defined } from '../../../model/defined.ts';
import {
  guestsDown,
  healingPools,
  listUnrelatedOutages,
  missingInCeph,
  missingMonitors,
  missingInHa,
  missingInside,
  missingOutside,
  newKernelErrors,
  startingGuestsMs,
  wayOutInHa,
} from './not-back-yet.ts';

export const rejoin: Handler<RejoinStep> = {
  run: () => Promise.resolve(),
  satisfied: async (step, _remembered, context) => {
    const answer = await isBack(step, context);
    if (answer.yes) await settleQuickBoots(step.node, context);
    return answer;
  },
  late: ({ node }, seen, next = 'fix what was seen, on the machine it names, then: proxroll resume') => ({
    code: 'rejoin.deadline',
    reason: {
      what: `the cluster is not healthy again after ${node} was patched`,
      seen,
      next,
    },
  }),
};

async function isBack(step: RejoinStep, context: Context): Promise<Satisfaction> {
  const still = await stillUntold(step, context);
  if (still !== undefined) return still;
  const [inside, outside, ha, ceph] = await Promise.all([
    lookInside(step, context),
    lookOutside(step, context),
    lookAtHa(step.node, context),
    lookAtCeph(step.node, context),
  ]);
  const missing = [...inside.missing, ...outside.missing, ...ha.missing, ...ceph.missing];
  if (missing.length > 0) {
    if (missing.length === outside.down.length) demandGuestsUp(step, outside.down, context);
    const { guests } = context.seen();
    const onlyHeals = missing.length === inside.healing + (ceph.heals ? 1 : 0);
    const isOnlyUntold = missing.length === outside.missing.length && !isOld(step, context);
    const isLong = onlyHeals && (await tellHealing(step, ceph.heals ? 'Ceph' : 'ZFS', missing, context));
    const alsoMs = onlyHeals ? healingMs : startingGuestsMs(step.node, missing, guests.known ? guests.value : []);
    const seen = [...missing, ...(inside.errors.length === 0 ? [] : [complaintText(step.node, inside.errors)])].join('; ');
    const answer: Satisfaction = {
      yes: false,
      seen,
      ...defined({ next: ha.next ?? wayOutOfQuickBoot(step.node, context) }),
      ...(alsoMs === undefined ? {} : { alsoMs }),
      ...(isLong ? { afterMs: rarelyMs } : isOnlyUntold ? { afterMs: soonMs } : {}),
    };
    if (isOnlyUntold) untold(context).set(step.id, { broadcast: outside.broadcast, answer });
    return answer;
  }
  for (const storage of outside.asleep) {
    const next = `if its server should be on: pvesm status --storage ${storage}`;
    await context.record({
      type: 'warned',
      subject: step.node,
      what: `no node reaches storage ${storage} any more; it holds no guest disks`,
      next,
    });
  }
  if (inside.errors.length === 0) return { yes: true };
  const kernelErrors = inside.errors.filter((line) => !context.state().acceptedKernelErrors.includes(line));
  if (kernelErrors.length === 0) return { yes: true, detail: `its kernel complains as was accepted: ${someOf(inside.errors)}` };
  const said = complaintText(step.node, kernelErrors);
  if (context.site.config.kernel_errors === 'warn') return { yes: true, detail: said };
  // Waiting does not help.
  throw new Pause('rejoin.kernel-error', {
    what: `${step.node} is back, but its kernel logs new errors`,
    seen: said,
    next: `look at it on ${step.node}: journalctl -k -p err; if it is harmless, proxroll resume accepts it for all nodes of this run`,
    kernelErrors,
  });
}

/** Its first broadcast comes within ten seconds of its membership. */
const soonMs = 250;
const untoldMs = 30_000;

function isOld({ id }: RejoinStep, context: Context): boolean {
  const step = context.state().steps.get(id);
  return step?.status !== 'in-flight' || context.site.ports.clock.now() - step.startedAtMs >= untoldMs;
}

/** By step, where only a broadcast was missing: what nodes had broadcast by then, and the answer. */
const untold = inThisProcess(() => new Map<StepId, { readonly broadcast: Reading<Broadcast>; readonly answer: Satisfaction }>());

/** Nothing else is asked until a node has broadcast again. @returns the same answer as before, while that holds */
async function stillUntold(step: RejoinStep, context: Context): Promise<Satisfaction | undefined> {
  const before = untold(context).get(step.id);
  untold(context).delete(step.id);
  if (before?.broadcast.known !== true || isOld(step, context)) return undefined;
  const { broadcast } = await askNamed(atOwn(context), { broadcast: broadcastQuery });
  if (!isDeepStrictEqual(broadcast, before.broadcast)) return undefined;
  untold(context).set(step.id, before);
  return before.answer;
}

interface InsideSeen {
  readonly missing: readonly string[];
  /** How many of them pass by themselves, perhaps in hours. */
  readonly healing: number;
  readonly errors: readonly string[];
}

async function lookInside({ node, before }: RejoinStep, context: Context): Promise<InsideSeen> {
  const { kernelErrors, configuredLinks, ...now } = await askNamed(at(context, node), {
    services: nodeServicesQuery,
    failed: failedUnitsQuery,
    audit: auditQuery,
    zfs: zpoolQuery,
    quorum: quorumQuery,
    pmxcfs: pmxcfsWritableQuery,
    links: linksQuery,
    configuredLinks: configuredLinksQuery,
    corosyncLinks: corosyncLinksQuery,
    clockSynchronised: clockSynchronisedQuery,
    kernelErrors: kernelErrorsQuery,
  });
  // Interfaces may have new names since the boot: pinned ones, or what was set in the web interface and not applied until then.
  const links = before.links === undefined ? {} : { links: ownLinks(before.links, configuredLinks) };
  const missing = missingInside(
    node,
    { ...before, ...links },
    now,
    context.seen().membership.kind === 'lone',
    waitingGuests(context).length > 0,
  );
  const healing = healingPools(now.zfs);
  if (before.kernelErrors === undefined) return { missing, healing, errors: [] };
  if (!kernelErrors.known) return { missing: [...missing, kernelErrors.why], healing, errors: [] };
  return { missing, healing, errors: newKernelErrors(before, kernelErrors.value) };
}

function complaintText(node: string, errors: readonly string[]): string {
  return `the kernel of ${node} says what it did not say before: ${someOf(errors)}`;
}

function someOf(errors: readonly string[]): string {
  return `${errors.slice(0, 3).join(' / ')}${errors.length > 3 ? ` and ${errors.length - 3} more` : ''}`;
}

interface OutsideSeen {
  /** Storages that no node reaches any more. */
  readonly asleep: readonly string[];
  readonly broadcast: Reading<Broadcast>;
  readonly missing: readonly string[];
  readonly down: ReturnType<typeof guestsDown>;
}

/** A shared storage that no node sees gets this long to return, because on a single node that is also how a slow mount looks. */
const storageGraceMs = 60_000;

async function lookOutside({ id, node, before }: RejoinStep, context: Context): Promise<OutsideSeen> {
  const files = await askNamed(atOwn(context), resourceFiles);
  const now = { members: files.members, resources: await resourcesOr(atOwn(context), files) };
  const waiting = [...waitingGuests(context), ...context.state().acceptedDown];
  const isGraceOver = underWayMs({ id }, context) >= storageGraceMs;
  const asleep = now.resources.known && isGraceOver ? listUnrelatedOutages(before, now.resources.value) : [];
  const expected = { ...before, storages: before.storages.filter((storage) => !asleep.includes(storage)) };
  return {
    asleep,
    broadcast: files.broadcast,
    missing: missingOutside(node, expected, now, waiting, context.seen().membership.kind === 'lone'),
    down: now.resources.known ? guestsDown(node, before, now.resources.value, waiting) : [],
  };
}

/** Time for a person to finish restarting a guest by hand. */
const restartMs = 2 * 60_000;

/** The node has started its guests, so those that do not run stay down. @throws Pause */
function demandGuestsUp({ id, node }: RejoinStep, down: OutsideSeen['down'], context: Context): void {
  if (underWayMs({ id }, context) < restartMs) return;
  const titles = down.map(({ title }) => title).join(', ');
  const [does, it] = down.length === 1 ? ['does', 'it'] : ['do', 'them'];
  throw new Pause('guest.lost', {
    what: `${node} is back, but ${titles} ${does} not run`,
    seen: `${node} starts ${it} as it boots, and is through with that`,
    next: `see why in the task list of ${node} and start ${it}; proxroll resume goes on, also without ${it}`,
    guestsDown: down.map(({ vmid }) => vmid),
  });
}

/** Guests, by vmid, that the run starts once the node is back, if the node has not started them itself. */
function waitingGuests(context: Context): readonly number[] {
  const kinds: readonly Loan['kind'][] = ['guest-stopped', 'ha-stopped', 'guest-left'];
  return context.state().loans.flatMap((loan) => ('vmid' in loan && kinds.includes(loan.kind) ? [loan.vmid] : []));
}

async function lookAtHa(node: string, context: Context): Promise<{ readonly missing: readonly string[]; readonly next?: string }> {
  const { ha } = context.seen();
  if (!ha.known || ha.value.kind === 'unused') return { missing: [] };
  const now = await observeHa(atOwn(context), context.site.ports.clock.now());
  const next = wayOutInHa(node, now);
  return { missing: missingInHa(node, now), ...(next === undefined ? {} : { next }) };
}

/** A host or disk that was away is brought up to date, on slow disks for hours; until then no other can be spared. */
const healingMs = 6 * 3_600_000;
/** A longer wait is told, and asked for less often: each look costs seconds of a core. */
const longMs = 5 * 60_000;
const rarelyMs = 30_000;

/** Told once a step. @returns whether it takes long */
async function tellHealing({ id, node }: RejoinStep, who: 'Ceph' | 'ZFS', missing: readonly string[], context: Context): Promise<boolean> {
  const { steps, warnings } = context.state();
  const state = steps.get(id);
  const sinceMs = state?.status === 'in-flight' ? state.startedAtMs : Number.POSITIVE_INFINITY;
  const what = `the run waits up to ${durationText(healingMs)} for ${who} to heal`;
  if (context.site.ports.clock.now() - sinceMs < longMs) return false;
  const isTold = warnings.some((warning) => warning.atMs >= sinceMs && warning.subject === node && warning.what.startsWith(what));
  if (!isTold)
    await context.record({
      type: 'warned',
      subject: node,
      what: `${what}: ${missing.join('; ')}`,
      next: `nothing; ${who === 'Ceph' ? 'ceph -s' : `on ${node}: zpool status`} shows how far it is`,
    });
  return true;
}

interface CephSeen {
  readonly missing: readonly string[];
  readonly heals: boolean;
}

async function lookAtCeph(node: string, context: Context): Promise<CephSeen> {
  const { ceph } = context.seen();
  if (!ceph.known || ceph.value.kind === 'absent') return { missing: [], heals: false };
  const storesData = (ceph.value.osdsByHost[node] ?? []).length > 0;
  if (!storesData && ceph.value.monitors?.inQuorum.includes(node) !== true) return { missing: [], heals: false };
  const now = await cephFacts(atOwn(context));
  if (!now.known) return { missing: [now.why], heals: false };
  const missing = storesData ? missingInCeph(now.value) : missingMonitors(now.value);
  return { missing, heals: missing.length === 1 && now.value.kind === 'present' && now.value.heals === true };
}
