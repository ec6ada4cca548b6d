/**
 * The copy is faithful: `proxroll rehearse` gets the findings and the plan of the cluster that it copied, reports no safety violation, and
 * ends as the real run then does.
 */
import { rehearsalOutput } from '../../../src/cli/json/rehearsal.ts';
import { planOutput } from '../../../src/cli/json/planning.ts';
import { readJson } from '../../../src/cli/json/json-type.ts';
import { SeededRandom } from '../../../sim/runtime/random.ts';
import type { WorldSpec } from '../../../sim/world/spec.ts';
import type { Plan } from '../../../src/model/plan/plan.ts';
import type { RehearsalResult } from '../../../src/model/run/rehearsal.ts';
import type { SimulatedProgram } from '../../cli/simulated-program.ts';
import { openCluster, type TestCluster } from '../clusters.ts';
import { listDisagreements, listUnmatchedLines, type FindingsAndPlan } from './compare.ts';
import { withRealValues } from './real-values.ts';

interface RehearsalOutput extends RehearsalResult, FindingsAndPlan {
  readonly plan: Plan;
  readonly takenAtMs: number;
  readonly beginsAtMs?: number;
  readonly differences?: readonly string[];
}

/** Odd seeds give the cluster other names and addresses than the simulator would choose. Every third seed has targets. */
export function checkFaithfulCopy(cluster: TestCluster, seed: number): Promise<readonly string[]> {
  const renamed = seed % 2 === 1 ? withRealValues(cluster, seed) : cluster;
  return compareRehearsalWithRun(renamed, (plan) => (seed % 3 === 2 ? drawTargets(plan, seed) : []));
}

/** @param chooseTargets Receives the plan for the whole cluster. */
export async function compareRehearsalWithRun(
  cluster: TestCluster,
  chooseTargets: (plan: Plan) => readonly string[],
): Promise<readonly string[]> {
  const predictable = { ...cluster, world: withoutSurprises(cluster.world) };
  const program = await openCluster(predictable);
  const whole = await callForJson<{ readonly plan: Plan }>(program, ['plan']);
  const targets = chooseTargets(whole.plan);
  const { plan } = targets.length === 0 ? whole : await callForJson<{ readonly plan: Plan }>(program, ['plan', ...targets]);
  const findings = await readTodaysFindings(program, targets);
  const rehearsal = await callForJson<RehearsalOutput>(program, ['rehearse', ...targets]);
  const violations = [
    ...rehearsal.broken.map((text) => `the rehearsal reports a safety violation: ${text}`),
    ...(rehearsal.differences ?? []).map((text) => `the rehearsal says that its copy differs: ${text}`),
    ...listDisagreements({ findings, plan }, rehearsal),
    ...(await compareWithRealRun(await openCluster(predictable), targets, rehearsal)),
  ];
  return violations.map((text) => (targets.length === 0 ? text : `with the targets ${targets.join(' ')}: ${text}`));
}

/** `check` also warns of the obstacles of a later reboot, which no run does. A dry run then gives the results of the same checks. */
async function readTodaysFindings(program: SimulatedProgram, targets: readonly string[]): Promise<FindingsAndPlan['findings']> {
  const checked = await callForJson<FindingsAndPlan & { readonly canReboot?: boolean }>(program, ['check', ...targets]);
  if (checked.canReboot !== false) return checked.findings;
  const { findings } = await callForJson<FindingsAndPlan>(program, ['run', ...targets, '--dry-run']);
  return findings.filter((finding) => checked.findings.some(({ check }) => check === finding.check));
}

async function callForJson<T>(program: SimulatedProgram, argv: readonly string[]): Promise<T> {
  const { out, err, exit } = await program.calls([...argv, '--json']);
  const output = readJson(argv[0] === 'rehearse' ? rehearsalOutput : planOutput, JSON.parse(out)) as T & { readonly findings?: unknown };
  if (output.findings === undefined) throw new Error(`proxroll ${argv.join(' ')} exited with ${exit}: ${out}${err}`);
  return output;
}

