/**
 * Finds the security fixes that a machine has installed but does not use yet. Each machine has its own file of tracked fixes, so that a
 * compromised guest cannot cause a restart anywhere else.
 */
import { z } from 'zod';
import type { HostShell } from '../../clients/core/command.ts';
import { listPendingCveFixes, type PackagesInUseFacts } from '../../model/cves/fix-state.ts';
import {
  addSecurityFixes,
  judgeSecurityFixes,
  listPossibleFixes,
  listSecurityFixes,
  omitSupersededFixes,
  selectFixesToCheck,
  type SecurityFix,
} from '../../model/cves/security-fixes.ts';
import type { PackageChange } from '../../model/packages/package-set.ts';
import { knownValue, unknownValue, type QueryResult } from '../../model/query-result.ts';
import { FileTooLargeError, ignoreDiskFullError, type StateStore } from '../../ports/store.ts';
import { getMachineFileName, readChangelogCache } from './changelog-cache.ts';
import { readCodeInUse } from './code-in-use.ts';

const fileSchema = z.array(z.object({ name: z.string(), version: z.string(), wasInUse: z.literal(true).exactOptional() }));

type StoredFixes = readonly SecurityFix[] | 'damaged';

export interface UnusedFixQuery {
  /** The updates that are known to be pending. They spare the machine a query for fixes that it cannot have yet. */
  readonly pending?: readonly PackageChange[];
  /** Fixes to track from now on, whether they are pending or installed. */
  readonly found?: readonly SecurityFix[];
  /** Replaces the query for machines that use apt. */
  readonly readFacts?: ((hostShell: HostShell) => Promise<PackagesInUseFacts | undefined>) | undefined;
}

/** Returns the names of the packages concerned. The machine is contacted only if it may have a fix that was not yet seen in use. */
export async function readUnusedSecurityFixes(
  hostShell: HostShell,
  store: StateStore,
  { pending = [], found = [], readFacts = readCodeInUse }: UnusedFixQuery,
): Promise<QueryResult<readonly string[]>> {
  const machine = hostShell.host.name;
  const [stored, changelogs] = await Promise.all([readTrackedFixes(store, machine), readChangelogCache(store, machine)]);
  const namedByChangelogs = listPendingCveFixes(changelogs, 0).flatMap(({ binaries = [], isKernel }) => (isKernel ? [] : binaries));
  const tracked = stored === 'damaged' ? await rebuildTrackedFixes(hostShell, readFacts) : knownValue(stored);
  if (!tracked.known) return tracked;
  const { settled, toCheck } = selectFixesToCheck(addSecurityFixes(tracked.value, [...namedByChangelogs, ...found]), pending);
  const facts = toCheck.length === 0 ? undefined : await readFacts(hostShell);
  const { fixes, unused } =
    facts === undefined
      ? { fixes: toCheck, unused: toCheck.length === 0 ? knownValue([]) : unknownValue('its installed packages cannot be read') }
      : judgeSecurityFixes(toCheck, facts);
  await writeTrackedFixes(store, machine, stored, [...settled, ...fixes]);
  return unused;
}

async function rebuildTrackedFixes(
  hostShell: HostShell,
  readFacts: NonNullable<UnusedFixQuery['readFacts']>,
): Promise<QueryResult<readonly SecurityFix[]>> {
  const facts = await readFacts(hostShell);
  const possible = facts === undefined ? unknownValue('its installed packages cannot be read') : listPossibleFixes(facts);
  return possible.known
    ? knownValue(addSecurityFixes([], possible.value))
    : unknownValue(`the record of its security fixes is damaged, and cannot be rebuilt: ${possible.why}`);
}

/** Tracks the security fixes among these updates, so that they are still recognised after anyone has installed them. */
export function trackPendingUpdates(pending: readonly PackageChange[]): UnusedFixQuery {
  return { pending, found: listSecurityFixes(pending) };
}

/** Tracks further fixes without contacting the machine. A damaged file stays, so that the next query of the machine rebuilds it. */
export async function trackSecurityFixes(store: StateStore, machine: string, found: readonly SecurityFix[]): Promise<void> {
  if (found.length === 0) return;
  const stored = await readTrackedFixes(store, machine);
  if (stored !== 'damaged') await writeTrackedFixes(store, machine, stored, addSecurityFixes(stored, found));
}

export async function listTrackedFixes(store: StateStore, machine: string): Promise<readonly SecurityFix[]> {
  const stored = await readTrackedFixes(store, machine);
  return stored === 'damaged' ? [] : stored;
}

/** Tracks these fixes, and returns true if one of them was new. */
export async function trackNewFixes(store: StateStore, machine: string, found: readonly SecurityFix[]): Promise<boolean> {
  const before = await listTrackedFixes(store, machine);
  await trackSecurityFixes(store, machine, found);
  return addSecurityFixes(before, found).length > before.length;
}

export const trackedFixesFolder = 'security-fixes';

export function getTrackedFixesPath(machine: string): string {
  return `${trackedFixesFolder}/${getMachineFileName(machine)}`;
}

async function readTrackedFixes(store: StateStore, machine: string): Promise<StoredFixes> {
  try {
    const text = await store.read(getTrackedFixesPath(machine));
    return text === undefined ? [] : (fileSchema.safeParse(JSON.parse(text)).data ?? 'damaged');
  } catch (error) {
    if (error instanceof SyntaxError || error instanceof FileTooLargeError) return 'damaged';
    throw error;
  }
}

async function writeTrackedFixes(store: StateStore, machine: string, stored: StoredFixes, fixes: readonly SecurityFix[]): Promise<void> {
  const text = JSON.stringify(omitSupersededFixes(fixes));
  if (text !== JSON.stringify(stored)) await ignoreDiskFullError(store.write(getTrackedFixesPath(machine), `${text}\n`));
}
