/** A simulated operator, who reads why a run paused and follows the advice before resuming it. */
import { injectFault, injectFaultUnlogged, type FaultContext } from '../faults/fault.ts';
import { operatorFaults } from '../faults/operator.ts';
import { releaseFaults } from '../faults/release.ts';
import { repairRestartDamage } from '../faults/restart-damage.ts';
import type { SimGuest } from '../guests/guest.ts';
import { getNewestKernel } from '../hosts/node.ts';
import type { OperatorDecision, ScenarioEnding } from './runner-types.ts';
import { editConfigDuringPause, type PauseEdit } from './pause-edits.ts';
import { isToldToWaitForWindow } from './window-wait.ts';
import { getFaultEffect } from '../world/events.ts';
import type { World } from '../world/world.ts';
import { nodeDownCauses } from '../guests/stop-causes.ts';
import { listOfferedUpdateIds, rejectFailedUpdates } from './failed-updates.ts';

/** proxroll's configuration, in the form of its configuration file. */
type RawConfig = Readonly<Record<string, unknown>>;

/** What an operator chooses where a pause offers several ways forward, and what they do unasked. */
export interface OperatorHabits {
  /** Answers a changed plan with a cancellation and a new run, even where `on_repository_change: continue` would do. */
  readonly startsOver?: boolean;
  /** Answers a changed plan with `resume --accept` if the pause offers it. This takes precedence over `startsOver`. */
  readonly acceptsPlans?: boolean;
  /** Answers a closed maintenance window with `resume --now`. */
  readonly resumesNow?: boolean;
  /** Edits the configuration during the first pause. */
  readonly edits?: PauseEdit;
}

/**
 * Creates an operator whose configuration edits accumulate across pauses.
 *
 * @param config The initial configuration.
 */
export function createSimOperator(
  config: RawConfig,
  { startsOver = false, acceptsPlans = false, resumesNow = false, edits }: OperatorHabits = {},
): (context: FaultContext, ending: ScenarioEnding) => OperatorDecision {
  let written = config;
  let pendingEdit = edits;
  return (context, ending) => {
    const code = 'code' in ending ? ending.code : undefined;
    if (pendingEdit !== undefined && ending.kind === 'paused') {
      written = editConfigDuringPause(pendingEdit, written, context);
      pendingEdit = undefined;
      injectFault(context, operatorFaults.acts({ kind: 'edits-config', config: written }));
    }
    const ids = listOfferedUpdateIds(ending);
    if (ids.length > 0 && ending.kind === 'paused') {
      followPauseAdvice(context, ending);
      return { kind: 'accepts', ids };
    }
    // The next start may be the timer's, which accepts nothing.
    if (ids.length > 0) {
      rejectFailedUpdates(ids, context);
      written = { ...written, guests: { ...(written['guests'] as RawConfig | undefined), canaries: {} } };
      context.person({ kind: 'edits-config', config: written });
    }
    const planId = acceptsPlans && code === 'plan.moved' ? findOfferedPlanId(ending) : undefined;
    if (planId !== undefined) {
      followPauseAdvice(context, ending);
      return { kind: 'accepts', ids: [planId] };
    }
    const mayGoOn =
      !startsOver &&
      written['on_repository_change'] !== 'continue' &&
      'advice' in ending &&
      ending.advice?.includes('on_repository_change') === true;
    if (code === 'plan.moved' && !mayGoOn) {
      followPauseAdvice(context, ending);
      return 'start-over';
    }
    const isBlocked = ending.kind === 'blocked' || code === 'check.blocked';
    const edit = isBlocked
      ? (allowForbiddenTargets(ending, written, context.world) ??
        dropDeletedGuests(written, context.world) ??
        letMovedRouterMigrate(ending, written, context.world))
      : configEditsByPauseCode[code ?? '']?.(written);
    if (edit !== undefined) context.person({ kind: 'edits-config', config: (written = { ...written, ...edit }) });
    followPauseAdvice(context, ending);
    return resumesNow && isToldToWaitForWindow(ending) ? { kind: 'ignores-windows' } : 'resume';
  };
}

/** The id is copied from the advice, so that advice which does not work is noticed. */
function findOfferedPlanId(ending: ScenarioEnding): string | undefined {
  return 'advice' in ending ? /resume --accept (plan\/[^\s;]+)/.exec(ending.advice ?? '')?.[1] : undefined;
}

const displacingEffects: readonly string[] = ['moves-guest', 'brings-guest', 'puts-into-maintenance', 'hangs', 'cuts-off', 'flaps'];

