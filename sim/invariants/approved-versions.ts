/** Checks that a run of the timer installs every approved version that it can, and reports the updates that it leaves. */
import { type Plan, listPlannedTurns, getTurnMachine } from '../../src/model/plan/plan.ts';
import { resolveUpgrade, type SimPin } from '../packages/resolver.ts';
import type { SimPendingPackage } from '../packages/apt-state.ts';
import type { PackageChange } from '../../src/model/packages/package-set.ts';
import { listApprovalsOfRun, getConfigAt, type MachinePatchState, type RunHistory } from './history.ts';

/** Returns the approved plan to whose versions the run that has this journal entry is limited, if there is one. */
export function findLimitingPlan(history: RunHistory, index: number): Plan | undefined {
  const past = history.journal.slice(0, index + 1);
  const began = past.map(({ event }) => event.type).lastIndexOf('run.began');
  const start = past[began];
  if (start?.event.type !== 'run.began' || start.event.trigger !== 'timer') return undefined;
  const { timer, on_repository_change } = getConfigAt(history, start.atMs);
  if (timer !== 'approved-plans' || on_repository_change === 'continue') return undefined;
  return listApprovalsOfRun(history, began)
    .filter(({ journalLength }) => journalLength <= began)
    .at(-1)?.plan;
}

export function findOmittedApprovedVersion(history: RunHistory): string | undefined {
  for (const [index, { event, patchStates = [] }] of history.journal.entries()) {
    const approved = event.type === 'run.finished' ? findLimitingPlan(history, index) : undefined;
    if (event.type !== 'run.finished' || approved === undefined) continue;
    for (const turn of listPlannedTurns(approved)) {
      const [node, set] = [getTurnMachine(turn), turn.set];
      const machine = patchStates.find(({ name }) => name === node);
      if (machine === undefined || !event.patched.includes(node)) continue;
      const omitted = listInstallableAmong(machine, set?.changes ?? []).find(({ from }) => from !== undefined);
      if (omitted !== undefined) return `${node} is reported as patched, but lacks the approved ${omitted.name} ${omitted.to}`;
    }
  }
  return undefined;
}

/** Lists the versions that the repositories still offer, and that can be installed without any other. */
function listInstallableAmong({ apt, rejectionPins }: MachinePatchState, changes: readonly PackageChange[]): readonly SimPendingPackage[] {
  const allowed = changes.map(({ name, to }): SimPin => ({ packages: [name], version: to, allows: true }));
  return resolveUpgrade(apt, [...rejectionPins, ...allowed, { packages: ['*'], version: '*' }], false).packages;
}
