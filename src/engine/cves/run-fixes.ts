/** Determines at the end of a run which CVEs it has fixed. It uses only cached changelogs, so it never downloads anything. */
import { sortCveIds } from '../../model/cves/changelog.ts';
import { getCveFixState, listPendingCveFixes, type CodeInUseFacts } from '../../model/cves/fix-state.ts';
import type { MachineCveResult } from '../../model/cves/run-results.ts';
import { getPackageChangeKey, indexByPackageChange } from '../../model/cves/source-updates.ts';
import type { CveFix } from '../../model/inventory/inventory.ts';
import { buildNodeStepId } from '../../model/plan/step.ts';
import { readInventory } from '../inventory/inventory-file.ts';
import type { MachinePatchOutcome } from '../journal/run-state.ts';
import { findStage } from '../machines/turn-outcome.ts';
import { listTurnSteps } from '../turns/turn-progress.ts';
import { runOrReturnSkipReason } from '../errors/failures.ts';
import { getHostShell, type RunContext } from '../context/run-context.ts';
import { readCodeInUse } from './code-in-use.ts';
import { readCachedCves } from './pending-cves.ts';

/** Returns a result for each patched machine whose updates name CVEs. */
export async function readRunCveResults(context: RunContext): Promise<readonly MachineCveResult[]> {
  const patched = context.state().nodesDone.filter(({ failed, packages, rebooted }) => failed !== true && (packages > 0 || rebooted));
  const inventory = patched.some(({ rebooted }) => rebooted) ? await readInventory(context.runtime.ports.store) : undefined;
  const results: MachineCveResult[] = [];
  for (const outcome of patched) {
    // A restart also activates the fixes that were installed before this run.
    const row =
      outcome.rebooted && inventory?.known === true ? inventory.value.rows.find(({ title }) => title === outcome.machine) : undefined;
    const earlier = (row?.cveFixes ?? []).filter(({ state }) => state === 'installed');
    results.push(await readMachineResult(outcome, earlier, context));
  }
  return results.filter(({ running, awaitingRestart }) => running.length + awaitingRestart.length > 0);
}

async function readMachineResult(
  { machine, rebooted }: MachinePatchOutcome,
  earlier: readonly CveFix[],
  context: RunContext,
): Promise<MachineCveResult> {
  const { store, clock } = context.runtime.ports;
  const { steps, plan } = context.state();
  const upgrade = steps.get(buildNodeStepId(machine, 'upgrade'))?.step;
  const { changes = [] } =
    (upgrade?.kind === 'upgrade' ? upgrade : plan?.machines?.find(({ machine: title }) => title === machine))?.set ?? {};
  const updates = await readCachedCves(store, machine, changes);
  const fixes = [...listPendingCveFixes(updates, clock.now()), ...earlier];
  const facts = fixes.length > 0 ? await locateAndReadCodeInUse(machine, context) : undefined;
  // Nothing is claimed of a machine that has restarted and does not answer.
  const assumed = rebooted ? undefined : 'installed';
  const listCves = (state: CveFix['state']) =>
    sortCveIds(fixes.flatMap((fix) => ((facts === undefined ? assumed : getCveFixState(fix, facts)) === state ? fix.cves : [])));
  // If two packages name the same CVE, the CVE counts as fixed only once the new versions of both packages are in use.
  const awaitingRestart = listCves('installed');
  const unfinished = new Set([...awaitingRestart, ...listCves('pending')]);
  const index = indexByPackageChange(updates);
  return {
    machine,
    running: listCves('running').filter((id) => !unfinished.has(id)),
    awaitingRestart,
    unreadPackages: changes.filter((change) => index.get(getPackageChangeKey(change))?.cves.known !== true).length,
  };
}

/** A guest may have moved since its turn, and that turn may have ended before this process began. */
async function locateAndReadCodeInUse(machine: string, context: RunContext): Promise<CodeInUseFacts | undefined> {
  const [step] = listTurnSteps(machine, context.state());
  const failure = await runOrReturnSkipReason(
    machine,
    context.runtime,
    () => step && findStage(step, context)?.locateMachine?.(step, context),
  );
  return failure === undefined ? readCodeInUse(getHostShell(context, machine)) : undefined;
}
