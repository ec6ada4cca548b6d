/** The disruption gate decides whether a machine may go down now, given what depends on it. The caller supplies the dependencies. */
import { formatShortList, pluralize } from '../../model/text/format.ts';
import type { CephStopSafety } from '../../model/cluster/ceph.ts';
import type { QueryResult } from '../../model/query-result.ts';
import { getInterruptionId } from '../../model/run/interruption.ts';
import { describeWriters, type ShareWriter } from './file-servers.ts';
import { formatNodeConnections, type NodeConnection } from './routers.ts';
import { describeUnidentifiedStorage, suggestNamingStorageServer, type UnidentifiedStorage } from '../storage/unidentified-storages.ts';
import { cmd, joinText, rich, type RichText } from '../../model/text/rich-text.ts';
import type { MachineRef } from '../../model/guests/guest-identities.ts';

/** A service that a machine provides, such as storage or DNS, together with the data needed to decide whether it may be interrupted. */
export type MachineDependency = ProvidedService & {
  /** The guest that provides the service, if that is not the machine which the step works on. */
  readonly provider?: string;
};

type ProvidedService =
  /** The machine is a storage server. `consumers` holds the display names of the running guests that have disks on it. */
  | { readonly kind: 'storage'; readonly consumers: readonly string[] }
  /** The machine is a storage server, and `node` has booted and is about to start `consumers`, which have disks on it. */
  | { readonly kind: 'autostart'; readonly node: string; readonly consumers: readonly string[] }
  /** The machine may be the server of a storage whose type is unknown. */
  | { readonly kind: 'unidentified-storage'; readonly storage: UnidentifiedStorage }
  /** The machine is the quorum device, or the router to it. `requiredVotes` is missing if no quorate node is reachable. */
  | { readonly kind: 'quorum'; readonly remainingVotes: number; readonly requiredVotes?: number; readonly isRouter?: true }
  /** The machine is a router. `connections` are those between nodes that have no other route. */
  | { readonly kind: 'cluster-network'; readonly connections: readonly NodeConnection[] }
  /** The machine is a DNS server. `peers` are the other name servers of the node that runs proxroll. */
  | { readonly kind: 'dns'; readonly peers: readonly { readonly address: string; readonly answers: boolean }[] }
  /** The guest is a name server that a node's turn would interrupt. `outage` says why no other one can stand in for it, if none can. */
  | { readonly kind: 'name-server'; readonly outage?: MachineDowntimeBlocker }
  /** Ceph daemons are about to stop. `daemons` names them, and `safety` is the answer of Ceph's `ok-to-stop` command. */
  | { readonly kind: 'ceph'; readonly daemons: string; readonly safety: CephStopSafety }
  | { readonly kind: 'backup-server'; readonly runningTasks: number }
  /** The HA manager would restart the backup server after a job has begun. `job` describes that job and when it starts. */
  | { readonly kind: 'scheduled-job'; readonly job: string }
  /** `writers` names the clients that have a file open for writing. */
  | { readonly kind: 'file-server'; readonly writers: readonly string[] }
  /** The guest with the title `server` serves files. `isOverdue` means that the run cannot wait for its writers any longer. */
  | {
      readonly kind: 'transfers';
      readonly server: MachineRef;
      readonly writers: QueryResult<readonly ShareWriter[]>;
      readonly isOverdue: boolean;
    }
  /** The machine is a backup or file server. `activities` describes the tasks and clients that are using it. */
  | { readonly kind: 'clients'; readonly activities: readonly string[] }
  /** The machine is a server that is about to be rolled back, which would discard what these clients write, even after they have finished. */
  | { readonly kind: 'clients-since-snapshot'; readonly activities: readonly string[] }
  /** The machine is a guest that a backup or another task has locked. `fix` says how to remove a lock that no task holds. */
  | { readonly kind: 'lock'; readonly lock: string; readonly fix: RichText }
  /** The machine is a network device. `outage` describes what its restart would cut off, if anything. */
  | { readonly kind: 'network'; readonly outage?: MachineDowntimeBlocker };

export interface MachineDowntimeBlocker {
  readonly why: string;
  /** Advice on how the administrator can resolve the problem. */
  readonly fix: RichText;
  /** True if the problem may clear by itself, so that waiting makes sense. */
  readonly transient: boolean;
  /** The value for `--accept` with which a person can override the problem. */
  readonly acceptanceId?: string;
}

export type MachineDowntimeVerdict =
  | { readonly kind: 'proceed' }
  | { readonly kind: 'wait' | 'refuse'; readonly why: string; readonly fix: RichText; readonly acceptanceIds?: readonly string[] };

