/** Decides what an observation of the lead node adds to its kernel records: how long it has run its kernel, and with which faults. */
import assert from 'node:assert/strict';
import type { Config } from '../../config/schema.ts';
import type { BootHistory } from '../../model/kernels/boot-history.ts';
import { getNodeOrThrow, type ClusterState } from '../../model/cluster/cluster-state.ts';
import { isKernelFault } from '../../model/kernels/kernel-faults.ts';
import type { NodeProblem } from '../../model/cluster/node-health.ts';
import { listKernelRecords, noRun, type KernelRecord, type KernelSoak } from '../../model/kernels/update-trials.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import { compareVersions } from '../../model/packages/version.ts';
import type { NodeHealthBaseline } from '../../model/plan/step.ts';
import { valueOrDefault } from '../../model/query-result.ts';
import { advanceKernelRecord, retireKernelRecord } from './kernel-record.ts';
import {
  doubtWhileBooting,
  isKernelAwaited,
  isLatestRecord,
  judgeNodeByRecord,
  withoutKernelErrors,
} from '../node-health/watched-nodes.ts';

export interface LeadNodeBoot extends Pick<KernelRecord, 'node' | 'kernel'>, Pick<KernelSoak, 'bootId'> {
  readonly uptimeMs: number;
  readonly present: NodeHealthBaseline;
}

export type SoakedRecord = KernelRecord & { readonly soak: KernelSoak };

const dayMs = 86_400_000;
const maxEarlierSoaks = 10;

/** The oldest kernel comes first. The last is the one that the node ran when it was last observed. */
export function listSoakedRecords(records: readonly KernelRecord[], node: string): readonly SoakedRecord[] {
  return records
    .filter((record): record is SoakedRecord => record.node === node && record.soak !== undefined)
    .sort((a, b) => compareVersions(a.kernel, b.kernel));
}

export function findLastBaseline(records: readonly KernelRecord[], node: string): NodeHealthBaseline | undefined {
  return records.find((record) => record.node === node && record.baseline !== undefined)?.baseline;
}

/** Makes sure that a kernel has a record, and its node a baseline, even if no run has installed it. */
export function adoptKernel(
  records: readonly KernelRecord[],
  found: Pick<KernelRecord, 'node' | 'kernel' | 'bootId' | 'baseline' | 'acceptedIds'>,
): readonly KernelRecord[] {
  const own = records.find(({ node, kernel }) => node === found.node && kernel === found.kernel);
  const adopted: KernelRecord = { run: noRun, stage: 'verified', companions: [], ...found, ...own };
  if (own === undefined && isLatestRecord(found, records))
    return [...records.flatMap((other) => (other.node === found.node ? retireKernelRecord(other) : [other])), adopted];
  if (findLastBaseline(records, found.node) === undefined) return [...records.filter((other) => other !== own), adopted];
  return own === undefined ? [...records, advanceKernelRecord(adopted, { type: 'superseded' })] : records;
}

/**
 * Returns all records, and the verdict's problems while another node waits for the kernel.
 *
 * @param history - The node's boots, which are needed only if it has rebooted. Without them, a reboot may have been a crash.
 */