/**
 * A fault can move an HA guest to a node from which the HA manager may choose a forbidden target. Without such a fault the operator does not
 * help, so that the seed fails.
 */
function allowForbiddenTargets(ending: ScenarioEnding, config: RawConfig, { log }: World): RawConfig | undefined {
  const isAdvised = 'advice' in ending && /remove nodes\.\S+\.receive_guests/.test(ending.advice ?? '');
  const isExplained = log.entries.some(
    ({ event }) =>
      (event.type === 'node.down' && event.how !== 'reboot') ||
      (event.type === 'fault' && displacingEffects.includes(event.effect?.kind ?? '')),
  );
  const nodes = Object.entries((config['nodes'] ?? {}) as Readonly<Record<string, RawConfig>>).map(
    ([node, { receive_guests: _receives, ...others }]) => [node, others],
  );
  return isAdvised && isExplained ? { never_migrate_to: [], nodes: Object.fromEntries(nodes) } : undefined;
}

/** Somebody can move a router to a node whose reboot it cannot survive. Without such a move the operator does not help, so that the seed fails. */
function letMovedRouterMigrate(ending: ScenarioEnding, config: RawConfig, world: World): RawConfig | undefined {
  const vmid = Number(/change guests\.policy\.(\d+) to migrate/.exec('advice' in ending ? (ending.advice ?? '') : '')?.[1]);
  const router = world.spec.routes?.some(({ through }) => through === vmid) === true ? world.guests.find(vmid) : undefined;
  if (router === undefined || !wasDisplacedByFault(router, world)) return undefined;
  const guests = (config['guests'] ?? {}) as Readonly<Record<string, RawConfig | undefined>>;
  const section = guests['by_vmid']?.[vmid] === undefined ? 'policy' : 'by_vmid';
  return { guests: { ...guests, [section]: { ...guests[section], [vmid]: 'migrate' } } };
}

/** Removes the policies and exclusions of guests that no longer exist, or returns `undefined` if there are none. */
function dropDeletedGuests(config: RawConfig, world: World): RawConfig | undefined {
  const guests = (config['guests'] ?? {}) as Readonly<Record<string, RawConfig | undefined>>;
  const exists = (key: string) =>
    key === 'all' || key.includes(':') || world.guests.all.some(({ vmid, name }) => key === `${vmid}` || key === name);
  const edits = ['by_vmid', 'policy', 'patch'].flatMap((section) => {
    const entries = Object.entries(guests[section] ?? {});
    const kept = entries.filter(([key, value]) => exists(key) || (section === 'patch' && value !== false && value !== 'never'));
    return kept.length === entries.length ? [] : [[section, Object.fromEntries(kept)] as const];
  });
  return edits.length === 0 ? undefined : { guests: { ...guests, ...Object.fromEntries(edits) } };
}

/** The configuration changes that some pauses recommend. */
const configEditsByPauseCode: Readonly<Record<string, (config: RawConfig) => RawConfig>> = {
  // The operator has inspected the error and decided that it is harmless.
  'rejoin.kernel-error': () => ({ kernel_errors: 'warn' }),
  'plan.moved': () => ({ on_repository_change: 'continue' }),
  'trial.failed': () => ({ new_kernel: 'boot' }),
  'run.deadline': ({ deadlines }) => ({ deadlines: { ...(deadlines as RawConfig | undefined), run: 14 * 24 * 60 } }),
};

