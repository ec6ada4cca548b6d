/** Runs the real engine on a simulated world and records a transcript, with the quorum and memory margins at each reboot. */
import { configSchema } from '../../src/config/schema.ts';
import type { RunEvent } from '../../src/model/run/event.ts';
import { isBlockingFinding, type Finding } from '../../src/model/run/finding.ts';
import type {
  RehearsalTranscriptLine,
  ClusterSpareCapacity,
  RehearsalResult,
  RehearsalOutcome,
  SimulatedNodePatchTiming,
} from '../../src/model/run/rehearsal.ts';
import { isEmptyPlan } from '../../src/model/plan/plan.ts';
import { formatFindingLogLines, isRedundantLogEvent, formatRunEvent } from '../../src/logging/run-log.ts';
import { startOrResumeRun } from '../../src/engine/start-and-resume/start-or-resume.ts';
import type { RunExecutionResult } from '../../src/engine/run-execution/execute-run.ts';
import type { RunEventListener } from '../../src/engine/context/run-context.ts';
import { discoverCluster } from '../../src/stages/pve/discovery/discover.ts';
import { runPreflightChecks } from '../../src/stages/pve/preflight-checks/preflight.ts';
import type { Runtime } from '../../src/engine/context/runtime.ts';
import type { RunState } from '../../src/engine/journal/run-state.ts';
import type { CallReplayCache } from '../runtime/replay-cache.ts';
import { buildSimulatedLogins } from '../services/unifi-controller.ts';
import { getUsedMemoryBytes } from '../hosts/memory.ts';
import { runScenario, type AgentMain, type ScenarioResult } from '../scenario/runner.ts';
import { getServiceTargets, prepareRunTrigger } from '../scenario/run-trigger.ts';
import type { AgentExit } from '../scenario/runner-types.ts';
import type { Scenario } from '../scenario/scenario.ts';
import type { World } from '../world/world.ts';
import { getRehearsalStages } from './selected-stages.ts';
import { findDrainedNode } from '../../src/engine/journal/drained-node.ts';
import { omitUndefined } from '../../src/model/omit-undefined.ts';
import { requestNextScheduleTurn } from '../../src/engine/schedules/take-turns.ts';
import { applyReservations } from '../../src/engine/start-and-resume/other-runs.ts';

export interface SimulatedRunOptions {
  readonly version: string;
  /** The start time of the simulation, in milliseconds since the epoch. */
  readonly startMs?: number;
  readonly seed?: number;
  /** Receives every journal event, together with the current world. */
  readonly onEvent?: (event: RunEvent, world: World) => void;
  /** The node whose turn would come next. After the run, the checks for that turn are evaluated too. */
  readonly nextNode?: string;
  /** A cache shared by runs that differ only in their faults. */
  readonly replayCache?: CallReplayCache;
}

/** A real run waits this long for a transient problem to clear. */
const transientTimeoutMs = 120_000;

export interface SimulatedRunResult {
  readonly rehearsed: RehearsalResult;
  /** Unmet expectations, broken invariants and faults that were never injected. */
  readonly problems: readonly string[];
  /** The nodes that lost power or were fenced. */
  readonly nodesThatLostPower: readonly string[];
}

/** A real run survives a bug that affects one machine. A simulated run rethrows it so that it is noticed. */
export function rethrowMachineBug(_machine: string, error: unknown): never {
  throw error;
}

