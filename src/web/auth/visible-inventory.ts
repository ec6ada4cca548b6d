/** Reduces the inventory to what an account may see if it may audit only part of the cluster. */
import { isUnscheduled, type Inventory, type InventoryRow, type UpdateReading } from '../../model/inventory/inventory.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import { knownValue, unknownValue, type QueryResult } from '../../model/query-result.ts';
import { mayAuditGuest, mayAuditNode, type AccountPermissions } from './permissions.ts';
import type { WebAccount } from './login.ts';
import type { MachineProblem, ProblemFacts } from '../../model/records/open-problems.ts';

const hiddenReason = 'the reason is hidden from your account';

/**
 * Keeps the rows of the nodes and guests that the account may audit, with their counts. Package names, CVEs and the cluster-wide history
 * are removed, and so are all reasons, because they can name any machine. Fields are copied one by one, so that a new field stays hidden.
 */
export function restrictInventory(inventory: QueryResult<Inventory>, permissions: AccountPermissions): QueryResult<Inventory> {
  if (!inventory.known) return unknownValue('no update data is available; ask an administrator to check for updates');
  const { refreshedAtMs, rows, guestListError } = inventory.value;
  return knownValue({
    refreshedAtMs,
    rows: rows.filter((row) => mayAuditRow(row, permissions)).map((row) => redactRow(row, permissions)),
    ...(guestListError === undefined ? {} : { guestListError: hiddenReason }),
    history: [],
  });
}

/** Keeps the problems that the account may see, with the facts that choose their wording. Their texts go, because they can name any machine. */
export function restrictProblems(
  problems: readonly MachineProblem[],
  inventory: QueryResult<Inventory>,
  { name: accountName, permissions }: Pick<WebAccount, 'name' | 'permissions'>,
): readonly MachineProblem[] {
  const isNode = (name: string): boolean => inventory.known && inventory.value.rows.some((row) => row.kind === 'node' && row.name === name);
  return problems
    .filter(({ machine, vmid }) =>
      vmid === undefined ? isNode(machine) && mayAuditNode(permissions, machine) : mayAuditGuest(permissions, vmid),
    )
    .map(({ machine, name, vmid, kind, sinceMs, isUnwatched, isUnconfirmed, isOnlyHalfInstalled, dismissal, facts }) => ({
      machine,
      kind,
      sinceMs,
      summary: hiddenReason,
      steps: [],
      ...omitUndefined({
        name,
        vmid,
        isUnwatched,
        isUnconfirmed,
        isOnlyHalfInstalled,
        dismissal: dismissal?.by === accountName ? dismissal : dismissal && { atMs: dismissal.atMs, untilMs: dismissal.untilMs },
        facts: facts && redactFacts(facts),
      }),
    }));
}

function redactFacts(facts: ProblemFacts): ProblemFacts {
  const { code, state, rollback, failedRollback, missingFix, setback, rebootObstacle } = facts;
  const { isChoice, hasOtherCause, isObstacleGone, isSaved, isTakenBack, isUnchanged, isUnverified, wasFoundDown } = facts;
  return omitUndefined({
    ...{ code, state, rollback, failedRollback },
    ...{ isChoice, hasOtherCause, isObstacleGone, isSaved, isTakenBack, isUnchanged, isUnverified, wasFoundDown },
    missingFix: missingFix && { ...missingFix, steps: [] },
    setback: setback && 'a further step has failed',
    rebootObstacle: rebootObstacle && 'of a blocker',
  });
}

export function mayAuditRow({ kind, name, vmid }: InventoryRow, permissions: AccountPermissions): boolean {
  if (kind === 'node') return mayAuditNode(permissions, name);
  return kind === 'guest' && vmid !== undefined && mayAuditGuest(permissions, vmid);
}

function redactRow(row: InventoryRow, permissions: AccountPermissions): InventoryRow {
  const { kind, name, title, node, vmid, enrolled, release, reading, readError, lastPatchedAtMs, drainedSinceMs, skipReason } = row;
  return {
    kind,
    name,
    title,
    enrolled,
    cveFixes: [],
    ...omitUndefined({
      node: node !== undefined && mayAuditNode(permissions, node) ? node : undefined,
      vmid,
      release,
      lastPatchedAtMs,
      drainedSinceMs,
      isStopped: row.isStopped,
      hold: row.hold && { path: '', ...omitUndefined({ untilMs: row.hold.untilMs, node: row.hold.node && '' }) },
      plannedHold: row.plannedHold && { path: '', fromMs: row.plannedHold.fromMs, ...omitUndefined({ untilMs: row.plannedHold.untilMs }) },
      exclusion: row.exclusion,
      worsening: row.worsening && { kernel: '', suspects: [], findings: [], holdsKernel: row.worsening.holdsKernel },
      reading: reading && redactReading(reading),
      readError: readError === undefined ? undefined : hiddenReason,
      schedules: isUnscheduled(row) ? [] : undefined,
      isReportOnly: row.isReportOnly,
      skipReason: skipReason && { why: hiddenReason },
    }),
  };
}

function redactReading(reading: UpdateReading): UpdateReading {
  const { readAtMs, listsFetchedAtMs, updates, unnamedUpdates, keptBack, heldPackages, restartReasons, kernelPin } = reading;
  return {
    readAtMs,
    listsFetchedAtMs: listsFetchedAtMs.known ? listsFetchedAtMs : unknownValue(hiddenReason),
    updates: updates.map((update) => ({ name: '', to: '', class: update.class, firstSeenAtMs: update.firstSeenAtMs })),
    ...omitUndefined({
      isCommandOnly: reading.isCommandOnly,
      marksNoFixes: reading.marksNoFixes,
      missingFixSource: reading.missingFixSource && { why: hiddenReason },
      unnamedUpdates,
      kernelPin,
      possibleFixes: reading.possibleFixes?.map(({ state, firstSeenAtMs }) => ({ name: '', state, firstSeenAtMs })),
      keptBackFixes: reading.keptBackFixes?.map(() => ({ name: '', from: '', to: '' })),
      rejectedVersions: reading.rejectedVersions?.map(() => ''),
    }),
    ...(reading.manualRestartAdvice === undefined ? {} : { manualRestartAdvice: hiddenReason }),
    keptBack: keptBack.map(() => ''),
    heldPackages: heldPackages.map(() => ''),
    restartReasons: restartReasons.known
      ? knownValue(restartReasons.value.slice(0, 1).map(() => hiddenReason))
      : unknownValue(hiddenReason),
  };
}
