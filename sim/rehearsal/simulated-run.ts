/** A run of the product itself on a simulated world, told as a transcript with the margins at each moment a node goes away. */
import { configSchema } from '../../src/config/schema.ts';
import type { RunEvent } from '../../src/model/run/event.ts';
import { isBlockingFinding, type Finding } from '../../src/model/run/finding.ts';
import type { TranscriptLine, SafetyMargin, RehearsalResult, RehearsalEnd, NodeTurnTiming } from '../../src/model/run/rehearsal.ts';
import { isEmptyPlan } from '../../src/model/plan/plan.ts';
import { isRedundantLogEvent, formatRunEvent } from '../../src/logging/run-log.ts';
import { startOrResumeRun } from '../../src/engine/lifecycle/start-or-resume.ts';
import type { RunOutcome } from '../../src/engine/lifecycle/execute-run.ts';
import type { RunEventListener } from '../../src/engine/run-context.ts';
import { discoverCluster } from '../../src/stages/pve/discovery/discover.ts';
import { runPreflightChecks } from '../../src/stages/pve/checks/preflight.ts';
import type { Runtime } from '../../src/engine/runtime.ts';
import type { RunState } from '../../src/engine/journal/run-state.ts';
import type { CallReplayCache } from '../runtime/replay-cache.ts';
import { buildSimulatedLogins } from '../services/unifi-controller.ts';
import { getUsedMemoryBytes } from '../hosts/memory.ts';
import { runScenario, type AgentMain, type ScenarioResult } from '../scenario/runner.ts';
import { prepareRunTrigger } from '../scenario/run-trigger.ts';
import type { AgentExit } from '../scenario/runner-types.ts';
import type { Scenario } from '../scenario/scenario.ts';
import type { World } from '../world/world.ts';
import { allStages } from '../../src/stages/index.ts';

export interface SimulatedRunOptions {
  readonly version: string;
  /** When the world begins, in milliseconds since the epoch. */
  readonly startMs?: number;
  readonly seed?: number;
  /** Told of every event, with the world as it is. */
  readonly onEvent?: (event: RunEvent, world: World) => void;
  /** A node whose turn would be next: when the run is over, it is looked whether that turn could begin. */
  readonly thenLook?: string;
  /** Of runs that are the same but for the scenario's deeds. */
  readonly beginning?: CallReplayCache;
}

/** As long as a run waits for what may pass by itself. */
const transientTimeoutMs = 120_000;

/** A run of this size is over within hours, or it hangs. */
const timeLimitMs = 24 * 3_600_000;

export interface SimulatedRunResult {
  readonly rehearsed: RehearsalResult;
  /** What is not as the scenario expects, with all that was broken or did not strike. */
  readonly problems: readonly string[];
  /** Nodes that lost power, or were fenced. */
  readonly powerless: readonly string[];
}

/** In a simulation a bug that shows with one machine ends the run, so that it is seen. */
export function rethrowMachineBug(_machine: string, error: unknown): never {
  throw error;
}

