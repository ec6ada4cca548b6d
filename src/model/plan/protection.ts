/** Reads from a guest's steps what protects it during its update: a snapshot, a backup, or nothing. */
import { pluralize, formatShortList } from '../text/format.ts';
import type { MachinePlan } from './plan.ts';
import { type SnapshotKeeping, getStepKindWithoutStage, hasStepRole, type PlannedBackup } from './step.ts';
import { omitUndefined } from '../omit-undefined.ts';
import { describeRollbackLimit, type RollbackLimits } from './rollback-limits.ts';

type Turn = Pick<MachinePlan, 'steps'>;

export function takesSnapshot({ steps }: Turn): boolean {
  return steps.some(({ kind }) => getStepKindWithoutStage(kind) === 'snapshot');
}

export function findSnapshotKeeping({ steps }: Turn): SnapshotKeeping | undefined {
  return steps.find(({ keeping }) => keeping !== undefined)?.keeping;
}

function describeKeeping(keeping: SnapshotKeeping | undefined): string {
  if (keeping === undefined) return '';
  return keeping.why === undefined ? ` (kept for ${pluralize(keeping.days, 'day')})` : ` (not kept, because ${keeping.why})`;
}

export function findPlannedBackup({ steps }: Turn): PlannedBackup | undefined {
  return steps.find(({ backup }) => backup !== undefined)?.backup;
}

/** Returns why the guest goes without the snapshot that its settings ask for. */
export function findReasonForNoSnapshot({ steps }: Turn): string | undefined {
  return steps.find(({ withoutSnapshot }) => withoutSnapshot !== undefined)?.withoutSnapshot;
}

export function isRollbackUncertain({ steps }: Turn): boolean {
  return steps.some(({ rollbackMode, hasExternalSnapshots }) => rollbackMode === 'automatic' && hasExternalSnapshots === true);
}

export function findPlannedRollbackLimits({ steps }: Turn): RollbackLimits {
  const { volumeSharers, dataServer, outsideData, withoutSave } =
    steps.find(({ kind }) => getStepKindWithoutStage(kind) === 'snapshot') ?? {};
  return omitUndefined({ volumeSharers, dataServer, outsideData, withoutSave });
}

const freezeTexts: Readonly<Record<NonNullable<PlannedBackup['freeze']>, string>> = {
  moment: 'the backup freezes it for a moment, to snapshot its volumes together',
  copy: 'the backup freezes it while the last changes are copied, because vzdump cannot use a snapshot of its volumes',
};

export function listBackupOmissions({ leftOut, excludedPaths }: Pick<PlannedBackup, 'leftOut' | 'excludedPaths'>): readonly string[] {
  return excludedPaths === undefined ? leftOut : [`${excludedPaths} (vzdump.conf)`, ...leftOut];
}

export function describePlannedBackup({ storage, freeze, ...contents }: PlannedBackup): readonly string[] {
  const leftOut = listBackupOmissions(contents);
  return [
    `backup to ${storage} first`,
    ...(leftOut.length === 0 ? [] : [`not in the backup: ${formatShortList(leftOut)}`]),
    ...(freeze === undefined ? [] : [freezeTexts[freeze]]),
  ];
}

/** Says how a guest gets back to its earlier state if its update breaks it. */
function describeRollback(turn: Turn): readonly string[] {
  if (turn.steps[0]?.guest === undefined || !changesSoftware(turn)) return [];
  if (!takesSnapshot(turn)) return [findPlannedBackup(turn) === undefined ? 'no rollback' : 'restore by hand'];
  const limit = describeRollbackLimit(findPlannedRollbackLimits(turn));
  if (limit !== undefined) return [`rollback by hand, because ${limit}`];
  if (isRollbackUncertain(turn)) return ['automatic rollback, unless another tool takes a ZFS snapshot meanwhile'];
  return turn.steps.flatMap(({ rollbackMode }) =>
    rollbackMode === undefined ? [] : [rollbackMode === 'automatic' ? 'automatic rollback' : 'rollback by hand'],
  );
}

export function changesSoftware({ steps }: Turn): boolean {
  return steps.some((step) => hasStepRole(step, 'package-upgrade', 'update-command'));
}

export function describeProtection(turn: Turn): readonly string[] {
  if (takesSnapshot(turn)) return [`snapshot first${describeKeeping(findSnapshotKeeping(turn))}`, ...describeRollback(turn)];
  const [why, backup] = [findReasonForNoSnapshot(turn), findPlannedBackup(turn)];
  return [
    ...(why === undefined ? [] : [`no snapshot: ${why}`]),
    ...(backup === undefined ? [] : describePlannedBackup(backup)),
    ...describeRollback(turn),
  ];
}

/** Describes how the second turn protects its guest less than the first. A turn that installs nothing needs no protection. */
export function listLostProtections(before: Turn, after: Turn): readonly string[] {
  if (takesSnapshot(after) || !changesSoftware(after)) return [];
  const [old, backup] = [findPlannedBackup(before), findPlannedBackup(after)];
  const leftOut = old === undefined ? [] : (backup?.leftOut ?? []).filter((volume) => !old.leftOut.includes(volume));
  return [
    ...(takesSnapshot(before) ? ['no longer gets a snapshot'] : []),
    ...(old !== undefined && backup === undefined ? ['no longer gets a backup'] : []),
    ...(leftOut.length === 0 ? [] : [`its backup now excludes ${leftOut.join(', ')}`]),
  ];
}
