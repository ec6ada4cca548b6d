/**
 * A machine is exposed while a security fix for it is not in use, or while that cannot be known. This is judged by what the machine has,
 * so it also holds when nothing explains why no run has installed the fix.
 */
import { omitUndefined } from '../omit-undefined.ts';
import { isProxmoxKernelPackage, type WithholdingCause } from '../packages/package-set.ts';
import { compareVersions } from '../packages/version.ts';
import type { RichText } from '../text/rich-text.ts';
import type { InventoryRow, MissingFixSource, OpenFix, PendingUpdate, Release, UpdateReading } from './inventory.ts';
import { assessInventoryRow, getSupportEndMs, hasSupportEnded, maxInventoryAgeMs } from './status.ts';
import { getFixName, listOfferedFixes } from './offered-fixes.ts';
import { isLastingSeries } from './reinstalls.ts';

/** Why a security fix is not in use. */
export type MissingFixReason =
  /** Nothing about the package keeps a run from installing it. If it `isUndone`, runs do install it, but it does not stay. */
  | { readonly kind: 'pending'; readonly isUndone?: true }
  /** The package is on hold or pinned in the machine's package manager. */
  | { readonly kind: 'held'; readonly pinnedIn?: string }
  | { readonly kind: 'kept-back' }
  | { readonly kind: 'withheld'; readonly cause: WithholdingCause }
  /** The `upgrade` setting leaves it out. */
  | { readonly kind: 'left-out' }
  /** `manualRestartAdvice` is set if no run restarts the machine for it. */
  | { readonly kind: 'needs-restart'; readonly manualRestartAdvice?: RichText }
  | { readonly kind: 'kernel-pinned'; readonly kernel: string };

/** `sinceMs` is never in the future, and `packages` begins with the oldest fix. Updates that nothing classifies `mayBeOrdinary`. */
export type Exposure = { readonly sinceMs: number } & (
  | (MissingFixReason & { readonly packages: readonly string[]; readonly mayBeOrdinary?: true })
  | { readonly kind: 'out-of-support'; readonly release: Release }
  | ({ readonly kind: 'unreadable' } & Pick<MissingFixSource, 'why' | 'onlyFor'>)
);

/** Returns the machine's oldest exposure. */
export function findExposure(row: InventoryRow, nowMs: number): Exposure | undefined {
  return listExposures(row, nowMs)[0];
}

/** Returns one exposure for each reason, oldest first. A machine that is stopped or unreadable keeps the fixes that it last lacked. */
export function listExposures(row: InventoryRow, nowMs: number): readonly Exposure[] {
  const missing = listMissingFixes(row);
  const ended = listEndOfSupport(row, nowMs);
  return [...ended, ...listUndoneFixes(row), ...missing, ...listPossibleFixes(row, missing), ...listUnreadable(row, nowMs)]
    .filter((exposure) => ended.length === 0 || !comesFromRepository(exposure, row))
    .map((exposure) => ({ ...exposure, sinceMs: Math.min(exposure.sinceMs, nowMs) }))
    .sort((a, b) => a.sinceMs - b.sinceMs);
}

/** The repositories of a release disappear or expire after its end, and only the upgrade that its end calls for repairs that. */
function comesFromRepository(exposure: Exposure, { readError, lastListRefresh, reading }: InventoryRow): boolean {
  if (exposure.kind === 'withheld') return exposure.cause === 'broken-repository';
  return exposure.kind === 'unreadable' && readError === undefined && (lastListRefresh?.error ?? reading?.missingFixSource) !== undefined;
}

function listEndOfSupport({ release }: InventoryRow, nowMs: number): readonly Exposure[] {
  if (release?.supportEndsOn === undefined || !hasSupportEnded(release.supportEndsOn, nowMs)) return [];
  return [{ kind: 'out-of-support', release, sinceMs: getSupportEndMs(release.supportEndsOn) }];
}

/** Explains why the missing fixes of a running, enrolled machine are unknown. With `upgrade: command`, its owner has chosen that. */
export function explainUnreadable(row: InventoryRow, nowMs: number): string | undefined {
  if (!row.enrolled || row.isStopped === true || row.exclusion === 'unsupported') return undefined;
  const { whyUnknown, isCommandOnly } = assessInventoryRow(row, nowMs);
  return isCommandOnly === true ? undefined : whyUnknown;
}

/** One failed refresh is no exposure yet. */
function listUnreadable(row: InventoryRow, nowMs: number): readonly Exposure[] {
  const wasUnreadable = row.isStopped === true && row.unreadableSinceMs !== undefined;
  const why = wasUnreadable ? 'it could not be read when it last ran' : explainUnreadable(row, nowMs);
  const sinceMs = row.unreadableSinceMs ?? row.reading?.readAtMs ?? row.checkedAtMs ?? nowMs;
  if (why === undefined || nowMs - sinceMs <= maxInventoryAgeMs) return [];
  const source = row.reading?.missingFixSource;
  return [{ kind: 'unreadable', why, sinceMs, ...omitUndefined({ onlyFor: source?.why === why ? source.onlyFor : undefined }) }];
}

