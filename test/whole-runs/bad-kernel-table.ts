/**
 * Gives a new kernel each symptom that the simulator knows, in each kind of cluster. An operator then follows the advice of every pause
 * and result, and takes the rollback that it offers. Every node must end on a good kernel, and no guest may be lost.
 */
import { stringify } from 'yaml';
import { injectFault, type FaultContext } from '../../sim/faults/fault.ts';
import { operatorFaults } from '../../sim/faults/operator.ts';
import { listKernelSymptoms } from '../../sim/faults/regression.ts';
import { listNamedVmids, type PrintedProblem } from '../../sim/operator/advice.ts';
import { SimOperator } from '../../sim/operator/operator.ts';
import { selectPreviousKernelAtConsole } from '../../sim/operator/prose.ts';
import type { ShellHooks } from '../../sim/runtime/shell.ts';
import { runScenario, type ScenarioResult } from '../../sim/scenario/runner.ts';
import { parseScenario } from '../../sim/scenario/scenario.ts';
import { runProxrollAgent } from '../sim/scenario-agent.ts';

const badKernel = '6.17.4-2-pve';

export interface BadKernelCase {
  readonly symptom: string;
  readonly hasHa: boolean;
  readonly hasCeph: boolean;
  /** Where the symptom first appears: right after the boot of another node or of proxroll's own, or after another node's turn. */
  readonly firstHit: 'other-node' | 'own-node' | 'late';
}

/** The values for the keys that symptoms have. A symptom with a further key fails to parse until it is added here. */
const valuesByKey: Readonly<Record<string, unknown>> = {
  says: 'e1000e: Detected Hardware Unit Hang',
  storage: 'shared',
  unit: 'pveproxy',
  link: 'vmbr0',
  guests: [201, 202, 203],
};

/** A late symptom appears on pve2 once its guests are back and the next node is in its turn. */
const lateSymptomAfter = '2m';

export function listBadKernelCases(): readonly BadKernelCase[] {
  const both = [false, true];
  return listKernelSymptoms()
    .flatMap(({ regression: symptom, keys }) => {
      const firstHits = ['other-node', 'own-node', ...(keys.includes('after') ? ['late' as const] : [])] as const;
      return both.flatMap((hasHa) => both.flatMap((hasCeph) => firstHits.map((firstHit) => ({ symptom, hasHa, hasCeph, firstHit }))));
    })
    .filter(({ symptom, hasCeph }) => hasCeph || !symptom.includes('osd'));
}

export function formatBadKernelCase({ symptom, hasHa, hasCeph, firstHit }: BadKernelCase): string {
  return [symptom, hasHa ? 'ha' : 'no-ha', hasCeph ? 'ceph' : 'no-ceph', firstHit].join('/');
}

/** pve2 hosts a VM that migrates, two containers, and a VM that is shut down. Every node is offered the kernel, unless proxroll's own, which goes last, is to get it first. */
function buildScenarioText({ symptom, hasHa, hasCeph, firstHit }: BadKernelCase): string {
  const keys = listKernelSymptoms().find(({ regression }) => regression === symptom)?.keys ?? [];
  const values: typeof valuesByKey = { ...valuesByKey, after: firstHit === 'late' ? lateSymptomAfter : '5s' };
  const ha = hasHa ? { ha: { state: 'started' } } : {};
  const container = { kind: 'lxc', on: 'pve2', memory: '512MiB', 'on-boot': true };
  return stringify({
    intent: 'Following the advice must take the bad kernel off every node',
    world: 'three-nodes',
    approved: 'shown',
    ...(firstHit === 'own-node' ? { 'own-node': 'pve2', only: ['pve2'] } : {}),
    ...(hasCeph ? { nodes: { pve1: { osds: [0, 1] }, pve2: { osds: [2, 3] }, pve3: { osds: [4, 5] } } } : {}),
    ...(hasCeph ? { ceph: { managers: ['pve1', 'pve2', 'pve3'] } } : {}),
    guests: {
      101: { 'on-boot': true, ...ha },
      103: { 'on-boot': true },
      102: { memory: '2GiB', 'on-boot': true, ...ha },
      201: { ...container, name: 'dns', ...ha },
      202: { ...container, name: 'wiki' },
      203: { kind: 'qemu', name: 'tv', on: 'pve2', memory: '1GiB', 'on-boot': true, config: { agent: '1' }, inside: {} },
    },
    config: { guests: { policy: { 203: 'shutdown' } } },
    do: [{ when: 'start', regression: symptom, kernel: badKernel, ...Object.fromEntries(keys.map((key) => [key, values[key]])) }],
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

/** The advice to force a hanging guest off says that it stays stopped, and the result names it again. */
function startGuestsStoppedByHand(remaining: readonly string[], context: FaultContext): void {
  for (const vmid of listNamedVmids(remaining.filter((text) => text.includes('stopped by someone else')).join()))
    injectFault(context, operatorFaults.startsGuest(vmid));
}

export async function runBadKernelCase(row: BadKernelCase): Promise<Pick<ScenarioResult, 'problems' | 'log'>> {
  const scenario = parseScenario(buildScenarioText(row), formatBadKernelCase(row));
  const operator = new SimOperator(scenario.config, { takesRollbacks: true });
  /** The rollbacks that a run advises without a pause: of further nodes after a rollback, and for a guest that the last node has broken. */
  const followUps: PrintedProblem[] = [];
  const noteFollowUp = (headline: string, advice: string): void => {
    if (advice.includes('proxroll rollback')) followUps.push({ kind: 'pause', code: '', step: '', evidence: '', headline, advice });
  };
  let isOver = false;
  const { problems, log, world } = await runScenario(scenario, runProxrollAgent, {
    hooks: [answerRebootAlert],
    onRunEvent: (event, context) => {
      operator.rollbacks.onRunEvent(event, context.world);
      if (event.type === 'run.began') followUps.length = 0;
      isOver = event.type === 'run.finished' && followUps.length === 0;
      if (event.type === 'run.finished') startGuestsStoppedByHand(event.left.map(String), context);
      if (event.type === 'warned') noteFollowUp(event.headline, String(event.advice));
      if (event.type === 'node.done') for (const { title, advice } of event.unrecoveredGuests ?? []) noteFollowUp(title, String(advice));
    },
    resumePolicy: {
      afterMs: 600_000,
      times: 8,
      hasFollowUp: () => followUps.length > 0,
      repair: (context, ending, printed) =>
        isOver ? 'resume' : operator.respond(context, ending.kind === 'finished' ? followUps : printed),
      judge: (_world, last) => operator.rollbacks.listProblems(last),
    },
    limitMs: 6 * 3_600_000,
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
