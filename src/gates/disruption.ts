/** The disruption gate: what stops working if this machine goes down now? Stages supply the facts, and this decides. */
import { briefList, counted } from '../model/amounts.ts';
import type { Reading } from '../model/reading.ts';

/** One thing that a machine provides to others, with the state of those who depend on it. */
export type Dependency =
  /** `consumers` are the titles of the running guests with disks on it. */
  | { readonly kind: 'storage'; readonly consumers: readonly string[] }
  /** It is the quorum device. `requiredVotes` is missing if no node with quorum answers. */
  | { readonly kind: 'quorum'; readonly remainingVotes: number; readonly requiredVotes?: number }
  /** It is a DNS server. `peers` are the other name servers of the node that runs proxroll. */
  | { readonly kind: 'dns'; readonly peers: readonly { readonly address: string; readonly answers: boolean }[] }
  | { readonly kind: 'backup-server'; readonly runningTasks: number }
  /** It is a network device. `outage` describes what its restart would cut off, if anything. */
  | { readonly kind: 'network'; readonly outage?: Objection };

export interface Objection {
  readonly why: string;
  /** What the administrator can do about it. */
  readonly fix: string;
  /** It may end by itself, so waiting makes sense. */
  readonly transient: boolean;
}

export type DisruptionVerdict =
  | { readonly kind: 'proceed' }
  | { readonly kind: 'wait' | 'refuse'; readonly why: string; readonly fix: string };

/** A dependency that could not be read counts against the disruption. */
export function assessDisruption(dependencies: readonly Reading<Dependency>[]): DisruptionVerdict {
  const objections = dependencies.flatMap((dependency): readonly Objection[] => {
    if (dependency.known) return findObjections(dependency.value);
    return [{ why: `it is unknown what depends on it: ${dependency.why}`, fix: 'fix that', transient: true }];
  });
  if (objections.length === 0) return { kind: 'proceed' };
  return {
    kind: objections.every(({ transient }) => transient) ? 'wait' : 'refuse',
    why: objections.map(({ why }) => why).join('; '),
    fix: objections.map(({ fix }) => fix).join('; '),
  };
}

function findObjections(dependency: Dependency): readonly Objection[] {
  switch (dependency.kind) {
    case 'storage': {
      const { consumers } = dependency;
      if (consumers.length === 0) return [];
      return [
        { why: `it serves the disks of ${briefList(consumers)}`, fix: 'shut those guests down or move their disks', transient: false },
      ];
    }
    case 'quorum': {
      const { remainingVotes, requiredVotes = Number.POSITIVE_INFINITY } = dependency;
      if (remainingVotes >= requiredVotes) return [];
      const votes = `the nodes that answer have ${counted(remainingVotes, 'vote')}, ${dependency.requiredVotes ?? 'more'} are needed`;
      return [{ why: `it runs the quorum device, and ${votes}`, fix: 'bring the missing node back (pvecm status)', transient: true }];
    }
    case 'dns': {
      const { peers } = dependency;
      // A site with a single name server has no way to avoid the outage.
      if (peers.length === 0 || peers.some(({ answers }) => answers)) return [];
      const why = `no other name server answers (${peers.map(({ address }) => address).join(', ')}), and it runs DNS`;
      return [{ why, fix: 'bring another name server back', transient: true }];
    }
    case 'backup-server': {
      if (dependency.runningTasks === 0) return [];
      const why = `its backup server works on ${counted(dependency.runningTasks, 'task')}`;
      return [{ why, fix: 'wait until that has ended', transient: true }];
    }
    case 'network':
      return dependency.outage === undefined ? [] : [dependency.outage];
  }
}