function listUndoneFixes({ reinstalls }: InventoryRow): readonly Exposure[] {
  if (reinstalls === undefined || !isLastingSeries(reinstalls)) return [];
  return [{ kind: 'pending', isUndone: true, packages: reinstalls.packages, sinceMs: reinstalls.firstSeenAtMs }];
}

function listMissingFixes({ reading, fixHistory }: InventoryRow): readonly Exposure[] {
  if (reading === undefined || reading.isCommandOnly === true) return [];
  const updates = new Map(reading.updates.map((update) => [getFixName(update.name), update]));
  const open: readonly OpenFix[] = fixHistory?.open ?? listOfferedFixes(reading);
  const groups = new Map<string, { readonly reason: MissingFixReason; readonly sinceMs: number; readonly names: Set<string> }>();
  for (const fix of [...open].sort((a, b) => a.firstSeenAtMs - b.firstSeenAtMs)) {
    const reason = explainMissingFix(fix, updates.get(fix.name), reading);
    const key = reason.kind === 'withheld' ? reason.cause : ((reason.kind === 'held' ? reason.pinnedIn : undefined) ?? reason.kind);
    const group = groups.get(key) ?? { reason, sinceMs: fix.firstSeenAtMs, names: new Set<string>() };
    group.names.add(fix.name);
    groups.set(key, group);
  }
  return [...groups.values()].map(({ reason, sinceMs, names }) => ({
    ...reason,
    sinceMs,
    packages: [...names],
    ...omitUndefined({ mayBeOrdinary: reading.marksNoFixes }),
  }));
}

/** A held update gets a few refreshes in which its changelog may arrive. One restart ends all waits for it, so later ones add nothing. */
function listPossibleFixes({ reading }: InventoryRow, missing: readonly Exposure[]): readonly Exposure[] {
  if (reading?.possibleFixes === undefined) return [];
  const { possibleFixes, readAtMs, manualRestartAdvice } = reading;
  const counted = possibleFixes.filter(({ state, firstSeenAtMs }) =>
    state === 'held'
      ? readAtMs - firstSeenAtMs > maxInventoryAgeMs
      : !missing.some(({ kind, sinceMs }) => kind === state && sinceMs <= firstSeenAtMs),
  );
  return counted.flatMap((fix): readonly Exposure[] => {
    const { state: kind, pinnedIn, firstSeenAtMs: sinceMs } = fix;
    const alike = counted.filter((other) => other.state === kind && other.pinnedIn === pinnedIn);
    const details = kind === 'held' ? omitUndefined({ pinnedIn }) : omitUndefined({ manualRestartAdvice });
    return fix === alike[0] ? [{ kind, ...details, sinceMs, packages: alike.map(({ name }) => name), mayBeOrdinary: true }] : [];
  });
}

function explainMissingFix(
  { name, version, isInstalled }: OpenFix,
  update: PendingUpdate | undefined,
  reading: UpdateReading,
): MissingFixReason {
  const { manualRestartAdvice, heldPackages, keptBack, kernelPin } = reading;
  const isIn = (names: readonly string[]): boolean => names.some((other) => getFixName(other) === name);
  if (isInstalled === true && kernelPin !== undefined && isProxmoxKernelPackage(name))
    return { kind: 'kernel-pinned', kernel: kernelPin.kernel };
  if (isInstalled === true) return { kind: 'needs-restart', ...omitUndefined({ manualRestartAdvice }) };
  const fixes = reading.keptBackFixes ?? [];
  const own = fixes.find((fix) => getFixName(fix.name) === name);
  // A pin may allow an earlier fix than the one that it blocks.
  const passesPin = own?.pinnedIn !== undefined && update !== undefined && compareVersions(update.to, version) >= 0;
  if (isIn(heldPackages) && !passesPin) return { kind: 'held', ...omitUndefined({ pinnedIn: own?.pinnedIn }) };
  if (update?.withheld !== undefined) return { kind: 'withheld', cause: update.withheld.cause };
  // apt also keeps back what needs the same version of a held package, such as the other packages of its source.
  const blocker = fixes.find((fix) => fix.to === own?.to && heldPackages.includes(fix.name));
  if (isIn(keptBack) && !passesPin)
    return blocker === undefined ? { kind: 'kept-back' } : { kind: 'held', ...omitUndefined({ pinnedIn: blocker.pinnedIn }) };
  return { kind: update?.skippedByConfig === true ? 'left-out' : 'pending' };
}
