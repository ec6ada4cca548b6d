/** Keeps the broken repositories of a machine in its record, whoever has refreshed its package lists. */
import type { ClusterState } from '../../model/cluster/cluster-state.ts';
import { findMachineRecord, type MachineRecord } from '../../model/records/machine-record.ts';
import { formatShortList } from '../../model/text/format.ts';
import type { Ports } from '../../ports/ports.ts';
import { updateMachineRecords } from './record-store.ts';
import { withholdingTexts } from '../../model/rejected-versions/rejection-text.ts';
import type { BrokenRepositories } from '../../clients/apt/broken-repositories.ts';
import { toAdviceSteps } from '../../model/text/advice-steps.ts';
import { cmd, rich, type RichText } from '../../model/text/rich-text.ts';
import { isRepositoryGone } from '../../clients/apt/outages.ts';
import { describeEndedRelease } from '../inventory/ended-release.ts';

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
  title: string,
  known: MachineRecord | undefined,
  failure: RepositoryFailure | undefined,
  ports: Pick<Ports, 'store' | 'clock'>,
  cluster: ClusterState,
): Promise<boolean> {
  if (failure === undefined && known?.brokenRepositories === undefined) return true;
  const ended = failure !== undefined && isRepositoryGone(failure.cause) ? await describeEndedRelease(title, ports) : undefined;
  const faults = describeFaults(failure, known, ended, ports.clock.now());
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
  endOfSupport: string | undefined,
  nowMs: number,
): Pick<MachineRecord, 'outage' | 'repositoryFault'> {
  if (failure?.isOutage === true && !failure.areOthersRefreshed) {
    const advice = toAdviceSteps('check its internet connection, DNS and proxy');
    return { outage: { cause: `it reaches no repository (${failure.cause})`, advice, sinceMs: known?.outage?.sinceMs ?? nowMs } };
  }
  const repositoryFault = failure && {
    cause: `${endOfSupport === undefined ? '' : `${endOfSupport}, and `}it gets no updates from ${formatShortList(failure.names)} (${failure.cause})`,
    advice: toAdviceSteps(endOfSupport === undefined ? describeRemedy(failure) : 'upgrade it to a supported release'),
    sinceMs: known?.repositoryFault?.sinceMs ?? nowMs,
  };
  return { outage: undefined, repositoryFault };
}

function describeRemedy({ renamed }: RepositoryFailure): RichText {
  if (renamed === undefined) return withholdingTexts['broken-repository'].describeRemedy(undefined);
  return rich`if you still trust ${renamed.repository}, accept its new ${renamed.field} on the machine: ${cmd`apt-get update --allow-releaseinfo-change`}`;
}
