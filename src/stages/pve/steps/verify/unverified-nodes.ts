/** Judges a node whose upgrade an earlier run has left unverified by the baseline from before that upgrade. */
import type { RunContext } from '../../../../engine/context/run-context.ts';
import type { RunState } from '../../../../engine/journal/run-state.ts';
import { readRecordBeforeRun } from '../../../../engine/records/record-store.ts';
import { readRun } from '../../../../engine/stored-runs/stored-runs.ts';
import { readTurn } from '../../../../engine/turns/turn-state.ts';
import { isLasting } from '../../../../gates/kernels/kernel-record.ts';
import { carryBaseline } from '../../../../gates/node-health/carried-baseline.ts';
import { getRunningKernel, judgeNodeByRecord } from '../../../../gates/node-health/watched-nodes.ts';
import { getNodeOrThrow, type ClusterState } from '../../../../model/cluster/cluster-state.ts';
import type { NodeHealthVerdict } from '../../../../model/cluster/node-health.ts';
import { buildNodeStepId, type NodeHealthBaseline } from '../../../../model/plan/step.ts';
import { listUnpassedTurns, type MachineRecord } from '../../../../model/records/machine-record.ts';
import type { Finding } from '../../../../model/run/finding.ts';
import { isIntervention } from '../../../../model/run/purpose.ts';
import { getPurpose } from '../../../../model/run/run-spec.ts';
import { cmd, rich } from '../../../../model/text/rich-text.ts';

interface UnverifiedDamage {
  readonly run: string;
  readonly baseline: NodeHealthBaseline;
  readonly verdict: NodeHealthVerdict;
}

/** Adds what the node has lost since an unverified upgrade to the baseline of its new turn. */
export async function carryUnverifiedDamage(
  node: string,
  now: NodeHealthBaseline,
  cluster: ClusterState,
  context: RunContext,
): Promise<NodeHealthBaseline> {
  return (await readDamage(node, cluster, context)).reduce(
    (carried, { baseline, verdict }) => carryBaseline(carried, baseline, verdict),
    now,
  );
}

/** Lists what holds back `next`. The damaged node may have a later turn in this run, or none. */
export async function listUnverifiedNodeFindings(next: string, cluster: ClusterState, context: RunContext): Promise<readonly Finding[]> {
  const findings = new Map<string, Finding>();
  for (const { name } of cluster.nodes) {
    if (name === next || hasRejoined(name, context.state())) continue;
    for (const { run, verdict } of await readDamage(name, cluster, context))
      for (const { headline } of verdict.problems)
        findings.set(`${name}/${headline}`, {
          check: 'node-health',
          severity: 'blocker',
          subject: name,
          headline: `${name} got worse after its update: ${headline}`,
          evidence: `run ${run} ended before ${name} was verified`,
          advice: rich`repair ${name}, or keep it as it is with ${cmd`proxroll updates ${name} --accept`}; then: ${cmd`proxroll resume`}`,
        });
  }
  return [...findings.values()];
}

/** A rollback or a manual drain may be the repair, and an offline node is left to the check `online`. */
async function readDamage(name: string, cluster: ClusterState, context: RunContext): Promise<readonly UnverifiedDamage[]> {
  const { config, ports } = context.runtime;
  const node = getNodeOrThrow(cluster, name);
  const kernel = getRunningKernel(node);
  if (kernel === undefined || !node.online || isIntervention(getPurpose(config))) return [];
  const record = await readRecordBeforeRun(name, context);
  const turns = listUnpassedTurns(record).filter(({ run }) => run !== context.state().run);
  if (record === undefined || turns.length === 0 || (await wasVerifiedSince(record, context))) return [];
  const damage: UnverifiedDamage[] = [];
  for (const { run } of turns) {
    const stored = await readRun(ports.store, run);
    const state = stored.readable ? stored.state : stored.before;
    const baseline = state && findUnverifiedBaseline(name, state);
    if (baseline === undefined) continue;
    const verdict = judgeNodeByRecord(node, { kernel, baseline }, cluster, config);
    const problems = [...verdict.problems, ...verdict.warnings.filter(({ area }) => area === 'unit')].filter(
      (problem) => problem.isUnknown !== true && !isLasting(problem),
    );
    if (problems.length > 0) damage.push({ run, baseline, verdict: { ...verdict, problems } });
  }
  return damage;
}

/** A later turn passes only if the damage is repaired or accepted. One with `work-left` may have ended before its checks. */
async function wasVerifiedSince({ title, lastTurn }: MachineRecord, context: RunContext): Promise<boolean> {
  if (lastTurn?.result !== 'verified' && lastTurn?.result !== 'work-left') return false;
  const stored = await readRun(context.runtime.ports.store, lastTurn.run);
  return !stored.readable || hasRejoined(title, stored.state);
}

/** Once the run has booted a new kernel, that kernel's record has the baseline, and the check `failed-kernel` decides. */
function findUnverifiedBaseline(node: string, state: RunState): NodeHealthBaseline | undefined {
  const { upgrade, baseline } = readTurn(state, node);
  const reboot = state.steps.get(buildNodeStepId(node, 'reboot'));
  const hasNewKernel = reboot?.status === 'done' && reboot.kernel !== baseline?.kernel;
  return upgrade === 'untouched' || hasNewKernel || hasRejoined(node, state) ? undefined : baseline;
}

function hasRejoined(node: string, { steps }: RunState): boolean {
  return steps.get(buildNodeStepId(node, 'rejoin'))?.status === 'done';
}