/** Repairs the damage that sweeps and seeds can cause, such as a full disk, an interrupted dpkg or a guest lost during a move. */
function followPauseAdvice(context: FaultContext, ending: ScenarioEnding): void {
  const { world, agent } = context;
  const code = 'code' in ending ? ending.code : undefined;
  agent.disk.freeBytes = Number.POSITIVE_INFINITY;
  for (const { apt, alive } of world.nodes) {
    if (!alive || apt.audit === '' || apt.failing.size > 0) continue;
    // This stands for `dpkg --configure -a` and for reinstalling any half-unpacked package.
    apt.repair();
  }
  // This stands for `ha-manager set SID --state disabled` and then `started`, which clears the error state of a service.
  const mayHaveHaErrors =
    ending.kind === 'blocked' ||
    (code !== undefined && /^(maintenance\.deadline|rejoin\.deadline|check\.blocked|drain\.refused)$/.test(code));
  if (mayHaveHaErrors) for (const { sid } of world.ha.services.all) world.ha.services.clearError(sid);
  if (code === 'reboot.old-kernel') bootNewestKernel(world);
  if (code === 'undrain.not-ready') rebootIntoNewRelease(world, ending);
  for (const { vmid } of listStrandedConsumers(world, ending)) injectFault(context, operatorFaults.stopsGuest(vmid));
  for (const { vmid, shutdownMs } of listBlockingGuests(world, ending))
    injectFault(context, shutdownMs === 'never' ? operatorFaults.killsGuest(vmid) : operatorFaults.stopsGuest(vmid));
  // This stands for `pvesr run --id`, because replication does not catch up by itself in these worlds.
  if (code === 'check.blocked' || code === 'drain.no-target' || ending.kind === 'blocked')
    for (const guest of world.guests.all)
      guest.replicas = new Map([...guest.replicas].map(([node, replica]) => [node, { ...replica, syncedAtMs: world.timers.now() }]));
  for (const guest of world.guests.all) {
    const node = world.node(guest.node);
    // The operator mounts the datastore again. Other damage from a restart is accepted by resuming, and the run has to report it.
    if (guest.restartDamage?.kind === 'storages' && (ending.kind === 'blocked' || code === 'check.blocked'))
      repairRestartDamage(guest, world);
    // The operator keeps the HA manager from moving a guest back to an older release.
    if (code === 'undrain.not-ready' && isNamedInEnding(guest, ending)) injectFaultUnlogged(context, releaseFaults.suspendsHa(guest.vmid));
    // The operator forcibly stops a guest that ignores its shutdown if the pause names it.
    if (code === 'drain.refused' && (guest.shutdownMs === 'never' || guest.hangs) && guest.up && isNamedInEnding(guest, ending))
      injectFaultUnlogged(context, operatorFaults.killsGuest(guest.vmid));
    // The HA manager cannot move a container that does not shut down, so the operator fixes the container.
    if (code === 'drain.deadline' && guest.kind === 'lxc' && world.ha.manages(guest) && guest.shutdownMs === 'never')
      guest.shutdownMs = undefined;
    // This stands for `qm unlock` on a running guest whose migration was interrupted.
    if (guest.up && guest.lock === 'migrate' && !hasRunningTask(guest, world)) guest.lock = undefined;
    if (isAdvisedToUnlockAfterSnapshot(guest, ending) && !hasRunningTask(guest, world)) {
      guest.lock = undefined;
      world.ha.scheduleRound();
    }
    const isNeeded = servesNamedStorage(guest, ending, world) || isRouterOfBlockedRun(guest, ending, world);
    if (!(isLost(guest, code, isNamedInEnding(guest, ending)) || isNeeded) || guest.up || !node.alive) continue;
    // This stands for `qm unlock` and `qm start` or `pct start` after a power failure during a migration.
    guest.lock = undefined;
    if (!world.ha.manages(guest)) void world.guests.start(guest, node);
    else {
      world.ha.services.clearError(guest.sid);
      world.ha.scheduleRound();
    }
  }
}

/**
 * Lists the HA guests that a check asks the operator to stop, because they would hang while their storage server on another node is down.
 * A fault must have separated them. If the run did, the operator does not help, so that the seed fails.
 */
function listStrandedConsumers(world: World, ending: ScenarioEnding): readonly SimGuest[] {
  const messages = 'why' in ending ? [] : (ending.blockers ?? [ending.headline ?? '']);
  return world.guests.all.filter(
    (guest) =>
      guest.up &&
      world.ha.manages(guest) &&
      world.storages.all.some(({ id, servedBy }) => {
        const server = servedBy === undefined ? undefined : world.guests.find(servedBy);
        if (server === undefined || server.node === guest.node || !guest.disks.some(({ storage }) => storage === id)) return false;
        const isReported = messages.some((text) => text.includes(`serves storage ${id},`) && text.includes('would hang'));
        return isReported && (wasDisplacedByFault(server, world) || wasDisplacedByFault(guest, world));
      }),
  );
}

/** A guest with the policy `block` can get in the way of a run that has begun, if it is moved or its node turns out to need a reboot. */
function listBlockingGuests(world: World, ending: ScenarioEnding): readonly SimGuest[] {
  return world.guests.all.filter((guest) => {
    const atStart = ending.kind === 'blocked' && 'blockers' in ending && wasDisplacedByFault(guest, world) ? (ending.blockers ?? []) : [];
    const headlines = ending.kind === 'paused' ? (ending.headline ?? '').split('; ') : atStart;
    return (
      guest.up && headlines.some((text) => text.startsWith(`${guest.title} (`) && text.endsWith(` keeps ${guest.node} from rebooting`))
    );
  });
}

