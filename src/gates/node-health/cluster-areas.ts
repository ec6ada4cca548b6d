/** Compares what the cluster reports about a node's storages and Ceph daemons with its baseline. */
import { formatCephDaemon, type CephDaemon, type PresentCephFacts } from '../../model/cluster/ceph.ts';
import type { StorageFacts } from '../../model/cluster/cluster-state.ts';
import { listCephDaemonProblems, listExpendableCephDaemons } from '../ceph/ceph-recovery.ts';
import { isStorageOutageUnrelatedToReboot } from '../machine-health/recovery.ts';
import { compareReading, isVerified, type Difference, type NodeHealthQuestion } from './question.ts';

export function compareStorages(question: NodeHealthQuestion): readonly Difference[] {
  const { node, baseline, observed } = question;
  return compareReading('storage', observed.storages, (rows) =>
    baseline.storages.flatMap((storage) => {
      const own = rows.find((row) => row.storage === storage && row.node === node);
      // A storage that has been removed, disabled or restricted to other nodes has no row.
      if (own === undefined ? isVerified(question) : own.available) return [];
      const isDownEverywhere = rows.every((row) => row.storage !== storage || (row.shared && !row.available));
      // The run starts its stopped guests only after this comparison, and one of them may be the server.
      if (isDownEverywhere && question.hasStoppedGuests === true) return [];
      if (isDownEverywhere && question.moment === 'later-run' && hasOtherCause(storage, rows, question)) return [];
      const key = { kind: 'storage', names: [storage] } as const;
      return isVerified(question) && isDownEverywhere && isServerFault(storage, rows, question)
        ? { headline: `storage ${storage} is not available on any node`, key, weight: 'warning' }
        : { headline: `storage ${storage} is not available on ${node}`, key };
    }),
  );
}

function hasOtherCause(storage: string, rows: readonly StorageFacts[], question: NodeHealthQuestion): boolean {
  return question.isOtherNodeOffline === true ? isServerFault(storage, rows, question) : isUsedByUnchangedNode(storage, rows, question);
}

/** If every node has the update, it may be what has cost them all the disks of their guests. */
function isServerFault(storage: string, rows: readonly StorageFacts[], question: NodeHealthQuestion): boolean {
  return isUsedByUnchangedNode(storage, rows, question) || isStorageOutageUnrelatedToReboot(storage, rows);
}

function isUsedByUnchangedNode(storage: string, rows: readonly StorageFacts[], { unchangedNodes = [] }: NodeHealthQuestion): boolean {
  return rows.some((row) => row.storage === storage && unchangedNodes.some(({ name }) => name === row.node));
}

export function compareCephDaemons(question: NodeHealthQuestion): readonly Difference[] {
  const { moment, baseline, observed } = question;
  const { cephDaemons: before = [] } = baseline;
  if (before.length === 0 || observed.ceph === undefined) return [];
  return compareReading('ceph', observed.ceph, (ceph) => {
    if (ceph.kind === 'absent') return isVerified(question) ? [] : [{ headline: 'Ceph is no longer configured' }];
    const expected = isVerified(question) ? before.filter((daemon) => !mayBeDestroyed(daemon, ceph, moment === 'later-run')) : before;
    const names = listExpendableCephDaemons(expected, ceph);
    const isAccepted = isVerified(question) && areDaemonsAccepted(expected, ceph, question);
    return listCephDaemonProblems(expected, ceph).map((headline) => ({
      headline,
      ...(names.length === 0 ? {} : { key: { kind: 'ceph-daemon', names } }),
      ...(isAccepted ? { weight: 'accepted' } : {}),
    }));
  });
}

/** Ceph lists monitors and OSDs until they are destroyed. A manager or metadata server that is down cannot be told from a removed one. */
function mayBeDestroyed(daemon: CephDaemon, { daemons = [] }: PresentCephFacts, isLaterRun: boolean): boolean {
  const isListed = daemons.some((other) => formatCephDaemon(other) === formatCephDaemon(daemon));
  return !isListed && (isLaterRun || daemon.type === 'mon' || daemon.type === 'osd');
}

/** An accepted daemon is expendable only while all placement groups are clean, which they are not after another node's reboot. */
function areDaemonsAccepted(expected: readonly CephDaemon[], ceph: PresentCephFacts, question: NodeHealthQuestion): boolean {
  const prefix = `${question.node}/ceph-daemon/`;
  const accepted = (question.acceptedIds ?? []).flatMap((id) => (id.startsWith(prefix) ? id.slice(prefix.length).split('+') : []));
  const others = expected.filter((daemon) => !accepted.includes(formatCephDaemon(daemon)));
  return listCephDaemonProblems(others, ceph).length === 0;
}