/** Runs a scenario and returns its outcome and transcript. */
export async function simulateRun(scenario: Scenario, options: SimulatedRunOptions): Promise<SimulatedRunResult> {
  const acts: RehearsalTranscriptLine[] = [];
  const margins: ClusterSpareCapacity[] = [];
  let findings: readonly Finding[] = [];
  let blocking: readonly Finding[] = [];
  let state: RunState | undefined;
  let world: World | undefined;
  let cancelledAfterMs: number | undefined;
  let afterwards: RehearsalOutcome | undefined;

  const main: AgentMain = (ports, processContext) =>
    new Promise<AgentExit>((resolve, reject) => {
      const onEvent: RunEventListener = ({ event }, now) => {
        state = now;
        if (event.type === 'run.abandoned') cancelledAfterMs = ports.clock.now() - now.beganAtMs;
        const { level, text } = formatRunEvent(event, now);
        processContext.onEvent(event, text, state.run);
        const margin = world === undefined ? undefined : measureRebootMargin(event, now, world);
        if (margin !== undefined) margins.push(margin);
        if (margin !== undefined || !isRedundantLogEvent(event))
          acts.push({ atMs: elapsed(), subject: 'proxroll', text, level, ...(margin === undefined ? {} : { margin }) });
        if (world !== undefined) options.onEvent?.(event, world);
      };
      const config = configSchema.parse(processContext.config);
      const runtime = {
        ports,
        config,
        logins: buildSimulatedLogins(config),
        sessions: new Map(),
        version: options.version,
        stages: getRehearsalStages(scenario),
        onBug: rethrowMachineBug,
      };
      prepareRunTrigger(runtime, processContext, (text) => acts.push({ atMs: elapsed(), subject: 'proxroll', text, level: 'info' }))
        .then((trigger) => {
          return startOrResumeRun(applyReservations(runtime, scenario.reservations), {
            only: processContext.only,
            ...getServiceTargets(processContext, trigger),
            trigger,
            stop: processContext.stop,
            onEvent,
            onMissedStart: ({ schedule }) => processContext.onMissedStart?.(schedule),
            onFindings: (found) => {
              if (state === undefined) findings = found;
              // The simulated operator reads the blockers in the log.
              for (const { text } of formatFindingLogLines(found.filter(isBlockingFinding))) processContext.say(text);
            },
          });
        })
        .then(async (outcome) => {
          await requestNextScheduleTurn(runtime, processContext.stop);
          if (outcome.kind === 'needs-operator') outcome.heldUp?.forEach((schedule) => processContext.onMissedStart?.(schedule));
          if (outcome.kind === 'blocked') blocking = outcome.findings;
          if (outcome.kind === 'finished' && options.nextNode !== undefined) afterwards = await checkNextTurn(options.nextNode, runtime);
          return toAgentExit(outcome);
        })
        .then(resolve, reject);
    });

  const elapsed = (): number => (world === undefined ? 0 : world.timers.now() - startedMs);
  let startedMs = 0;
  const rehearsal = await runScenario(scenario, main, {
    ...(options.seed === undefined ? {} : { seed: options.seed }),
    ...(options.startMs === undefined ? {} : { startMs: options.startMs }),
    ...(options.replayCache === undefined ? {} : { replayCache: options.replayCache }),
    hooks: [
      (context) => {
        world = context.world;
        startedMs = world.timers.now();
        world.log.listen(({ isPrinted, subject, text, event }) => {
          if (isPrinted) acts.push({ atMs: elapsed(), subject, text, level: event.type === 'fault' ? 'err' : 'info' });
        });
        return {};
      },
    ],
  });
  return {
    rehearsed: {
      end: afterwards ?? toRehearsalEnd(rehearsal, scenario.ownNode, state, blocking),
      findings,
      acts,
      margins,
      turns: state === undefined ? [] : listTurns(state),
      broken: rehearsal.brokenInvariants,
      notInjected: rehearsal.unfiredTriggers,
      guestsDown: listGuestsDown(rehearsal.world),
      // The timer's days go on after a cancellation.
      tookMs: (rehearsal.ending.kind === 'abandoned' ? cancelledAfterMs : undefined) ?? rehearsal.tookMs,
    },
    problems: rehearsal.problems,
    nodesThatLostPower: listNodesThatLostPower(rehearsal.world),
  };
}

/** Scenarios report every start that leads to no run as `blocked`, unless another run holds the cluster lock. */
export function toAgentExit(outcome: RunExecutionResult): AgentExit {
  const schedule = omitUndefined({ schedule: outcome.schedule });
  if (outcome.kind === 'not-due') return { kind: 'blocked', isIdle: true };
  if (outcome.kind === 'held' || outcome.kind === 'wait-cancelled') return { kind: 'blocked', ...schedule };
  if (outcome.kind === 'blocked') {
    const blockers = outcome.findings.filter(isBlockingFinding);
    return {
      kind: 'blocked',
      ...schedule,
      blockers: blockers.map(({ headline }) => headline),
      advice: blockers.map(({ advice }) => advice).join('; '),
    };
  }
  const postponed = outcome.kind === 'abandoned' ? outcome.state.postponed : undefined;
  // As after a refusal, the way forward is a new run.
  if (postponed !== undefined) return { kind: 'blocked', ...schedule, blockers: [postponed.headline], advice: String(postponed.advice) };
  if (outcome.kind !== 'paused' && outcome.kind !== 'needs-operator') return { kind: outcome.kind };
  const { code = '', headline = '', advice = '', acceptable = [] } = outcome.state.paused ?? {};
  const drained = findDrainedNode(outcome.state);
  return {
    kind: 'paused',
    code,
    headline,
    advice: String(advice),
    ...(outcome.kind === 'needs-operator' ? { needsOperator: true } : {}),
    ...(drained === undefined ? {} : { drainedNode: drained.node, differences: acceptable.map(({ id }) => id) }),
  };
}

