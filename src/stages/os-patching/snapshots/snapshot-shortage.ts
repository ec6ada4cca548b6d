/** Remembers that ZFS had no room for a snapshot although its properties promised some, so that the guest's next turn uses its backup. */
import { readRun } from '../../../engine/stored-runs/stored-runs.ts';
import type { RunContext } from '../../../engine/context/run-context.ts';
import type { SkipReason } from '../../../model/plan/plan.ts';
import type { MachineRecord } from '../../../model/records/machine-record.ts';
import type { StateStore } from '../../../ports/store.ts';

declare module '../../../engine/context/per-run-state.ts' {
  interface PerRunState {
    guestsLackingSnapshotSpace?: Set<string>;
  }
}

export function getGuestsLackingSnapshotSpace({ perRun }: RunContext): Set<string> {
  return (perRun.guestsLackingSnapshotSpace ??= new Set());
}

export async function findEarlierSnapshotShortage(record: MachineRecord | undefined, store: StateStore): Promise<SkipReason | undefined> {
  if (record?.lastTurn?.result !== 'failed-unchanged') return undefined;
  const stored = await readRun(store, record.lastTurn.run);
  const turn = stored.readable ? stored.state.nodesDone.find(({ machine }) => machine === record.title) : undefined;
  return turn?.lackedSnapshotSpace === true ? { why: 'its storage had no space for the last one' } : undefined;
}
