/** Records the packages that a failed return of guests casts doubt on, so that a cancellation does not release them to the other nodes. */
import type { RunContext } from '../../../engine/run-context.ts';
import { isFailedReturn } from '../../../gates/canary-results.ts';
import type { CanaryFailure, CanaryRecord } from '../../../model/cluster/canary-record.ts';
import { guestKinds, isGuestRuntimePackage } from '../../../model/packages/guest-runtime.ts';
import { maxReasonLength, toSingleLine } from '../../../model/text/untrusted-text.ts';
import { changeUpdateTrials } from '../discovery/update-trials.ts';
import type { FailedReturnError } from '../guest-decisions/return-failures.ts';

/** The first VM and the first container stand for the others, because the number of records is limited. */
export function recordFailedReturn({ failures, suspects: all }: FailedReturnError, node: string, context: RunContext): Promise<void> {
  const records = guestKinds.flatMap((kind): readonly CanaryFailure[] => {
    const first = failures.find((one) => one.kind === kind);
    if (first === undefined) return [];
    const suspects = all.filter(({ name }) => isGuestRuntimePackage(name, kind));
    const failure = toSingleLine(`${first.title}: ${first.why}`, maxReasonLength);
    const common = { node, vmid: first.vmid, kind, failure, suspects, returnedInRun: context.state().run };
    return suspects.map(({ name, version }) => ({ ...common, package: name, version }));
  });
  return replaceRecordsOfRun(node, records, context);
}

/** Once a node's turn has ended, its guests have returned, or the administrator has accepted that they cannot. */
export function forgetFailedReturn(node: string, context: RunContext): Promise<void> {
  return replaceRecordsOfRun(node, [], context);
}

function replaceRecordsOfRun(node: string, records: readonly CanaryFailure[], context: RunContext): Promise<void> {
  const isOwn = (record: CanaryRecord) => isFailedReturn(record) && record.node === node && record.returnedInRun === context.state().run;
  return changeUpdateTrials(context.runtime.ports.store, ({ canaries }) => ({
    canaries: [...canaries.filter((record) => !isOwn(record)), ...records],
  }));
}