function toRehearsalEnd(
  { ending }: ScenarioResult,
  ownNode: string,
  state: RunState | undefined,
  findings: readonly Finding[],
): RehearsalOutcome {
  switch (ending.kind) {
    case 'finished':
      // A stopped container leaves the plan once it has been started and has no updates, which the copy cannot know.
      return state?.plan !== undefined && isEmptyPlan(state.plan) && state.waves.every(({ wave }) => wave !== 'start-stopped')
        ? { kind: 'nothing-to-do' }
        : { kind: 'finished' };
    case 'paused': {
      if (state?.paused === undefined) return { kind: 'failed', why: 'it paused without a reason' };
      const { atMs: _atMs, ...paused } = state.paused;
      return { kind: 'paused', ...paused };
    }
    case 'blocked':
      return { kind: 'blocked', findings };
    case 'away':
      return { kind: 'away', node: ownNode };
    case 'abandoned':
    case 'busy':
      return { kind: ending.kind };
    case 'leaving':
      return { kind: 'stuck', why: `${ownNode} never went down for its reboot` };
    case 'stuck':
    case 'failed':
      return { kind: ending.kind, why: ending.why };
    default:
      return ending satisfies never;
  }
}

/** Runs the checks for the next turn. As in a real run, blocking findings are checked once more after a delay. */
async function checkNextTurn(node: string, runtime: Runtime): Promise<RehearsalOutcome> {
  // By now the lock is released and all temporary changes are reverted.
  const runChecks = async (): Promise<readonly Finding[]> =>
    runPreflightChecks(await discoverCluster(runtime), runtime.config, { when: 'start', only: [node] }).filter(isBlockingFinding);
  let blocking = await runChecks();
  if (blocking.length > 0) {
    await runtime.ports.clock.sleep(transientTimeoutMs);
    blocking = await runChecks();
  }
  if (blocking.length === 0) return { kind: 'goes-on' };
  const joined = (field: 'headline' | 'evidence' | 'advice'): string => [...new Set(blocking.map((finding) => finding[field]))].join('; ');
  return {
    kind: 'paused',
    code: 'check.blocked',
    headline: joined('headline'),
    evidence: joined('evidence'),
    advice: `${joined('advice')}; then: proxroll resume`,
  };
}

/** Returns the votes and free memory that remain when a node starts its reboot. */
function measureRebootMargin(event: RunEvent, state: RunState, world: World): ClusterSpareCapacity | undefined {
  if (event.type !== 'step.started') return undefined;
  const step = state.steps.get(event.step)?.step;
  if (step?.kind !== 'reboot') return undefined;
  const leaving = world.node(step.machine);
  const { total, needed } = world.corosync.partition;
  const tightest = world.nodes
    .filter((node) => node !== leaving && node.alive && node.joined)
    .map((node) => ({ node: node.name, freeBytes: node.memoryBytes - getUsedMemoryBytes(world, node) }))
    .sort((a, b) => a.freeBytes - b.freeBytes)[0];
  return {
    node: step.machine,
    atMs: world.timers.now() - state.beganAtMs,
    ...(world.clustered ? { votes: { left: total - (leaving.joined ? leaving.votes : 0), needed } } : {}),
    ...(tightest === undefined ? {} : { memory: tightest }),
  };
}

function listTurns(state: RunState): readonly SimulatedNodePatchTiming[] {
  const nodes = state.nodesDone.filter(({ machine }) => state.plan?.nodePlans.some((nodePlan) => nodePlan.node === machine) === true);
  return nodes.flatMap(({ machine, atMs }) => {
    const began = [...state.steps.values()].flatMap((step) =>
      step.step.machine === machine && step.status !== 'waiting' && !sharedStepKinds.includes(step.step.kind) ? [step.startedAtMs] : [],
    );
    const beganAtMs = Math.min(...began);
    return began.length === 0 ? [] : [{ machine, beganMs: beganAtMs - state.beganAtMs, tookMs: atMs - beganAtMs }];
  });
}

/** These steps run on all nodes in parallel and belong to no node's turn. */
const sharedStepKinds: readonly string[] = ['refresh', 'balancer-off', 'fetch', 'balancer-on'];

function listGuestsDown(world: World): readonly string[] {
  return [
    ...new Set(
      world.log.entries.flatMap(({ event }) => (event.type === 'guest.stopped' && event.cause === 'power-loss' ? [event.title] : [])),
    ),
  ];
}

/** Returns the nodes that went down abruptly, together with everything that ran on them. */
function listNodesThatLostPower(world: World): readonly string[] {
  return [
    ...new Set(
      world.log.entries.flatMap(({ event }) =>
        event.type === 'node.down' && (event.how === 'power' || event.how === 'fenced') ? [event.node] : [],
      ),
    ),
  ];
}
