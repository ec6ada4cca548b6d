/**
 * Gives a new kernel each symptom that the simulator knows, in each kind of cluster. An operator then follows the advice of every pause,
 * and takes the rollback that it offers. Every node must end on a good kernel, and no guest may be lost.
 */
import { stringify } from 'yaml';
import type { FaultContext } from '../sim/faults/fault.ts';
import { listKernelSymptoms } from '../sim/faults/regression.ts';
import { SimOperator } from '../sim/operator/operator.ts';
import { selectPreviousKernelAtConsole } from '../sim/operator/prose.ts';
import type { ShellHooks } from '../sim/runtime/shell.ts';
import { runScenario, type ScenarioResult } from '../sim/scenario/runner.ts';
import { parseScenario } from '../sim/scenario/scenario.ts';
import { runProxrollAgent } from './sim/scenario-agent.ts';

const badKernel = '6.17.4-2-pve';

export interface BadKernelCase {
  readonly symptom: string;
  readonly hasHa: boolean;
  readonly hasCeph: boolean;
  /** True if the node that runs proxroll is the first to boot the kernel. */
  readonly isOwnNode: boolean;
}

/** The values for the keys that symptoms have. A symptom with a further key fails to parse until it is added here. */
const valuesByKey: Readonly<Record<string, unknown>> = {
  says: 'e1000e: Detected Hardware Unit Hang',
  storage: 'shared',
  unit: 'pveproxy',
  link: 'vmbr0',
  guests: [201, 202],
  after: '5s',
};

export function listBadKernelCases(): readonly BadKernelCase[] {
  const both = [false, true];
  return listKernelSymptoms()
    .flatMap(({ regression: symptom }) =>
      both.flatMap((hasHa) => both.flatMap((hasCeph) => both.map((isOwnNode) => ({ symptom, hasHa, hasCeph, isOwnNode })))),
    )
    .filter(({ symptom, hasCeph }) => hasCeph || !symptom.includes('osd'));
}

export function formatBadKernelCase({ symptom, hasHa, hasCeph, isOwnNode }: BadKernelCase): string {
  return [symptom, hasHa ? 'ha' : 'no-ha', hasCeph ? 'ceph' : 'no-ceph', isOwnNode ? 'own-node' : 'other-node'].join('/');
}

/** pve2 hosts a VM and two containers. Every node is offered the kernel, unless proxroll's own, which goes last, is to get it first. */
function buildScenarioText({ symptom, hasHa, hasCeph, isOwnNode }: BadKernelCase): string {
  const keys = listKernelSymptoms().find(({ regression }) => regression === symptom)?.keys ?? [];
  const ha = hasHa ? { ha: { state: 'started' } } : {};
  const container = { kind: 'lxc', on: 'pve2', memory: '512MiB', 'on-boot': true, inside: {} };
  return stringify({
    intent: 'Following the advice must take the bad kernel off every node',
    world: 'three-nodes',
    approved: 'shown',
    ...(isOwnNode ? { 'own-node': 'pve2', only: ['pve2'] } : {}),
    ...(hasCeph ? { nodes: { pve1: { osds: [0, 1] }, pve2: { osds: [2, 3] }, pve3: { osds: [4, 5] } } } : {}),
    ...(hasCeph ? { ceph: { managers: ['pve1', 'pve2', 'pve3'] } } : {}),
    guests: {
      101: ha,
      102: { memory: '2GiB', ...ha },
      201: { ...container, name: 'dns', ...ha },
      202: { ...container, name: 'wiki' },
    },
    do: [{ when: 'start', regression: symptom, kernel: badKernel, ...Object.fromEntries(keys.map((key) => [key, valuesByKey[key]])) }],
    expect: { run: 'finished', guests: { each: { running: true } } },
  });
}

/** If proxroll's own node stays away, nothing can pause. The other nodes then send the operator to its console. */
function answerRebootAlert(context: FaultContext): ShellHooks {
  context.world.log.listen(({ event }) => {
    if (event.type !== 'guard.spoke') return;
    const node = context.world.node(event.awaited);
    context.world.timers.after(60_000, () =>
      node.alive && node.bootedAtMs < context.world.timers.now() - 60_000 ? undefined : selectPreviousKernelAtConsole(node, context),
    );
  });
  return {};
}

export async function runBadKernelCase(row: BadKernelCase): Promise<Pick<ScenarioResult, 'problems' | 'log'>> {
  const scenario = parseScenario(buildScenarioText(row), formatBadKernelCase(row));
  const operator = new SimOperator(scenario.config, { takesRollbacks: true });
  const { problems, log, world } = await runScenario(scenario, runProxrollAgent, {
    hooks: [answerRebootAlert],
    onRunEvent: (event, context) => operator.rollbacks.onRunEvent(event, context.world),
    resumePolicy: {
      afterMs: 600_000,
      times: 6,
      repair: (context, _ending, printed) => operator.respond(context, printed),
      judge: (_world, last) => operator.rollbacks.listProblems(last),
    },
    settleMs: 600_000,
  });
  const onBadKernel = world.nodes.filter(({ runningKernel, nextKernel }) => [runningKernel, nextKernel].includes(badKernel));
  return {
    log,
    problems: [
      ...problems,
      ...onBadKernel.map(({ name }) => `${name} runs the bad kernel or would boot it`),
      ...world.nodes.filter(({ alive, joined }) => !alive || !joined).map(({ name }) => `${name} is not in the cluster`),
      ...world.guests.all.filter(({ hangs }) => hangs).map(({ title }) => `${title} hangs`),
    ],
  };
}
