/**
 * The first advice of a pause works: a lasting fault pauses the run, the simulated operator does what the log says, and that pause does
 * not come back. The operator removes a cause only if the pause shows it and the advice asks for its repair.
 */
import { parse } from 'yaml';
import { injectFault } from '../../sim/faults/fault.ts';
import type { PrintedProblem } from '../../sim/operator/advice.ts';
import { SimOperator, type AdviceAttempt } from '../../sim/operator/operator.ts';
import { describeAttempt } from '../../sim/operator/verdict.ts';
import { SeededRandom } from '../../sim/runtime/random.ts';
import { runScenario } from '../../sim/scenario/runner.ts';
import type { Scenario } from '../../sim/scenario/scenario.ts';
import { createWindowWait } from '../../sim/scenario/window-wait.ts';
import type { World } from '../../sim/world/world.ts';
import { runProxrollAgent } from '../sim/scenario-agent.ts';
import type { TestCluster } from './clusters.ts';
import { hookFiles, lastingFaults, type LastingFault, type LastingFaultName } from './lasting-faults.ts';

const faultsPerCheck = 3;

export async function checkPauseAdviceWorks(cluster: TestCluster, seed: number): Promise<readonly string[]> {
  const names = new SeededRandom(seed).stream('lasting faults').shuffled(Object.keys(lastingFaults) as LastingFaultName[]);
  const violations: string[] = [];
  for (const name of names.slice(0, faultsPerCheck))
    violations.push(...(await followAdviceAfterFault(cluster, name, seed)).violations.map((text) => `${name}: ${text}`));
  return violations;
}

export interface AdviceResult {
  /** The codes of the pauses after the fault. The list is empty if the fault did not suit the cluster or did not stop the run. */
  readonly pauseCodes: readonly string[];
  readonly violations: readonly string[];
  readonly log: readonly string[];
}

export async function followAdviceAfterFault(cluster: TestCluster, name: LastingFaultName, seed: number): Promise<AdviceResult> {
  const fault: LastingFault = lastingFaults[name];
  const stream = new SeededRandom(seed).stream(name);
  const scenario = buildScenario(cluster, fault, stream.shuffled(Object.keys(cluster.world.nodes)).slice(0, 2), seed);
  const operator = new SimOperator(scenario.config, { takesFirstAdvice: true });
  let injectedAtMs = Number.POSITIVE_INFINITY;
  const { adviceProblems, brokenInvariants, ending, history, log } = await runScenario(scenario, runProxrollAgent, {
    limitMs: 3 * 86_400_000,
    onRunEvent: (event, context) => {
      const [stage, nodeName = '', kind = ''] = event.type === 'step.started' ? event.step.split('/') : [];
      const { world } = context;
      const node = world.findNode(nodeName);
      if (Number.isFinite(injectedAtMs) || stage !== 'pve' || node === undefined || !fault.steps.includes(kind)) return;
      for (const drawn of fault.draw({ world, node, stream })) {
        injectedAtMs = world.timers.now();
        injectFault(context, drawn);
      }
    },
    resumePolicy: {
      afterMs: 300_000,
      times: 6,
      repair: (context, _ending, problems) => operator.respond(context, problems),
      getWindowWaitMs: createWindowWait(scenario.config),
      judge: (_world, unanswered) =>
        listViolations(
          operator.attempts.filter(({ atMs }) => atMs > injectedAtMs),
          unanswered,
        ),
    },
  });
  const pauseCodes = history.journal.flatMap(({ event, atMs }) =>
    event.type === 'run.paused' && atMs >= injectedAtMs ? [event.code] : [],
  );
  const deadEnd = pauseCodes.length > 0 && 'why' in ending ? [`the run ends as ${ending.kind}: ${ending.why}`] : [];
  return {
    pauseCodes,
    violations: [...adviceProblems, ...deadEnd, ...listRejectedInstalls(history.world, operator.attempts), ...brokenInvariants],
    log,
  };
}

/**
 * The invariants judge only proxroll's own commands, and not those that it has told the operator to run. An installation counts if its
 * version was already rejected when the operator last followed advice.
 */
function listRejectedInstalls({ log: { entries } }: World, attempts: readonly AdviceAttempt[]): readonly string[] {
  const lists = entries.flatMap(({ event, atMs }) => (event.type === 'rejections' ? [{ ...event, atMs }] : []));
  return entries.flatMap(({ event, atMs }) => {
    if (event.type !== 'package.changed') return [];
    const advisedAtMs = Math.max(...attempts.map((attempt) => attempt.atMs).filter((attemptMs) => attemptMs <= atMs));
    const rejections = lists.filter((list) => list.atMs <= advisedAtMs).at(-1)?.rejections ?? [];
    return rejections.some(
      ({ package: name, version, machine = event.node }) => machine === event.node && name === event.name && version === event.to,
    )
      ? [`${event.node} has got the rejected version ${event.to ?? ''} of ${event.name}`]
      : [];
  });
}

/** Two nodes are enough for every pause, also for those that protect the next node. The run starts at once. */
function buildScenario(
  { name, world, ownNode, config, schedule }: TestCluster,
  fault: LastingFault,
  nodes: string[],
  seed: number,
): Scenario {
  const { windows: _windows, ...settings } = (parse(config) ?? {}) as Readonly<Record<string, unknown>>;
  const own = world.nodes[ownNode];
  const targets = nodes.map((node) => `node:${node}`);
  const schedules =
    schedule === undefined ? {} : { schedules: { other: { schedule: ['sat 12:00'] }, [schedule]: { schedule: ['daily 04:00'], targets } } };
  return {
    file: name,
    intent: 'The advice of each pause must work',
    world: { ...world, nodes: { ...world.nodes, [ownNode]: { ...own, files: { ...own?.files, ...hookFiles } } } },
    ownNode,
    config: { ...settings, ...schedules, ...fault.config },
    seed,
    only: [],
    ...(schedule === undefined ? { targets } : { schedule }),
    do: [],
    expect: { run: 'finished' },
  };
}

/** A step that stops a guest or a node and leaves the pause in place is reported like any other advice that does not help. */
function listViolations(attempts: readonly AdviceAttempt[], unanswered: readonly PrintedProblem[]): readonly string[] {
  const violations = attempts.flatMap((attempt, index) => {
    const { problem, failures } = attempt;
    const next = attempts[index + 1]?.problem ?? unanswered[0];
    if (problem.kind !== 'pause') return [];
    // While proxroll's own node reboots, the operator repeats the last advice, which needs a quorum and has already been followed.
    const isRepeated = attempts.slice(0, index).some((earlier) => earlier.problem === problem && earlier.failures.length === 0);
    if (failures.length > 0 && !isRepeated) return [`the advice cannot be followed: ${describeAttempt(attempt)}`];
    // The same object means that proxroll has not run again, because its node is still down.
    if (next === undefined || (next === problem && index < attempts.length - 1)) return [];
    if (next.kind === 'pause' && next.step === problem.step && next.headline === problem.headline)
      return [`the advice does not help: ${describeAttempt(attempt)}`];
    return next.kind === 'pause' && next === unanswered[0] ? [`the run still pauses in the end: ${next.headline}`] : [];
  });
  return violations.slice(0, 1);
}
