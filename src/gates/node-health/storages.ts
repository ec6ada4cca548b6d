/** Compares what the cluster reports about a node's storages with its baseline. */
import type { StorageFacts } from '../../model/cluster/cluster-state.ts';
import { isStorageOutageUnrelatedToReboot } from '../machine-health/recovery.ts';
import { compareReading, isVerified, type Difference, type NodeHealthQuestion } from './comparison.ts';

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