/** Decides whether the machine may go down. If a dependency could not be read, the verdict is never `proceed`. */
export function assessMachineDowntime(dependencies: readonly QueryResult<MachineDependency>[]): MachineDowntimeVerdict {
  const objections = dependencies.flatMap((dependency): readonly MachineDowntimeBlocker[] => {
    if (dependency.known) {
      const { provider } = dependency.value;
      const found = findObjections(dependency.value);
      return provider === undefined ? found : found.map((objection) => ({ ...objection, why: `${provider}: ${objection.why}` }));
    }
    return [
      {
        why: `cannot check which guests or services depend on this machine: ${dependency.why}`,
        fix: 'fix the cause of this error',
        transient: true,
      },
    ];
  });
  if (objections.length === 0) return { kind: 'proceed' };
  const acceptanceIds = objections.flatMap(({ acceptanceId }) => acceptanceId ?? []);
  return {
    ...(acceptanceIds.length === objections.length ? { acceptanceIds } : {}),
    kind: objections.every(({ transient }) => transient) ? 'wait' : 'refuse',
    why: objections.map(({ why }) => why).join('; '),
    fix: joinText(
      objections.map(({ fix }) => fix),
      '; ',
    ),
  };
}

function findObjections(dependency: MachineDependency): readonly MachineDowntimeBlocker[] {
  switch (dependency.kind) {
    case 'storage': {
      const { consumers } = dependency;
      if (consumers.length === 0) return [];
      return [
        {
          why: `it provides the storage for ${formatShortList(consumers)}`,
          fix: 'shut those guests down or move their disks',
          transient: false,
        },
      ];
    }
    case 'autostart': {
      const { node, consumers } = dependency;
      const why = `it provides the storage for ${formatShortList(consumers)}, which ${node} is about to start after its boot`;
      return [{ why, fix: rich`wait until ${node} has started its guests (${cmd`systemctl status pve-guests`})`, transient: true }];
    }
    case 'unidentified-storage': {
      const { storage } = dependency;
      return [{ why: `it may serve ${describeUnidentifiedStorage(storage)}`, fix: suggestNamingStorageServer(storage), transient: false }];
    }
    case 'quorum': {
      const { remainingVotes, requiredVotes = Number.POSITIVE_INFINITY } = dependency;
      if (remainingVotes >= requiredVotes) return [];
      const votes = `the reachable nodes have ${pluralize(remainingVotes, 'vote')}, ${dependency.requiredVotes ?? 'more'} are needed`;
      const role = dependency.isRouter === true ? 'is the router to' : 'runs';
      return [
        {
          why: `it ${role} the quorum device, and ${votes}`,
          fix: rich`bring the missing node back (${cmd`pvecm status`})`,
          transient: true,
        },
      ];
    }
    case 'cluster-network': {
      if (dependency.connections.length === 0) return [];
      const why = `it routes the cluster's traffic ${formatNodeConnections(dependency.connections)}`;
      return [{ why, fix: 'connect the nodes without this guest, or restart it by hand', transient: false }];
    }
    case 'dns': {
      const { peers } = dependency;
      // If there is no other name server, the DNS outage is unavoidable, so it is allowed.
      if (peers.length === 0 || peers.some(({ answers }) => answers)) return [];
      const why = `it is a DNS server, and no other name server answers (${peers.map(({ address }) => address).join(', ')})`;
      return [{ why, fix: 'bring another DNS server back online', transient: true }];
    }
    case 'ceph': {
      const { daemons, safety } = dependency;
      if (safety.safe) return [];
      return [
        {
          why: `it is not safe to stop Ceph ${daemons}: ${safety.why}`,
          fix: rich`check ${cmd`ceph -s`}, and wait until Ceph has recovered`,
          transient: true,
        },
      ];
    }
    case 'backup-server': {
      if (dependency.runningTasks === 0) return [];
      const why = `its backup server is running ${pluralize(dependency.runningTasks, 'task')}`;
      return [{ why, fix: 'wait until the backup server is idle', transient: true }];
    }
    case 'scheduled-job':
      return [{ why: dependency.job, fix: 'wait until the backup server is idle', transient: true }];
    case 'file-server': {
      if (dependency.writers.length === 0) return [];
      const why = `files on it are open for writing, by ${formatShortList([...new Set(dependency.writers)])}`;
      return [{ why, fix: 'wait until those files are closed', transient: true }];
    }
    case 'transfers': {
      const why = describeWriters(dependency.writers);
      if (why === undefined) return [];
      const acceptanceId = getInterruptionId(dependency.server, 'clients');
      return [{ why, fix: 'wait until its clients have finished', transient: !dependency.isOverdue, acceptanceId }];
    }
    case 'clients': {
      if (dependency.activities.length === 0) return [];
      const why = `it is in use: ${formatShortList(dependency.activities)}`;
      return [{ why, fix: 'check whether that job or client is stuck', transient: true }];
    }
    case 'clients-since-snapshot': {
      if (dependency.activities.length === 0) return [];
      const why = `it is in use again, and a rollback would discard that work: ${formatShortList(dependency.activities)}`;
      return [{ why, fix: 'repair the server, or roll it back yourself once it is idle', transient: false }];
    }
    case 'lock':
      return [{ why: `it is locked (${dependency.lock})`, fix: dependency.fix, transient: true }];
    case 'name-server':
    case 'network':
      return dependency.outage === undefined ? [] : [dependency.outage];
  }
}
