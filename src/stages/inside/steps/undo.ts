/** Takes a guest that does not run as before back to its snapshot. What was written since is lost, so this is done at once. */
import { wasNeverAsked } from '../../../clients/guest-tool.ts';
import { rollBackArgv } from '../tools/guest-snapshots.ts';
import { complaintsQuery } from '../../../clients/inside.ts';
import { attempt } from '../../../clients/query.ts';
import { isCausedByUpgrade } from '../../../gates/rollback.ts';
import { loanId } from '../../../model/loan.ts';
import type { Pause, PauseCode } from '../../../model/pause.ts';
import { stageOfStep, stepWord, type StageStep } from '../../../model/step.ts';
import { at, besideStep, stageStep, tooLate, underWayMs, type Context, type StageHandler } from '../../../run/context.ts';
import { saveBeside } from '../../../run/runs.ts';
import type { Undo } from '../../../run/site.ts';
import { logName, startJob } from '../../debian/unit-job.ts';
import { afterCut, byItsNode, demandNotFailed, isDown, orderShutdown, orderStart, upForS, type NodeTool } from './node-tool.ts';
import { loanFor } from './restart.ts';
import { askRollbackGate, assertRollbackAllowed } from './rollback-facts.ts';
import { snapshotOf } from './snapshot.ts';

/** Nothing has changed in it yet. */
const untouched: readonly PauseCode[] = ['plan.moved', 'check.blocked'];

const upgradeWords: readonly string[] = ['upgrade', 'dnf-upgrade', 'apk-upgrade'];

/**
 * Plans what follows the failure of a guest with a snapshot.
 *
 * @returns `undefined` if the guest and its snapshot stay as they are.
 */
export function undoFor(
  step: StageStep,
  { code, reason }: Pick<Pause, 'code' | 'reason'>,
  context: Context,
  handlers: Readonly<Record<'shut-down' | 'roll-back' | 'start' | 'prove' | 'drop-snapshot', StageHandler>>,
): Undo | undefined {
  const { node, guest } = step;
  if (guest === undefined || snapshotOf(step, context) === undefined) return undefined;
  const next = (word: keyof typeof handlers, why: string) => ({ ...stageStep(stageOfStep(step), node, word, handlers[word], why), guest });
  const drop = next('drop-snapshot', 'it is not needed any more');
  if (upgradeWords.includes(stepWord(step.kind)) && untouched.includes(code))
    return { steps: [drop], undone: `nothing was changed in it; next: ${reason.next}` };
  const statusOf = (word: string) => context.state().steps.get(besideStep(step, word))?.status ?? 'waiting';
  const hasUpgradeStarted = upgradeWords.some((word) => statusOf(word) !== 'waiting');
  const failure = { code, hasUpgradeStarted, isVerified: statusOf('prove') === 'done' };
  if (!askRollbackGate(step, context, { isCausedByUpgrade: isCausedByUpgrade(failure) }).allowed) return undefined;
  return {
    steps: [
      next('shut-down', 'it goes back to its snapshot'),
      next('roll-back', 'it does not run as before'),
      next('start', 'it ran before'),
      next('prove', 'checking that everything runs as before'),
      drop,
    ],
    undone: `it is back at its snapshot from before, and runs as it did then; next: see ${logName('journal', node)} in the run's folder`,
  };
}

const shared = { mayTake: ['guest'], attempts: 'other', usuallyS: 15, work: 'waiting for healthy nodes', putsRight: true } as const;

/** The rollback removes its log, so it is saved before. */
async function keepJournal({ node }: StageStep, context: Context): Promise<void> {
  const journal = await attempt(at(context, node), complaintsQuery);
  const text = journal.known ? journal.value : `${journal.why}\n`;
  await saveBeside(context.site.ports.store, context.state().run, logName('journal', node), text);
}

export const shutDown = byItsNode(
  { ...shared, awaited: 'its shutdown' },
  {
    run: async (step, { on, guest, unit }, context) => {
      await keepJournal(step, context);
      assertRollbackAllowed(step, context);
      // If the run ends here, the guest is listed as stopped by us.
      await context.record({ type: 'loan.taken', loan: loanFor(step, on.host.name) });
      if (!(await isDown(on, guest))) await orderShutdown(on, unit, guest);
    },
    satisfied: async (_step, { on, guest, job }) => {
      if (await isDown(on, guest)) return { yes: true };
      // Because of its backup, for example: that ends.
      if (job.kind === 'failed' && wasNeverAsked(job.log)) return { yes: false, seen: job.cause, again: true, afterMs: 60_000 };
      // A kernel that hangs does not shut down. The rollback stops it, and nothing of what runs there is kept.
      if (job.kind === 'failed') return { yes: true, detail: `it does not: ${job.cause}` };
      return { yes: false, seen: 'it runs', again: true };
    },
    late: tooLate('rejoin.deadline', (node) => `${node} does not shut down`, 'look at its console'),
  },
);

/** The node may have lost power since the order, and has started the guest afterwards. */
async function hasStartedSince(step: StageStep, { on, guest }: NodeTool, context: Context): Promise<boolean> {
  const upS = await upForS(on, guest);
  return upS !== undefined && upS * 1000 < underWayMs(step, context);
}

export const rollBack = byItsNode(
  { ...shared, awaited: 'its disks to be as before' },
  {
    run: async (step, { on, unit, guest }, context) => {
      assertRollbackAllowed(step, context);
      // It may still run, and the rollback stops it.
      const loan = loanFor(step, on.host.name);
      if (!context.state().loans.some((other) => loanId(other) === loanId(loan))) await context.record({ type: 'loan.taken', loan });
      await startJob(on, unit, rollBackArgv(guest, snapshotOf(step, context) ?? ''));
    },
    satisfied: async (step, tool, context) => {
      demandNotFailed(tool, 'rejoin.deadline', {
        what: `${step.node} could not be taken back to its snapshot`,
        next: 'see its tasks in Proxmox VE',
      });
      const name = snapshotOf(step, context) ?? '';
      if (tool.job.kind === 'succeeded') return { yes: true, detail: name };
      // A second rollback would lose what it has written since. If there was no first one, the next step notices.
      if (await hasStartedSince(step, tool, context)) return { yes: true, detail: 'it has started since' };
      return (await afterCut(step, tool, name, 'roll-back', context)) ?? { yes: false, seen: 'it has not begun', again: true };
    },
    late: tooLate('rejoin.deadline', (node) => `${node} was not back at its snapshot in time`, 'see its tasks in Proxmox VE'),
  },
);

export const start = byItsNode(
  { ...shared, awaited: 'its start' },
  {
    run: async (_step, { on, guest, unit }) => {
      if (await isDown(on, guest)) await orderStart(on, unit, guest);
    },
    satisfied: async (step, tool, context) => {
      const { on, guest } = tool;
      demandNotFailed(tool, 'rejoin.deadline', { what: `${step.node} does not start`, next: 'see its tasks in Proxmox VE' });
      if (await isDown(on, guest)) return { yes: false, seen: 'it is down', again: true };
      await context.record({ type: 'loan.returned', loan: loanFor(step, on.host.name) });
      return { yes: true, detail: `on ${on.host.name}` };
    },
    late: tooLate('rejoin.deadline', (node) => `${node} has not started`, 'look at its console'),
  },
);
