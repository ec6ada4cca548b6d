/** Keeps the broken repositories of a machine in its record, whoever has refreshed its package lists. */
import type { HostShell } from '../../clients/core/command.ts';
import type { ClusterState } from '../../model/cluster/cluster-state.ts';
import { findMachineRecord, type MachineRecord } from '../../model/records/machine-record.ts';
import { formatShortList } from '../../model/text/format.ts';
import type { Ports } from '../../ports/ports.ts';
import { updateMachineRecords } from './record-store.ts';
import { withholdingTexts } from '../../model/rejected-versions/rejection-text.ts';
import type { BrokenRepositories } from '../../clients/apt/broken-repositories.ts';
import { toAdviceSteps } from '../../model/text/advice-steps.ts';
import { cmd, rich, type RichText } from '../../model/text/rich-text.ts';
import { findEndedRelease } from '../inventory/ended-release.ts';

export interface RepositoryFailure extends Pick<BrokenRepositories, 'names' | 'renamed' | 'areOthersRefreshed'> {
  readonly cause: string;
  /** True if the network or a mirror has failed. */
  readonly isOutage?: boolean;
}

/**
 * @param known - The machine's record from before the refresh.
 * @param failure - It is `undefined` if every repository was refreshed.
 * @returns False if the record could not be stored.
 */
export async function recordBrokenRepositories(
  hostShell: HostShell,
  known: MachineRecord | undefined,
  failure: RepositoryFailure | undefined,
  ports: Pick<Ports, 'store' | 'clock'>,
  cluster: ClusterState,
): Promise<boolean> {
  if (failure === undefined && known?.brokenRepositories === undefined) return true;
  const title = hostShell.host.name;
  // The end of a release is reported already, and its upgrade is the only repair.
  const isAbsorbed = failure !== undefined && (await findEndedRelease(hostShell, ports)) !== undefined;
  const faults = describeFaults(isAbsorbed ? undefined : failure, known, ports.clock.now());
  const apply = (record: MachineRecord): MachineRecord => ({ ...record, brokenRepositories: failure?.names, ...faults });
  const update = (records: readonly MachineRecord[]): readonly MachineRecord[] => {
    const own = findMachineRecord(records, title);
    return own === undefined ? [...records, apply({ title })] : records.map((record) => (record === own ? apply(own) : record));
  };
  return updateMachineRecords(ports, update, cluster);
}

/** An outage says nothing about any one repository, so it neither begins nor ends that problem. */
function describeFaults(
  failure: RepositoryFailure | undefined,
  known: MachineRecord | undefined,
  nowMs: number,
): Pick<MachineRecord, 'outage' | 'repositoryFault'> {
  if (failure?.isOutage === true && !failure.areOthersRefreshed) {
    const advice = toAdviceSteps('check its internet connection, DNS and proxy');
    return { outage: { cause: `it reaches no repository (${failure.cause})`, advice, sinceMs: known?.outage?.sinceMs ?? nowMs } };
  }
  const repositoryFault = failure && {
    cause: `it gets no updates from ${formatShortList(failure.names)} (${failure.cause})`,
    refreshError: failure.cause,
    advice: toAdviceSteps(describeRemedy(failure)),
    sinceMs: known?.repositoryFault?.sinceMs ?? nowMs,
  };
  return { outage: undefined, repositoryFault };
}

function describeRemedy({ renamed }: RepositoryFailure): RichText {
  if (renamed === undefined) return withholdingTexts['broken-repository'].describeRemedy(undefined);
  return rich`if you still trust ${renamed.repository}, accept its new ${renamed.field} on the machine: ${cmd`apt-get update --allow-releaseinfo-change`}`;
}
