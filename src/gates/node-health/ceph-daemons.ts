/** Compares a node's Ceph daemons with its baseline. */
import { formatCephDaemon, type CephDaemon, type PresentCephFacts } from '../../model/cluster/ceph.ts';
import { listCephDaemonProblems, listExpendableCephDaemons } from '../ceph/ceph-recovery.ts';
import { compareReading, isVerified, type Difference, type NodeHealthQuestion } from './comparison.ts';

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
