/** Decides whether Ceph has recovered from a reboot or a daemon restart, so that the next reboot or restart may begin. */
import {
  formatCephDaemon,
  formatCephDaemons,
  listRunningCephDaemons,
  type CephDaemon,
  type PresentCephFacts,
} from '../../model/cluster/ceph.ts';
import { pluralize } from '../../model/text/format.ts';

/** Describes the placement groups that are not clean, or returns `undefined` if there are none. */
export function describeUnsettledPlacementGroups({
  unsettledPgs,
  osds,
  osdsUp,
}: Pick<PresentCephFacts, 'unsettledPgs' | 'osds' | 'osdsUp'>): string | undefined {
  if (unsettledPgs === 0) return undefined;
  const groups = `${pluralize(unsettledPgs, 'placement group')} ${unsettledPgs === 1 ? 'is' : 'are'} not active+clean yet`;
  return osdsUp < osds ? `${osdsUp} of ${osds} OSDs are up, and ${groups}` : groups;
}

/**
 * Lists the problems that show that Ceph daemons are not yet back in service after a reboot or restart.
 *
 * @param expected The daemons that were running before.
 */
export function listCephDaemonProblems(expected: readonly CephDaemon[], ceph: PresentCephFacts): readonly string[] {
  const missing = listMissingDaemons(expected, ceph);
  const expects = (type: CephDaemon['type']) => expected.some((daemon) => daemon.type === type);
  return [
    ...(missing.length === 0 ? [] : [`${formatCephDaemons(missing)} ${missing.length === 1 ? 'has' : 'have'} not rejoined Ceph`]),
    ...(expects('mgr') && ceph.managers?.active === '' ? ['Ceph has no active manager'] : []),
    ...(expects('mds') ? listDegradedFileSystems(ceph).map((name) => `a metadata server of CephFS ${name} is not active yet`) : []),
  ];
}

/**
 * Lists the daemons that have not rejoined but that Ceph can work without, so that an administrator may continue with `--accept`. The list
 * is empty if Ceph has any other problem, or if a missing daemon is an OSD that is still expected to hold data.
 */
export function listExpendableCephDaemons(expected: readonly CephDaemon[], ceph: PresentCephFacts): readonly string[] {
  const missing = listMissingDaemons(expected, ceph);
  const mayHoldData = ({ type, id }: CephDaemon) =>
    type === 'osd' && (ceph.osdStates?.some((osd) => `${osd.id}` === id && osd.isIn) ?? true);
  if (ceph.unsettledPgs > 0 || missing.some(mayHoldData) || listCephDaemonProblems(expected, ceph).length > 1) return [];
  return missing.map(formatCephDaemon);
}

function listMissingDaemons(expected: readonly CephDaemon[], ceph: PresentCephFacts): readonly CephDaemon[] {
  const running = new Set(listRunningCephDaemons(ceph).map(formatCephDaemon));
  return expected.filter((daemon) => !running.has(formatCephDaemon(daemon)));
}

/** Lists the file systems that have fewer active metadata servers than they need. */
export function listDegradedFileSystems({ cephFs }: Pick<PresentCephFacts, 'cephFs'>): readonly string[] {
  const degraded = cephFs?.fileSystems.filter(({ ranks, servers }) => servers.filter(({ state }) => state === 'active').length < ranks);
  return degraded?.map(({ name }) => name) ?? [];
}
