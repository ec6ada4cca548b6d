/** The proof `apt`: every situation of `situations.ts` made real with the lab's repository, judged by finding, decision and end state. */
import { printHeading, printSection, formatSeconds, formatTable, formatVerdicts } from '../verification/report.ts';
import { runAsOperator } from '../operator/terminal.ts';
import { createVerdict } from '../verification/verdict.ts';
import { aptOutcomes, type AptOutcomeRow } from './outcomes.ts';
import { aptSituations } from './situations.ts';
import { createAptFixture, runOnAptNode } from './fixture.ts';
import type { LabRun } from '../isolation/lab-run.ts';
import type { Suite } from '../suite.ts';
import type { Verdict } from '../verification/verdict.ts';

export const aptSituationNames: readonly string[] = aptSituations.map(({ name }) => name);

/**
 * @param only names of situations; empty means all
 * @param record whether what is seen takes the place of what was recorded, instead of being held against it
 * @returns every obligation with whether it held
 */
export async function proveApt(
  labRun: LabRun,
  deb: string,
  suite: Suite,
  only: readonly string[],
  record: boolean,
): Promise<readonly Verdict[]> {
  printHeading(`apt, ${suite}`);
  const stage = await createAptFixture(labRun, deb, suite);
  if (only.length > 0 && !only.includes('conffile')) {
    // Each of the others begins on a node that has the new release.
    await stage.cluster.repository.publish('v2');
    await runOnAptNode(stage, 'apt-get -q update && DEBIAN_FRONTEND=noninteractive apt-get -q -y dist-upgrade');
  }
  const verdicts: Verdict[] = [];
  for (const { name, title, prove } of aptSituations.filter((each) => only.length === 0 || only.includes(each.name))) {
    printHeading(`${suite}: ${title}`);
    const beganMs = Date.now();
    try {
      verdicts.push(...(await prove(stage)));
    } catch (error) {
      verdicts.push(createVerdict(`${name}: it could be carried out`, [error instanceof Error ? error.message : String(error)]));
    }
    // What one situation could not bring to its end must not meet the next one.
    await runAsOperator(stage.cluster, 'proxroll cancel </dev/null; dpkg --configure -a');
    console.log(`  ${name} took ${formatSeconds(Date.now() - beganMs)}`);
  }
  if (record) await aptOutcomes.record(suite, mergeOutcomeRows((await aptOutcomes.read())[suite], stage.rows));
  else verdicts.push(...(await aptOutcomes.compare(suite, stage.rows)));
  printSection(
    `what became of it on ${suite}`,
    formatTable(
      ['situation', 'decision', 'end'],
      stage.rows.map(({ situation, decision, end }) => [situation, decision, end]),
    ),
  );
  printSection(`obligations of apt on ${suite}`, formatVerdicts(verdicts));
  return verdicts;
}

/** What was seen now, and what is on record of the situations that were not tried this time. */
function mergeOutcomeRows(recorded: readonly AptOutcomeRow[], seen: readonly AptOutcomeRow[]): readonly AptOutcomeRow[] {
  const rowOf = new Map([...recorded, ...seen].map((row) => [row.situation, row]));
  return aptSituations.flatMap(({ judged }) => judged.flatMap((situation) => rowOf.get(situation) ?? []));
}