/** Returns whether the guest is away from its first node after somebody moved it, or after the HA manager had to recover it. */
function wasDisplacedByFault({ vmid, node, interruptions }: SimGuest, { spec, log }: World): boolean {
  return (
    node !== spec.guests?.[vmid]?.on &&
    (interruptions.some(({ cause }) => cause === 'power-loss') ||
      log.entries.some(({ event }) => getFaultEffect(event, 'moves-guest')?.vmid === vmid))
  );
}

/**
 * Reboots an upgraded node again if a fault explains why proxroll asks for it: the node has booted its old kernel, or the clock was set
 * back, which makes the last boot look older than the upgrade.
 */
function rebootIntoNewRelease(world: World, ending: ScenarioEnding): void {
  const node = world.nodes.find(({ name }) => 'headline' in ending && ending.headline?.startsWith(`${name} has not rebooted`) === true);
  const isExplained = world.log.entries.some(
    ({ event }) => event.type === 'fault' && /^clock jumps by -|will boot its old kernel$/.test(event.text),
  );
  if (node?.alive !== true || !isExplained) return;
  node.nextBoot = { ...node.nextBoot, oldKernel: false };
  world.boot.cutPower(node, 'power', true);
}

/** Boots the affected node into its newest kernel from the boot menu, unless that kernel hangs. */
function bootNewestKernel(world: World): void {
  const asked = world.log.entries.filter(({ event }) => event.type === 'node.asked-to-reboot').at(-1)?.subject;
  const behind = world.nodes.filter((node) => node.alive && node.runningKernel !== getNewestKernel(node));
  // A node that lost power before the reboot command arrived has no such event.
  const node =
    behind.find(({ name }) => name === asked) ??
    behind.find(({ defaultKernel, runningKernel }) => defaultKernel === runningKernel) ??
    behind[0];
  if (node === undefined) return;
  const newest = getNewestKernel(node);
  if (node.badKernels.has(newest) || node.spec.pinnedKernel !== undefined) return;
  world.boot.cutPower(node, 'power', false);
  node.nextBoot = { ...node.nextBoot, oldKernel: false, fromMenu: newest };
  world.nodeCameUp(node.name);
}

function isNamedInEnding({ title }: SimGuest, ending: ScenarioEnding): boolean {
  return 'headline' in ending && ending.headline?.includes(`${title} (`) === true;
}

/** When a storage is reported as unavailable, the operator starts the guest that serves it. */
function servesNamedStorage({ vmid }: SimGuest, ending: ScenarioEnding, { storages }: World): boolean {
  const text = ending.kind === 'blocked' ? undefined : 'headline' in ending ? ending.headline : '';
  return storages.all.some(({ id, servedBy }) => servedBy === vmid && (text?.includes(`storage ${id} `) ?? true));
}

/** When a check blocks, the operator starts a stopped router, because a storage or the quorum device may lie behind it. */
function isRouterOfBlockedRun({ vmid }: SimGuest, ending: ScenarioEnding, { spec }: World): boolean {
  const isBlocked = ending.kind === 'blocked' || ('code' in ending && ending.code === 'check.blocked');
  return isBlocked && spec.routes?.some(({ through }) => through === vmid) === true;
}

/** A guest stays locked if the deletion of its snapshot fails again during the clean-up. */
function isAdvisedToUnlockAfterSnapshot({ vmid, lock }: SimGuest, ending: ScenarioEnding): boolean {
  return lock === 'snapshot-delete' && 'advice' in ending && new RegExp(` unlock ${vmid}\\b`).test(ending.advice ?? '');
}

function hasRunningTask({ vmid }: SimGuest, { tasks }: World): boolean {
  return tasks.all.some(({ id, status }) => id === String(vmid) && status === undefined);
}

/**
 * Returns whether the pause is about this guest being down.
 *
 * @param isNamed True if the pause names the guest. The operator then starts it even if they had stopped it themselves.
 */
function isLost(guest: SimGuest, code: string | undefined, isNamed: boolean): boolean {
  const cause = guest.interruptions.at(-1)?.cause;
  const wentDownWithNode = cause === 'power-loss' || (cause !== undefined && nodeDownCauses.includes(cause));
  if (guest.lock === 'migrate' || cause === 'restart-migration') return true;
  const named = code === 'guest.lost' || (code === 'rejoin.deadline' && wentDownWithNode);
  // An `onboot` guest may have run since its node rebooted, even if it was stopped initially.
  return named && (guest.meantToRun || guest.onBoot) && guest.lock === undefined && (isNamed || cause !== 'operator');
}