export function soakKernel(
  boot: LeadNodeBoot,
  history: BootHistory,
  cluster: ClusterState,
  config: Config,
): { readonly records: readonly KernelRecord[]; readonly problems: readonly NodeProblem[] } {
  const { node, kernel, bootId, present } = boot;
  const baseline = findLastBaseline(listKernelRecords(cluster), node) ?? present;
  const soaked = listSoakedRecords(listKernelRecords(cluster), node);
  const records = adoptKernel(listKernelRecords(cluster), { node, kernel, bootId, baseline, acceptedIds: soaked.at(-1)?.acceptedIds });
  const own = records.find((record) => record.node === node && record.kernel === kernel);
  assert(own !== undefined);
  const [facts, isAwaited] = [getNodeOrThrow(cluster, node), isKernelAwaited(boot, cluster, config)];
  // `kernel_errors: warn` lets a run continue. The soak is about the faults that come later.
  const strict: Config = { ...config, kernel_errors: 'pause' };
  // While a later kernel is only installed, its record has the baseline. That must not excuse the faults of the running one.
  const reference = own.baseline ?? withoutKernelErrors(baseline, own.faults ?? []);
  const verdict = judgeNodeByRecord(facts, { ...own, baseline: { kernelErrors: [], ...reference } }, cluster, strict);
  const problems = isAwaited ? doubtWhileBooting(verdict, facts).problems : [];
  const faults = problems.find(({ area }) => area === 'kernel-log')?.kernelErrors;
  // A run disturbs the node itself, so what it lacks meanwhile counts only if the run has blamed the kernel.
  const isConclusive = valueOrDefault(cluster.lock, undefined) === 'free' || own.failure !== undefined;
  const isWorse = isConclusive && problems.some(({ area, isUnknown }) => area !== 'kernel-log' && isUnknown !== true);
  const hasRecovered = own.soak?.damage === 'open' && problems.length === 0;
  const damage = isWorse ? 'open' : hasRecovered ? 'ended' : own.soak?.damage;
  const isDamaged = faults !== undefined || damage === 'open';
  const start = hasRecovered ? { startUptimeMs: boot.uptimeMs, hasRebooted: false } : findSoakStart(soaked.at(-1), boot, history);
  const days = Math.max(Math.floor((boot.uptimeMs - start.startUptimeMs) / dayMs), own.soak?.cleanDays ?? 0);
  const soak: KernelSoak = { ...start, ...omitUndefined({ damage }), bootId, cleanDays: isDamaged ? undefined : days };
  // A node that has gone back to an older kernel no longer vouches for the later ones.
  const vouched = soaked.filter((record) => compareVersions(record.kernel, kernel) < 0).slice(-maxEarlierSoaks);
  const advance = (record: KernelRecord): KernelRecord => {
    const next = isAwaited || own.openAreas !== undefined ? record : advanceKernelRecord(record, { type: 'settled', present });
    if (record === own) return advanceKernelRecord(next, { type: 'soaked', soak, faults });
    return vouched.some((other) => other.kernel === record.kernel) ? next : advanceKernelRecord(next, { type: 'soaked' });
  };
  return { records: records.map((record) => (record.node === node ? advance(record) : record)), problems };
}

/** Adds up the uptimes of the kernel's latest boots, back to the recorded one or to the first that did not end with a shutdown. */
function findSoakStart(last: SoakedRecord | undefined, boot: LeadNodeBoot, history: BootHistory): Omit<KernelSoak, 'bootId'> {
  const { kernel, bootId, uptimeMs, present } = boot;
  // At first sight, faults cannot be told from those of earlier kernels, so the count of a kernel that has any begins now.
  if (last === undefined) return { startUptimeMs: present.kernelErrors?.some(isKernelFault) === true ? uptimeMs : 0, hasRebooted: false };
  const { soak } = last;
  if (soak.bootId === bootId) return { ...soak, startUptimeMs: Math.min(soak.startUptimeMs, uptimeMs) };
  const endedCount = history.findIndex((other) => other.bootId === bootId);
  let startUptimeMs = 0;
  for (const ended of history.slice(0, Math.max(0, endedCount)).reverse()) {
    const isRecorded = ended.bootId === soak.bootId;
    // The journal may have lost the start of a long boot, and with it the kernel's name.
    if ((isRecorded ? last.kernel : ended.kernel) !== kernel) break;
    if (ended.finalUptimeMs === undefined) return { startUptimeMs, hasRebooted: true };
    startUptimeMs -= ended.finalUptimeMs;
    if (isRecorded) return { ...soak, startUptimeMs: startUptimeMs + soak.startUptimeMs };
  }
  return { startUptimeMs, hasRebooted: last.kernel === kernel };
}
