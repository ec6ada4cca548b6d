/**
 * The one place where a kernel's record changes, and where a node's problems and a run's pauses become a failure of its kernel. Most
 * problems are judged again each time, so a repair ends them. Faults and crashes are stored, because a reboot would hide them.
 */
import { listNewKernelErrors } from '../../model/kernels/kernel-messages.ts';
import type { NodeHealthArea, NodeProblem } from '../../model/cluster/node-health.ts';
import { noRun, type KernelFailure, type KernelRecord } from '../../model/kernels/update-trials.ts';
import type { NodeHealthBaseline } from '../../model/plan/step.ts';
import type { PauseCode } from '../../model/run/pause.ts';
import { maxReasonLength, toSingleLine } from '../../model/text/untrusted-text.ts';

const maxErrors = 500;

export type KernelEvent =
  | { readonly type: 'judged'; readonly failure: KernelFailure | undefined }
  | ({ readonly type: 'accepted' } & Pick<KernelRecord, 'baseline' | 'acceptedIds'>)
  /** The lead node has run the kernel for longer or, without a soak, no longer vouches for it. */
  | ({ readonly type: 'soaked' } & Pick<KernelRecord, 'soak' | 'faults'>)
  /** No node waits for the lead node, so its present state is no reason to withhold the next kernel. */
  | { readonly type: 'settled'; readonly present: NodeHealthBaseline }
  /** A node gets a later kernel while this one is worse in these areas. */
  | { readonly type: 'overtaken'; readonly areas: readonly string[] }
  /** The node's journal shows that it was silent because it had been shut down. */
  | { readonly type: 'shut-down' }
  /** The node has come back on the kernel after the deadline of its reboot. */
  | { readonly type: 'returned-late'; readonly wasOnlySlow: boolean }
  /** The administrator has accepted the kernel's failure. */
  | { readonly type: 'released' }
  /** The node has passed its turn on the kernel, its kernel log has been read in this boot, or this boot has worked for days. */
  | { readonly type: 'verified' | 'proven'; readonly bootId: string }
  /** The node runs the kernel, a rollback takes it back, or the node gets another one. */
  | { readonly type: 'running' | 'rolled-back' | 'superseded' };

export function advanceKernelRecord(record: KernelRecord, event: KernelEvent): KernelRecord {
  const withFailure = (failure: KernelFailure | undefined): KernelRecord => (failure === record.failure ? record : { ...record, failure });
  switch (event.type) {
    case 'judged':
      return withFailure(chooseFailure(record.failure, event.failure));
    case 'proven':
      return record.provenBootId === event.bootId ? record : { ...record, provenBootId: event.bootId };
    case 'shut-down':
      return record.failure?.silentAtMs === undefined ? record : withFailure(undefined);
    case 'returned-late':
      if (record.failure?.cause !== 'no-return') return record;
      return withFailure(
        event.wasOnlySlow ? undefined : { ...record.failure, detail: 'it came back late from its reboot, possibly after a power cycle' },
      );
    case 'accepted':
      return { ...record, baseline: event.baseline, acceptedIds: event.acceptedIds };
    case 'soaked':
      return { ...record, soak: event.soak, faults: event.faults?.slice(0, maxErrors) };
    case 'settled':
      return { ...moveBaseline(record, event.present), faults: undefined };
    case 'overtaken':
      return event.areas.length === 0 ? record : { ...record, openAreas: event.areas };
    case 'released':
      return { ...record, openAreas: undefined, faults: undefined };
    case 'verified':
      return {
        ...withFailure(record.failure?.cause === 'unhealthy' ? undefined : record.failure),
        stage: 'verified',
        bootId: event.bootId,
      };
    case 'running':
      // A person has booted a kernel that a run had only installed.
      return record.stage === 'planned' ? { ...record, stage: 'verified' } : record;
    case 'rolled-back':
      // If the rejection is lifted, the kernel is tried again from the start.
      return record.stage === 'planned' ? record : { ...record, stage: 'planned' };
    case 'superseded':
      return { ...record, openAreas: undefined, baseline: undefined };
  }
}

/** Returns what remains when the node gets another kernel. Without a failure or a soak, the record only served to notice a failure. */
export function retireKernelRecord(record: KernelRecord): readonly KernelRecord[] {
  return (record.failure ?? record.soak) === undefined ? [] : [advanceKernelRecord(record, { type: 'superseded' })];
}

/** The baseline of a run stays, because a rollback has to restore it. */
function moveBaseline(record: KernelRecord, present: NodeHealthBaseline): KernelRecord {
  if (record.run !== noRun || record.baseline === undefined) return record;
  const { kernelErrors: logged = [], bootId } = present;
  const older = listNewKernelErrors(logged, [...(record.baseline.kernelErrors ?? []), ...(record.faults ?? [])]).slice(-maxErrors);
  return { ...record, bootId, baseline: { ...present, kernelErrors: [...older, ...logged] } };
}

/** The first failure stays, unless it is out of date, or a repair or `kernel_errors: warn` could end it and hide the next one. */
function chooseFailure(old: KernelFailure | undefined, next: KernelFailure | undefined): KernelFailure | undefined {
  if (next === undefined) return old;
  const isFinal = next.cause !== 'unhealthy' && next.cause !== 'errors';
  const hasReturned = old?.cause === 'no-return' && next.cause === 'fell-back';
  if (old !== undefined && !hasReturned && old.cause !== 'unhealthy' && !(old.cause === 'errors' && isFinal)) return old;
  const detail = old === undefined || hasReturned || old.cause === next.cause ? next.detail : `${next.detail}; earlier: ${old.detail}`;
  const { silentAtMs: _silentAtMs, ...lasting } = next;
  return { ...(old === undefined ? next : lasting), detail: toSingleLine(detail, maxReasonLength) };
}

/** How each cause shows in the verdict on a node, and in a pause of its turn. The gravest comes first. */
const symptoms: readonly { cause: KernelFailure['cause']; area?: NodeHealthArea; pauses?: readonly PauseCode[] }[] = [
  { cause: 'no-return', pauses: ['reboot.deadline'] },
  { cause: 'went-down', area: 'boot' },
  { cause: 'fell-back', area: 'running-kernel', pauses: ['reboot.old-kernel'] },
  { cause: 'errors', area: 'kernel-log', pauses: ['rejoin.kernel-error'] },
  { cause: 'unhealthy', pauses: ['rejoin.deadline', 'return.failed', 'canary.failed', 'guest.lost', 'guest.unresponsive'] },
];

export function findFailureCause(symptom: NodeProblem | PauseCode): KernelFailure['cause'] | undefined {
  if (typeof symptom === 'string') return symptoms.find(({ pauses }) => pauses?.includes(symptom))?.cause;
  return symptoms.find(({ area }) => area === symptom.area && symptom.isUnknown !== true)?.cause ?? 'unhealthy';
}

export function toKernelFailure(problems: readonly NodeProblem[]): KernelFailure | undefined {
  const gravest = symptoms.find(({ cause }) => problems.map(findFailureCause).includes(cause));
  return gravest && { cause: gravest.cause, detail: problems.map(({ headline }) => headline).join('; ') };
}

/** Returns whether no repair can end the problem. */
export function isLasting(problem: NodeProblem): boolean {
  return findFailureCause(problem) !== 'unhealthy';
}
