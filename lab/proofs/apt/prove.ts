/**
 * The `apt` proof creates each situation of `situations.ts` with real packages, and verifies proxroll's message, its decision
 * and the final state.
 */
import { printHeading, printSection, formatSeconds, formatTable, formatVerdicts } from '../../verification/report.ts';
import { runAsOperator } from '../../operator/terminal.ts';
import { createVerdict } from '../../verification/verdict.ts';
import { aptOutcomes, type AptOutcomeRow } from './outcomes.ts';
import { aptSituations } from './situations.ts';
import { createAptFixture, runOnAptNode } from './fixture.ts';
import type { LabRun } from '../../isolation/lab-run.ts';
import type { Suite } from '../../suite.ts';
import type { Verdict } from '../../verification/verdict.ts';

export const aptSituationNames: readonly string[] = aptSituations.map(({ name }) => name);

/**
 * Runs the apt situations on one node.
 *
 * @param only The names of the situations to run. An empty list runs all of them.
 * @param record Whether to overwrite `outcomes.json` instead of comparing with it.
 */
export async function proveApt(
  labRun: LabRun,
  deb: string,
  suite: Suite,
  only: readonly string[],
  record: boolean,
): Promise<readonly Verdict[]> {
  printHeading(`apt, ${suite}`);
  const fixture = await createAptFixture(labRun, deb, suite);
  if (only.length > 0 && !only.includes('conffile')) {
    // All other situations expect a node that already has the new release.
    await fixture.cluster.repository.publish('v2');
    await runOnAptNode(fixture, 'apt-get -q update && DEBIAN_FRONTEND=noninteractive apt-get -q -y dist-upgrade');
  }
  const verdicts: Verdict[] = [];
  for (const { name, title, prove } of aptSituations.filter((each) => only.length === 0 || only.includes(each.name))) {
    printHeading(`${suite}: ${title}`);
    const beganMs = Date.now();
    try {
      verdicts.push(...(await prove(fixture)));
    } catch (error) {
      verdicts.push(createVerdict(`${name}: the proof ran to completion`, [error instanceof Error ? error.message : String(error)]));
    }
    // A situation that failed halfway must not affect the next one.
    await runAsOperator(fixture.cluster, 'proxroll cancel </dev/null; dpkg --configure -a');
    console.log(`  ${name} took ${formatSeconds(Date.now() - beganMs)}`);
  }
  if (record) await aptOutcomes.record(suite, mergeOutcomeRows((await aptOutcomes.read())[suite], fixture.rows));
  else verdicts.push(...(await aptOutcomes.compare(suite, fixture.rows)));
  printSection(
    `what became of it on ${suite}`,
    formatTable(
      ['situation', 'decision', 'end'],
      fixture.rows.map(({ situation, decision, end }) => [situation, decision, end]),
    ),
  );
  printSection(`obligations of apt on ${suite}`, formatVerdicts(verdicts));
  return verdicts;
}

/** Combines the new rows with the recorded rows of the situations that were not run this time. */
function mergeOutcomeRows(recorded: readonly AptOutcomeRow[], seen: readonly AptOutcomeRow[]): readonly AptOutcomeRow[] {
  const rowOf = new Map([...recorded, ...seen].map((row) => [row.situation, row]));
  return aptSituations.flatMap(({ judged }) => judged.flatMap((situation) => rowOf.get(situation) ?? []));
}
