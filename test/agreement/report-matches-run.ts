/**
 * However a run ends, its report, its last log line and its last message name every interruption and reboot that it has caused and none that
 * did not happen, and the report counts the packages that were installed.
 */
import { parse, stringify } from 'yaml';
import { listReportMismatches, listSummaryMismatches } from '../../sim/invariants/report/report-mismatches.ts';
import { parseReportText } from '../../sim/invariants/report/report-text.ts';
import { readRunEffects } from '../../sim/invariants/report/run-effects.ts';
import { SeededRandom } from '../../sim/runtime/random.ts';
import type { NotificationMessage } from '../../src/model/notifications/message.ts';
import type { SimulatedProgram } from '../cli/simulated-program.ts';
import { openCluster, type TestCluster } from './clusters.ts';
import { runDisturbances, type RunDisturbanceName } from './run-disturbances.ts';

/** Cancels one run, and disturbs another in a way that the seed chooses. */
export async function checkReportMatchesRun(cluster: TestCluster, seed: number): Promise<readonly string[]> {
  const others = (Object.keys(runDisturbances) as readonly RunDisturbanceName[]).filter((name) => name !== 'cancel');
  return [
    ...(await checkReportOfDisturbedRun(cluster, seed, 'cancel')),
    ...(await checkReportOfDisturbedRun(cluster, seed, others[seed % others.length] ?? 'none')),
  ];
}

export async function checkReportOfDisturbedRun(cluster: TestCluster, seed: number, name: RunDisturbanceName): Promise<readonly string[]> {
  const { settings, arrange } = runDisturbances[name];
  const receivers = { owner: { kind: 'mail', to: ['root'], about: ['finished', 'abandoned'] } };
  const program = await openCluster({ ...cluster, config: stringify({ ...(parse(cluster.config) as object), ...settings, receivers }) });
  const { world } = program;
  const random = new SeededRandom(seed).stream(name);
  const messages: NotificationMessage[] = [];
  program.onTold = (_receiver, message) => void messages.push(message);
  arrange(program, random);
  await program.runs();
  // A run that the checks do not admit has no report.
  if ((await readPhase(program)) === 'none') return [];
  await endPausedRun(program, random.chance(0.5));
  // The HA manager may still be acting on a request of the run.
  await program.clock.pass(10 * 60_000);
  const effects = readRunEffects({ facts: world.log.entries, journal: [], world }, { from: 0, to: world.log.entries.length });
  const log = (await program.calls(['history', 'latest'])).out;
  // The refresh after the run may send a message of its own about open problems.
  const message = messages.filter(({ kind }) => kind !== 'problems').at(-1);
  const report = parseReportText(await readReport(program));
  return [
    ...listReportMismatches(report, effects),
    ...listSummaryMismatches(
      'the last log line',
      unwrap(log.slice(log.search(/ run (finished|incomplete|cancelled|ended)/))),
      report,
      effects,
    ),
    ...listSummaryMismatches('the last message', String(message?.text ?? ''), report, effects),
  ].map((violation) => `${name}: ${violation}`);
}

async function readPhase(program: SimulatedProgram): Promise<string> {
  return (JSON.parse((await program.calls(['report', '--json'])).out) as { readonly phase: string }).phase;
}

/** The operator may resume once, without having repaired anything, and cancels a run that is still paused. */
async function endPausedRun(program: SimulatedProgram, triesResuming: boolean): Promise<void> {
  for (const command of [...(triesResuming ? [['resume', '--now']] : []), ['cancel']]) {
    if ((await readPhase(program)) !== 'paused') return;
    await program.clock.pass(20 * 60_000);
    await program.calls(command);
    await program.ends();
  }
}

function unwrap(text: string): string {
  return text.replaceAll(/\s*\n\s*/g, ' ');
}

/** The terminal wraps the cells of tables, so only the totals are read there. The tables come from the HTML report, one row to a line. */
async function readReport(program: SimulatedProgram): Promise<string> {
  const [head = ''] = (await program.calls(['report', '--verbose'])).out.split('\n\n');
  const totals = head.slice(head.search(/^ {2}\d+ of \d+ /m));
  const { out: html } = await program.calls(['report', '--html']);
  const toText = (source: string): string =>
    unwrap(source.replaceAll(/<[^>]*>/g, ' '))
      .replaceAll(/ +/g, ' ')
      .trim();
  const sections = [...html.matchAll(/<h2[^>]*>([^]*?)<\/h2>([^]*?)<\/section>/g)].map(([, title = '', body = '']) => {
    const rowIndent = body.includes('<summary') ? '    ' : '  ';
    const lines = [...body.matchAll(/<(summary|tr)\b[^]*?<\/\1>/g)].map(
      ([line, tag]) => `${tag === 'tr' ? rowIndent : '  '}${toText(line)}`,
    );
    return [toText(title), ...lines].join('\n');
  });
  return [`report\n  ${toText(totals)}`, ...sections].join('\n\n');
}
