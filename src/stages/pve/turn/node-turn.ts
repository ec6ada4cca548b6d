/** One node's turn: it is looked at anew, emptied and patched, and what the upgrade left behind decides whether it reboots. */
import { installedQuery, type InstalledVersions } from '../../../clients/dpkg.ts';
import { bootIdQuery } from '../../../clients/host.ts';
import { ask } from '../../../clients/query.ts';
import { Pause } from '../../../model/pause.ts';
import { bareName, isOutstanding, setDifference, setFingerprint, type PackageSet } from '../../../model/packages.ts';
import { bootIdOf, nodeOf, type Snapshot } from '../../../model/snapshot.ts';
import type { NodeBaseline, Step } from '../../../model/step.ts';
import { baselineOf, guestsToLeave, osdsOn } from '../look/node-now.ts';
import { stepsAfter, stepsBefore } from '../plan/node-steps.ts';
import { guestsShutDown, mayRunStill, stoppedLast, withStops } from '../plan/when-stopped.ts';
import { planTrack, reasonToLeave } from '../plan/plan.ts';
import { judgeReboot } from '../plan/reboot-verdict.ts';
import { demandMayStop } from '../steps/protect.ts';
import { at, type Context } from '../../../run/context.ts';
import { freshMs, needsEarlyClearance, mayMissVotes, untilKnown, untilSafe } from '../steps/until-clear.ts';
import { executeStep } from '../../../run/execute.ts';
import { emptyAgainForReboot, emptyAgainForUpgrade } from './prepare-again.ts';
import { listRestartedGuests } from './restarted-guests.ts';
import { passRecoveryGate, recordBaselines } from '../../../run/recovery-gate.ts';
import { minutesMs } from '../../../run/step-limits.ts';
import { demandTime, mayWaitMs } from './time-left.ts';
import { executeTogether } from './waves.ts';
import type { PlannedWave } from '../../../run/state.ts';

/** @param afterPause a pause has undone temporary changes, so a node that was not patched yet is planned anew @throws Pause, StopAsked */
export async function conductNode(node: string, context: Context, afterPause: boolean): Promise<void> {
  if (context.state().nodesDone.some((done) => done.node === node)) return;
  let before = waveOf(context, `before:${node}`);
  if (before === undefined || (afterPause && !touched(before, context))) {
    const planned = await planBefore(node, context);
    if (planned === 'nothing-to-do') return;
    before = planned;
  } else await emptyAgainForUpgrade(node, before, context, afterPause);
  const wave = before;
  const relyAgain = () => emptyAgainForUpgrade(node, wave, context, afterPause);
  const emptyStill = async () => {
    // A boot in between is told by the upgrade.
    if ((await ask(at(context, node), bootIdQuery)) === bootIdOf(context.seen(), node)) await relyAgain();
  };
  for (const step of wave.steps) {
    const begins = step.kind === 'upgrade' && context.state().steps.get(step.id)?.status === 'waiting';
    // After such a wait guests may run on the node again.
    if (begins && (await demandOthers(node, context))) await relyAgain();
    await executeStep(step, context, step.kind === 'upgrade' ? emptyStill : undefined);
  }
  const earlier = waveOf(context, `after:${node}`);
  const after = earlier ?? (await planAfter(node, before, context));
  if (earlier !== undefined) await emptyAgainForReboot(node, after, context);
  const goesDown = after.steps.some(({ id, kind }) => kind === 'reboot' && context.state().steps.get(id)?.status === 'waiting');
  // All else that speaks against it is told by the steps.
  if (goesDown && needsEarlyClearance(node, context))
    await untilSafe(node, context, { reboots: true }, freshMs, await mayWaitMs(node, context));
  for (const steps of sideBySide(after.steps)) await executeTogether(steps, context);
  await passRecoveryGate(node, context);
  const rebooted = after.steps.some((step) => step.kind === 'reboot');
  await context.record({
    type: 'node.done',
    node,
    packages: installedBy(before).changes.length,
    rebooted,
    left: after.left === undefined ? [] : [after.left],
  });
}

/** Once the node is back, its HA maintenance ends and old kernels go while its guests come home. */
function sideBySide(steps: readonly Step[]): readonly (readonly Step[])[] {
  const atLast = steps.filter((step) => {
    // Which other packages are still in use is seen when all guests are back.
    return step.kind === 'maintenance-off' || step.kind === 'return' || (step.kind === 'clean-up' && step.what !== 'autoremove');
  });
  return [...new Set(steps.map((step) => (atLast.includes(step) ? atLast : [step])))];
}

/**
 * A node that was lost while this one was emptied is found before packages change, not only before the reboot. One local question tells whether a
 * vote is missing; only then everything is looked at.
 * @returns whether it was
 * @throws Pause
 */
async function demandOthers(node: string, context: Context): Promise<boolean> {
  if (!(await mayMissVotes(context))) return false;
  await untilSafe(node, context);
  return true;
}