/** @returns how it ended and all that was told */
export async function simulateRun(scenario: Scenario, options: SimulatedRunOptions): Promise<SimulatedRunResult> {
  const acts: TranscriptLine[] = [];
  const margins: SafetyMargin[] = [];
  let findings: readonly Finding[] = [];
  let blocking: readonly Finding[] = [];
  let state: RunState | undefined;
  let world: World | undefined;
  let afterwards: RehearsalEnd | undefined;

  const main: AgentMain = (ports, life) =>
    new Promise<AgentExit>((resolve, reject) => {
      const onEvent: RunEventListener = ({ event }, now) => {
        state = now;
        const { level, text } = formatRunEvent(event, now);
        life.onEvent(event, text);
        const margin = world === undefined ? undefined : measureRebootMargin(event, now, world);
        if (margin !== undefined) margins.push(margin);
        if (!isRedundantLogEvent(event))
          acts.push({ atMs: elapsed(), subject: 'proxroll', text, level, ...(margin === undefined ? {} : { margin }) });
        if (world !== undefined) options.onEvent?.(event, world);
      };
      const config = configSchema.parse(life.config);
      const site = {
        ports,
        config,
        logins: buildSimulatedLogins(config),
        version: options.version,
        stages: allStages,
        onBug: rethrowMachineBug,
      };
      prepareRunTrigger(site, life, (text) => acts.push({ atMs: elapsed(), subject: 'proxroll', text, level: 'info' }))
        .then((trigger) => {
          return startOrResumeRun(site, {
            only: life.only,
            trigger,
            stop: life.stop,
            onEvent,
            onFindings: (found) => {
              if (state === undefined) findings = found;
            },
          });
        })
        .then(async (outcome) => {
          if (outcome.kind === 'blocked') blocking = outcome.findings;
          if (outcome.kind === 'finished' && options.thenLook !== undefined) afterwards = await checkNextTurn(options.thenLook, site);
          return toAgentExit(outcome);
        })
        .then(resolve, reject);
    });

  const elapsed = (): number => (world === undefined ? 0 : world.timers.now() - startedMs);
  let startedMs = 0;
  const rehearsal = await runScenario(scenario, main, {
    limitMs: timeLimitMs,
    ...(options.seed === undefined ? {} : { seed: options.seed }),
    ...(options.startMs === undefined ? {} : { startMs: options.startMs }),
    ...(options.beginning === undefined ? {} : { beginning: options.beginning }),
    hooks: [
      (scene) => {
        world = scene.world;
        startedMs = world.timers.now();
        world.log.listen(({ told, subject, text, event }) => {
          if (told) acts.push({ atMs: elapsed(), subject, text, level: event.type === 'fault' ? 'err' : 'info' });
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
      broken: rehearsal.problems.filter((text) => text.startsWith('invariant')),
      unstruck: rehearsal.problems.filter((text) => text.includes('never happened')),
      guestsDown: listGuestsDown(rehearsal.world),
      tookMs: rehearsal.tookMs,
    },
    problems: rehearsal.problems,
    powerless: listNodesThatLostPower(rehearsal.world),
  };
}

/** A scenario expects `blocked` of every start that leads to no run, unless another run holds the cluster. */
export function toAgentExit(outcome: RunOutcome): AgentExit {
  if (outcome.kind === 'held' || outcome.kind === 'wait-cancelled') return { kind: 'blocked' };
  if (outcome.kind !== 'paused' && outcome.kind !== 'needs-operator') return { kind: outcome.kind };
  const { code = '', what = '' } = outcome.state.paused ?? {};
  return { kind: 'paused', code, what };
}

function toRehearsalEnd(
  { ending }: ScenarioResult,
  ownNode: string,
  state: RunState | undefined,
  findings: readonly Finding[],
): RehearsalEnd {
  switch (ending.kind) {
    case 'finished':
      return state?.plan !== undefined && isEmptyPlan(state.plan) ? { kind: 'nothing-to-do' } : { kind: 'finished' };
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

/** As a run does between two turns: what is in the way is looked at once more when it had time to pass. */
async function checkNextTurn(node: string, site: Runtime): Promise<RehearsalEnd> {
  // The lock is given back by now, and so is all that was on loan.
  const look = async (): Promise<readonly Finding[]> =>
    runPreflightChecks(await discoverCluster(site), site.config, { when: 'start', only: [node] }).filter(isBlockingFinding);
  let blocking = await look();
  if (blocking.length > 0) {
    await site.ports.clock.sleep(transientTimeoutMs);
    blocking = await look();
  }
  if (blocking.length === 0) return { kind: 'goes-on' };
  const joined = (word: 'what' | 'seen' | 'next'): string => [...new Set(blocking.map((finding) => finding[word]))].join('; ');
  return {
    kind: 'paused',
    code: 'check.blocked',
    what: joined('what'),
    seen: joined('seen'),
    next: `${joined('next')}; then: proxroll resume`,
  };
}

/** A node that is about to reboot: what stays, in this moment. */
function measureRebootMargin(event: RunEvent, state: RunState, world: World): SafetyMargin | undefined {
  if (event.type !== 'step.started') return undefined;
  const step = state.steps.get(event.step)?.step;
  if (step?.kind !== 'reboot') return undefined;
  const leaving = world.node(step.node);
  const { total, needed } = world.corosync.partition;
  const least = world.nodes
    .filter((node) => node !== leaving && node.alive && node.joined)
    .map((node) => ({ node: node.name, freeBytes: node.memoryBytes - getUsedMemoryBytes(world, node) }))
    .sort((a, b) => a.freeBytes - b.freeBytes)[0];
  return {
    node: step.node,
    atMs: world.timers.now() - state.beganAtMs,
    ...(world.clustered ? { votes: { left: total - (leaving.joined ? leaving.votes : 0), needed } } : {}),
    ...(least === undefined ? {} : { memory: least }),
  };
}

function listTurns(state: RunState): readonly NodeTurnTiming[] {
  return state.nodesDone.flatMap(({ node, atMs }) => {
    const began = [...state.steps.values()].flatMap((step) =>
      step.step.node === node && step.status !== 'waiting' && !sharedStepKinds.includes(step.step.kind) ? [step.startedAtMs] : [],
    );
    const beganAtMs = Math.min(...began);
    return began.length === 0 ? [] : [{ node, beganMs: beganAtMs - state.beganAtMs, tookMs: atMs - beganAtMs }];
  });
}

/** Steps that all nodes take side by side, outside of their turns. */
const sharedStepKinds: readonly string[] = ['refresh', 'balancer-off', 'fetch', 'balancer-on'];

function listGuestsDown(world: World): readonly string[] {
  return [
    ...new Set(
      world.log.entries.flatMap(({ event }) => (event.type === 'guest.stopped' && /lost power/.test(event.why) ? [event.title] : [])),
    ),
  ];
}

/** Suddenly, with all that ran on them. */
function listNodesThatLostPower(world: World): readonly string[] {
  return [
    ...new Set(
      world.log.entries.flatMap(({ event }) =>
        event.type === 'node.down' && (event.how === 'power' || event.how === 'fenced') ? [event.node] : [],
      ),
    ),
  ];
}
