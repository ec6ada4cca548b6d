/** Predicts which other machines will wait for the versions that a person takes back from one guest, and for how long. */
import type { InventoryRow } from '../../model/inventory/inventory.ts';
import { describeWaitEnd, getVersionKey } from '../../model/packages/suspect-update.ts';
import type { Rejection } from '../../model/rejected-versions/rejection.ts';
import { findMachineRecord, type MachineRecord } from '../../model/records/machine-record.ts';
import { formatList } from '../../model/text/format.ts';
import { findVersionsAtFailureLimit } from './failure-limit.ts';
import { findSuspicions, getWaitEndMs, holdsRestart, listSuspicions } from './suspect-versions.ts';

export interface RollbackWait {
  readonly row: InventoryRow;
  /** It is `restart` if the machine has installed the versions, but not yet run them. */
  readonly work: 'update' | 'restart';
  /** It is infinite if only a newer version or a person ends the wait. */
  readonly untilMs: number;
  /** False at the failure limit. */
  readonly sparesAutomaticRollback: boolean;
}

interface Site {
  readonly rows: readonly InventoryRow[];
  readonly records: readonly MachineRecord[];
  readonly rejections: readonly Rejection[];
}

/** @param added - The rejections that the rollback will store. */
export function listRollbackWaits(title: string, added: readonly Rejection[], site: Site, nowMs: number): readonly RollbackWait[] {
  const versions = added.map((one) => getVersionKey({ name: one.package, to: one.version }));
  const harmfulUpdate = { passedElsewhere: [], versions, isInstalled: false, atMs: nowMs };
  const records = site.records.map((record) => (record.title === title ? { harmfulUpdate, ...record } : record));
  const rejections = [...site.rejections, ...added];
  const suspicions = listSuspicions(records, rejections).filter(({ version }) => versions.includes(version));
  const atLimit = findVersionsAtFailureLimit(records, rejections);
  const others = site.rows.filter((row) => row.kind !== 'node' && row.title !== title && row.enrolled && row.exclusion === undefined);
  return others.flatMap((row) => {
    const { updates = [], marksNoFixes = false } = row.reading ?? {};
    const offered = updates.filter((update) => update.skippedByConfig !== true && findSuspicions(update, row.title, suspicions).length > 0);
    const isAtLimit = offered.some((update) => atLimit.has(getVersionKey(update)));
    const updateEndsMs = offered.map((update) =>
      getWaitEndMs(update.class === 'security' || marksNoFixes, findSuspicions(update, row.title, suspicions)),
    );
    const isRestartHeld = (findMachineRecord(records, row.title)?.versionsAwaitingRestart ?? []).some((version) =>
      holdsRestart(findSuspicions(version, row.title, suspicions)),
    );
    const waits: readonly RollbackWait[] = [
      { row, work: 'update', untilMs: isAtLimit ? Infinity : Math.max(...updateEndsMs), sparesAutomaticRollback: !isAtLimit },
      { row, work: 'restart', untilMs: isRestartHeld ? Infinity : 0, sparesAutomaticRollback: true },
    ];
    return waits.filter(({ untilMs }) => untilMs > nowMs);
  });
}

/** Names every machine, because the owner may need the fix on any of them. Those that wait alike share a line. */
export function describeRollbackWaits(
  waits: readonly (RollbackWait & { readonly hasAutomaticRollback: boolean | undefined })[],
): readonly string[] {
  const groups = new Map<string, readonly string[]>();
  for (const { row, work, untilMs, sparesAutomaticRollback, hasAutomaticRollback } of waits) {
    if (sparesAutomaticRollback && hasAutomaticRollback === true) continue;
    const condition = sparesAutomaticRollback && hasAutomaticRollback === undefined ? ', unless it gets an automatic rollback there' : '';
    const wait =
      work === 'update'
        ? `the same update will wait ${describeWaitEnd(untilMs)}`
        : 'the restart for the same update will wait until you restart it or a newer version comes';
    const text = `${wait}${condition}`;
    groups.set(text, [...(groups.get(text) ?? []), row.title]);
  }
  return [...groups].map(([text, titles]) => `on ${formatList(titles)}, ${text}`);
}