async function planBefore(node: string, context: Context): Promise<PlannedWave | 'nothing-to-do'> {
  const { config } = context.site;
  await demandTime(node, context);
  const snapshot = await untilSafe(node, context, {}, 0, minutesMs(config.deadlines.drain));
  // Waiting for a backup may have taken the time.
  await demandTime(node, context);
  const leave = reasonToLeave(nodeOf(snapshot, node), config, context.state().only);
  const planned = leave === undefined ? planTrack(node, snapshot, config) : { kind: 'left' as const, reason: leave };
  if (planned.kind === 'left') {
    await context.record({ type: 'node.done', node, packages: 0, rebooted: false, left: [planned.reason.why] });
    return 'nothing-to-do';
  }
  const { track } = planned;
  await demandSameSet(node, track.set, context);
  const osds = osdsOn(snapshot, node);
  if (track.rebootReasons.length > 0 && osds.length > 0) await demandMayStop(node, osds, context);
  const first = stepsBefore(node, snapshot, config, track.set, track.drained, track.rebootReasons);
  const steps = withStops(first, node, track.set, snapshot, config);
  await probeBeforeDrain(node, steps, snapshot, context);
  return remembered({ wave: `before:${node}`, steps, before: baselineOf(node, snapshot) }, context);
}

/** Kernel errors from while the node was emptied and patched are not new after the reboot. */
function withNewsOf(snapshot: Snapshot, node: string, before: NodeBaseline): NodeBaseline {
  const { kernelErrors } = baselineOf(node, snapshot);
  if (before.kernelErrors === undefined || kernelErrors === undefined) return before;
  return { ...before, kernelErrors: [...new Set([...before.kernelErrors, ...kernelErrors])] };
}

async function planAfter(node: string, before: PlannedWave, context: Context): Promise<PlannedWave> {
  const snapshot = await untilKnown(node, context);
  const { reasons, left } = judgeReboot(node, snapshot, context.site.config, installedBy(before));
  const wasEmptied = before.steps.some((step) => step.kind === 'drain');
  // After a power cut guests that were stopped have started with the node, and somebody may have started another there.
  const { config } = context.site;
  const isSpared = mayRunStill(before.steps, () => false);
  const shutDown = guestsShutDown(node, snapshot, config);
  const back = guestsToLeave(snapshot, node, config).filter((guest) => !isSpared || !shutDown.includes(guest));
  const emptied = !wasEmptied ? 'no' : back.length === 0 ? 'yes' : 'and-used-again';
  const planned = stepsAfter(node, snapshot, reasons, emptied, config, before.before && withNewsOf(snapshot, node, before.before));
  // A guest that was spared may be down for a moment, as its node has just booted.
  const steps = isSpared || shutDown.length > 0 ? stoppedLast(planned, node) : planned;
  await probeBeforeDrain(node, steps, snapshot, context);
  return remembered({ wave: `after:${node}`, steps, ...(left === undefined ? {} : { left }) }, context);
}

async function probeBeforeDrain(node: string, steps: readonly Step[], snapshot: Snapshot, context: Context): Promise<void> {
  if (!steps.some(({ kind }) => kind === 'drain')) return;
  await recordBaselines(node, listRestartedGuests(node, snapshot, context.state().plan, context.site.config), context);
}

async function remembered(planned: PlannedWave, context: Context): Promise<PlannedWave> {
  await context.record({ type: 'steps.planned', ...planned });
  return planned;
}

/** Repositories may change during a run, and between two maintenance windows they do so as a rule. @throws Pause unless policy takes other packages than planned */
async function demandSameSet(node: string, set: PackageSet, context: Context): Promise<void> {
  const { plan, approved, waitedForWindow } = context.state();
  const planned = plan?.tracks.find((track) => track.node === node)?.set;
  if (planned === undefined || setFingerprint(planned) === setFingerprint(set)) return;
  const { added, gone } = setDifference(planned, set);
  const warn = (what: string) => context.record({ type: 'warned', subject: node, what, next: '' });
  if (added === 'none' && isInstalled(planned, set, await ask(at(context, node), installedQuery)))
    return warn(`part of what was planned for it is done already, by somebody else: ${gone}`);
  if (context.site.config.moved_packages === 'go-on' || (waitedForWindow === true && approved === undefined))
    return warn(`it gets other packages than planned; new: ${added}; gone: ${gone}`);
  throw new Pause('plan.moved', {
    what: `${node} would now get other packages than planned`,
    seen: `new: ${added}; gone: ${gone}`,
    next: 'proxroll cancel, then start again to plan with the packages as they are now; or set moved_packages: go-on, then: proxroll resume',
  });
}

/** Whether all that was planned and is not pending any more was installed by somebody else. */
function isInstalled(planned: PackageSet, set: PackageSet, installed: InstalledVersions): boolean {
  const rest = new Set(set.changes.map(({ name }) => name));
  return (
    planned.changes.every((change) => rest.has(change.name) || !isOutstanding(change, installed)) &&
    planned.removals.every((name) => set.removals.includes(name) || installed[bareName(name)] === undefined)
  );
}

function installedBy(before: PlannedWave): PackageSet {
  const upgrade = before.steps.find((step) => step.kind === 'upgrade');
  return upgrade?.kind === 'upgrade' ? upgrade.set : { changes: [], removals: [], keptBack: [] };
}

/** From then on the node is followed to the end, never planned anew. */
function touched(before: PlannedWave, context: Context): boolean {
  const { steps, waves } = context.state();
  const started = before.steps.some((step) => step.kind === 'upgrade' && steps.get(step.id)?.status !== 'waiting');
  return started || waves.some((wave) => wave.wave === before.wave.replace('before:', 'after:'));
}

function waveOf(context: Context, wave: PlannedWave['wave']): PlannedWave | undefined {
  return context.state().waves.find((planned) => planned.wave === wave);
}
