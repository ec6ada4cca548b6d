/** Runs one trial with proxroll's real engine, and judges it by the real pool. */
import type { FaultContext } from '../../../sim/faults/fault.ts';
import { parseActionTrigger } from '../../../sim/scenario/action-trigger.ts';
import { runScenario } from '../../../sim/scenario/runner.ts';
import { parseScenario, type Scenario, type ScenarioAction } from '../../../sim/scenario/scenario.ts';
import { SimulatedProgram } from '../../../test/cli/simulated-program.ts';
import { runProxrollAgent } from '../../../test/sim/scenario-agent.ts';
import { findMissingText, type Verdict } from '../../verification/verdict.ts';
import type { VmHost } from '../../vm/host.ts';
import { AttachedPool } from './attached-pool.ts';
import { listCommandsOfRefusal, Operator } from './operator.ts';
import { withRealPool, type VolumeContent } from './real-pool.ts';
import type { PoolUsage } from './setup.ts';
import type { Trial } from './trials.ts';
import { buildWorldSpec, getVmid } from './world.ts';

export interface TrialResult {
  readonly log: readonly string[];
  readonly verdicts: readonly Verdict[];
}

export function runTrial(host: VmHost, trial: Trial): Promise<TrialResult> {
  return withRealPool(host, trial.setup, async (real) => {
    let attached: { readonly pool: AttachedPool; readonly context: FaultContext } | undefined;
    const attach = (context: FaultContext) => {
      attached ??= { pool: Object.assign(new AttachedPool(context.world, real), { bystander: trial.bystander }), context };
      return attached;
    };
    try {
      const scenario = buildScenario(trial, await real.readUsage(), (context) => attach(context).pool);
      const result = await runScenario(scenario, runProxrollAgent, { hooks: [(context) => (attach(context), {})] });
      if (attached === undefined) throw new Error('the run has not begun');
      const { pool, context } = attached;
      const log = [...result.log];
      const verdicts = [
        ...(await judgeGuests('after the run', pool, trial.content)),
        judgeList('no write of an upgrade or of a bystander fails or fills the pool', [...pool.failedWrites]),
        judgeList('the run ends, and breaks no invariant', result.problems),
      ];
      const { says, beforeAdvice } = trial;
      if (says !== undefined) verdicts.push({ obligation: `the run says ${says}`, held: says.test(log.join('\n')), seen: 'it does not' });
      if (beforeAdvice !== undefined) {
        await pool.clock.drive(beforeAdvice(pool, context));
        const site = { clock: pool.clock, world: pool.world, disk: context.agent.disk };
        const program = await SimulatedProgram.takeOver(site, scenario.ownNode, JSON.stringify(scenario.config));
        verdicts.push(...(await followAdvice(new Operator(program, log), pool, trial)));
        verdicts.push(...(await judgeGuests('after the printed commands', pool, 'original')));
      }
      return { log, verdicts: [...verdicts, judgeList('the simulator accepts each change that the real pool does', pool.disagreements)] };
    } finally {
      attached?.pool.detach();
    }
  });
}

/** The real pool is small, and so is the reserve. */
const reserveMib = 256;

function buildScenario(trial: Trial, usage: PoolUsage, getPool: (context: FaultContext) => AttachedPool): Scenario {
  const actions = Object.entries(trial.faults ?? {}).map(([text, disturb]): ScenarioAction => {
    const when = parseActionTrigger(text);
    if (when === undefined) throw new Error(`unknown trigger: ${text}`);
    return {
      when,
      nth: 1,
      fault: { title: `the real pool is disturbed (${text})`, inject: (context) => void disturb(getPool(context), context) },
    };
  });
  const patch = Object.fromEntries(
    Object.keys(trial.guests).map((vmid) => [vmid, { name: `app${vmid}`, ...(trial.settings ?? { snapshot: true }) }]),
  );
  const guests = Object.fromEntries(Object.entries(trial.guests).map(([vmid, guest]) => [vmid, { name: `app${vmid}`, ...guest }]));
  return {
    ...parseScenario('intent: A run must keep its disks\nworld: lone-node\nexpect: { run: finished }', 'storage proof'),
    world: buildWorldSpec(trial.setup, usage, guests),
    config: { guests: { patch }, limits: { pool_free_mib: reserveMib } },
    do: actions,
  };
}

async function followAdvice(operator: Operator, pool: AttachedPool, { refusal, content }: Trial): Promise<readonly Verdict[]> {
  const verdicts: Verdict[] = [];
  let commands = operator.findRollbackAdvice();
  if (refusal !== undefined) {
    const text = await operator.readRefusal(commands);
    verdicts.push(judgeList('the rollback is refused, and names what is in its way', findMissingText(text, refusal)));
    verdicts.push(...(await judgeGuests('after the refusal', pool, content)));
    commands = listCommandsOfRefusal(text);
  }
  return [...verdicts, judgeList('the printed commands work', await operator.type(commands))];
}

function judgeList(obligation: string, problems: readonly string[]): Verdict {
  return { obligation, held: problems.length === 0, seen: problems.join('; ') };
}

async function judgeGuests(when: string, { real, world }: AttachedPool, expected: VolumeContent): Promise<readonly Verdict[]> {
  const problems: string[] = [];
  for (const volume of real.setup.volumes) {
    const { title, status, lock, vmid } = world.guest(getVmid(volume));
    const content = await real.readContent(volume.name);
    if (vmid === 120 ? content !== expected : content === 'missing') problems.push(`${volume.name} is ${content}`);
    if (content !== 'missing' && (status !== 'running' || lock !== undefined))
      problems.push(`${title} is ${status}, with lock ${lock ?? 'none'}`);
  }
  return [judgeList(`${when}, the disk is ${expected}, and each guest with a disk runs`, problems)];
}