/** @param program Its clock has not advanced yet, so that the run can begin at the same time as the rehearsal did. */
async function compareWithRealRun(
  program: SimulatedProgram,
  targets: readonly string[],
  { end, acts, takenAtMs, beginsAtMs = takenAtMs }: RehearsalOutput,
): Promise<readonly string[]> {
  let realEnd = 'blocked';
  program.onRunEvent = (event) => {
    if (event.type === 'run.finished') realEnd = 'finished';
    if (event.type === 'run.paused') realEnd = `paused [${event.code}]`;
  };
  await program.clock.pass(beginsAtMs - program.clock.now());
  const exit = await program.runs(['run', '--service', ...targets]);
  if (exit === 0) realEnd = 'finished';
  const rehearsedEnd = end.kind === 'paused' ? `paused [${end.code}]` : end.kind.replace('nothing-to-do', 'finished');
  const nodes = program.world.nodes.map(({ name }) => name);
  // Where a window closes depends on speeds that a rehearsal can only assume.
  if ([realEnd, rehearsedEnd].includes('paused [window.closed]')) return [];
  return [
    ...listUnmatchedLines('end', [realEnd], [rehearsedEnd]),
    ...listUnmatchedLines('interruption', countInterruptions(program.world.log.entries, nodes), countInterruptions(acts, nodes)),
    ...listUnmatchedLines('backup', listBackups(program.world.log.entries), listBackups(acts)),
  ];
}

/** Reads the lines in which the simulated world says that a guest has stopped or a node has gone down. */
function countInterruptions(
  lines: readonly { readonly subject: string; readonly text: string }[],
  nodes: readonly string[],
): readonly string[] {
  const subjects = lines
    .filter(
      ({ subject, text }) =>
        (/^(vm|ct) \d+$/.test(subject) && text.startsWith('stopped (')) || (nodes.includes(subject) && text === 'went down'),
    )
    .map(({ subject }) => subject);
  return [...new Set(subjects)].map((subject) => `${subject}, ${subjects.filter((other) => other === subject).length} times`);
}

/** Reads the lines in which the simulated world says that a backup has begun, or has frozen its guest. */
function listBackups(lines: readonly { readonly subject: string; readonly text: string }[]): readonly string[] {
  return lines.flatMap(({ subject, text }) => (/^(backup to \S+ begins|is frozen for its backup)$/.test(text) ? `${subject} ${text}` : []));
}

function drawTargets({ nodePlans, machines = [] }: Plan, seed: number): readonly string[] {
  const stream = new SeededRandom(seed).stream('targets');
  const groups = [
    nodePlans.map(({ node }) => node),
    machines.flatMap(({ stage, machine, steps: [step] }) =>
      stage === 'machines' || stage === 'guests' ? `${step?.guest?.vmid ?? machine}` : [],
    ),
  ];
  return groups.flatMap((names) => (names.length === 0 ? [] : [stream.pick(names)]));
}

/**
 * These fields of a world say what will go wrong or take long during a run. No program can read them beforehand, so they are faults and
 * not facts.
 */
const surpriseFields: readonly string[] = [
  'failing',
  'hanging',
  'losesServices',
  'hangsOnceUpgraded',
  'updateCommand',
  'readOnlyFirmware',
  'shutdownMs',
  'answersAfterMs',
  'resyncMs',
  'backupMs',
  // Clients come and go between two commands, because the simulated clock runs on while `rehearse` loads the simulator.
  'work',
  'neverReturns',
  'ignoresOrders',
  'losesOrders',
  'losesAnswers',
];

/** A guest behind a physical router is just as invisible, so such a route keeps only that router. */
function withoutSurprises({ routes = [], ...world }: WorldSpec): WorldSpec {
  const visible = routes.map(({ through, ...route }) => (route.hidden === true ? route : { through, ...route }));
  const otherHosts = [...(world.otherHosts ?? []), ...listOutsideNameServers(world)];
  const text = JSON.stringify({ ...world, routes: visible, otherHosts }, (key, value: unknown) =>
    surpriseFields.includes(key) ? undefined : value,
  );
  return JSON.parse(text) as WorldSpec;
}

/** Whether these answer when a guest waits for them is not known beforehand either. */
function listOutsideNameServers({ nodes, guests = {} }: WorldSpec): readonly string[] {
  const owned = Object.values(guests).flatMap(({ inside, addresses = [] }) => [inside?.address, ...addresses]);
  const named = Object.values(nodes).flatMap(({ files }) => files?.['/etc/resolv.conf']?.match(/(?<=nameserver )\S+/g) ?? []);
  return [...new Set(named)].filter((address) => !owned.includes(address));
}
