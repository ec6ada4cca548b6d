/** Records the packages that failed guests cast doubt on, so that no cancellation or rollback releases them to the other nodes. */
import { installedPackagesQuery } from '../../../../clients/apt/dpkg.ts';
import { tryQuery } from '../../../../clients/core/query.ts';
import { getHostShell, type RunContext } from '../../../../engine/context/run-context.ts';
import { isFailedReturn } from '../../../../gates/canaries/canary-results.ts';
import { clearFailuresOfRunningGuests, listFailedReturns } from '../../../../gates/canaries/guest-failures.ts';
import type { CanaryRecord, FailedGuest, FailedReturn } from '../../../../model/kernels/canary-record.ts';
import { isGuestRuntimePackage } from '../../../../model/packages/guest-runtime.ts';
import type { PackageVersion } from '../../../../model/plan/step.ts';
import { maxReasonLength, toSingleLine } from '../../../../model/text/untrusted-text.ts';
import { changeUpdateTrials, readUpdateTrials } from '../../discovery/kernels/update-trials.ts';

export interface GuestFailure {
  readonly guests: readonly FailedGuest[];
  readonly updates: readonly PackageVersion[];
  readonly description: string;
}

export function recordFailedReturn({ guests, updates, description }: GuestFailure, node: string, context: RunContext): Promise<void> {
  const common = { node, failure: toSingleLine(description, maxReasonLength), returnedInRun: context.state().run };
  const records = guests.flatMap((guest): readonly FailedReturn[] => {
    const suspects = updates.filter(({ name }) => isGuestRuntimePackage(name, guest.kind));
    return suspects.map(({ name, version }) => ({ ...common, ...guest, suspects, package: name, version }));
  });
  return replaceRecordsOfRun(node, records, context);
}

/** Once a node's turn has ended, its guests have returned, or the administrator has accepted that they cannot. */
export function forgetFailedReturn(node: string, context: RunContext): Promise<void> {
  return replaceRecordsOfRun(node, [], context);
}

/** Discovery leaves these failures out. Without their removal from the file, they would return when a run moves or stops the guests. */
export function forgetFailuresOfRunningGuests(context: RunContext): Promise<void> {
  return changeUpdateTrials(context.runtime.ports, (trials) => clearFailuresOfRunningGuests(trials, context.getClusterState()));
}

/** Lists the recorded failures on a node whose package has not been taken back or replaced, as far as the node can be asked. */
export async function readRemainingSuspects(node: string, context: RunContext): Promise<readonly FailedReturn[]> {
  const updateTrials = await readUpdateTrials(context.runtime.ports.store);
  const records = listFailedReturns({ updateTrials }).filter((record) => record.node === node);
  if (records.length === 0) return [];
  const installed = await tryQuery(getHostShell(context, node), installedPackagesQuery);
  return records.filter((record) => !installed.known || installed.value[record.package] === record.version);
}

function replaceRecordsOfRun(node: string, records: readonly FailedReturn[], context: RunContext): Promise<void> {
  const isOwn = (record: CanaryRecord) => isFailedReturn(record) && record.node === node && record.returnedInRun === context.state().run;
  return changeUpdateTrials(context.runtime.ports, ({ canaries }) => ({
    canaries: [...canaries.filter((record) => !isOwn(record)), ...records],
  }));
}
