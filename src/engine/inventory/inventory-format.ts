/**
 * The format of the stored inventory. Most machines of a cluster wait for the same updates, so the file lists each distinct update, CVE fix
 * and list of CVE ids once, and rows refer to them by index. Times differ between machines, so they are kept in the rows.
 */
import { z } from 'zod';
import {
  cveFixStates,
  maxInventoryHistoryDays,
  updateClasses,
  type CveFix,
  type FixHistory,
  type FixVersion,
  type Inventory,
  type SeenFix,
  type PendingUpdate,
} from '../../model/inventory/inventory.ts';
import { applicationSchema } from '../../model/applications/application.ts';
import type { WithholdingCause } from '../../model/packages/package-set.ts';
import { withholdingTexts } from '../../model/rejected-versions/rejection-text.ts';
import { knownValue, unknownValue, type QueryResult } from '../../model/query-result.ts';
import { maxReasonLength, toSingleLine, toSingleLineText } from '../../model/text/untrusted-text.ts';
import { addCommandRanges, richTextSchema } from '../../model/text/command-ranges.ts';
import { guestFingerprintSchema } from '../../model/records/guest-fingerprint.ts';

/** Much of the text comes from guests, so it is sanitized before it can reach a terminal. */
const text = z.string().transform((value) => toSingleLine(value, maxReasonLength));
/** Advice that is cut loses its marks, so that no part of a command is offered. */
const advice = richTextSchema.transform((value) =>
  String(value).length > maxReasonLength ? toSingleLine(String(value), maxReasonLength) : toSingleLineText(value),
);
/** The limit is the latest time that `Date` can represent. */
const timeMs = z.number().min(0).max(8.64e15);
const count = z.number().int().min(0);
const day = z.iso.date();
const cveIds = z.array(z.string().regex(/^CVE-\d{4}-\d{4,19}$/));
const queryResult = <T extends z.ZodType>(value: T) =>
  z.discriminatedUnion('known', [z.object({ known: z.literal(true), value }), z.object({ known: z.literal(false), why: text })]);
const index = z.number();
/** A large cluster has a million of these, and a schema for each would take most of the time to read the file. */
const indexes = z.custom<number[]>((value) => Array.isArray(value) && value.every((item) => typeof item === 'number'));
/** Consecutive table entries that a machine first had at the same time, as `[time, indexes]`. */
const references = z.array(z.tuple([timeMs, indexes]));

const updateSchema = z.object({
  name: text,
  from: text.exactOptional(),
  to: text,
  class: z.enum(updateClasses),
  cves: queryResult(index).exactOptional(),
  skippedByConfig: z.literal(true).exactOptional(),
  withheld: z
    .object({ cause: z.enum(Object.keys(withholdingTexts) as WithholdingCause[]), reason: text, indirect: z.literal(true).exactOptional() })
    .exactOptional(),
});

const cveFixSchema = z.object({
  package: text,
  version: text,
  cves: index,
  hasMoreCves: z.literal(true).exactOptional(),
  state: z.enum(cveFixStates),
  binaries: z.array(z.object({ name: text, version: text })).exactOptional(),
  isKernel: z.literal(true).exactOptional(),
});

/** Consecutive fixes with the same dates, as `[dates, indexes]`. */
const datedFixes = <T extends z.ZodRawShape>(dates: T) => z.array(z.tuple([z.object({ firstSeenAtMs: timeMs, ...dates }), indexes]));

const fixHistorySchema = z.object({
  sinceMs: timeMs,
  open: datedFixes({ isInstalled: z.literal(true).exactOptional(), originalDateMs: timeMs.exactOptional() }),
  used: datedFixes({ inUseAtMs: timeMs }),
  undated: indexes.exactOptional(),
  gaps: z.array(z.object({ sinceMs: timeMs, untilMs: timeMs })).exactOptional(),
});

const rowSchema = z.object({
  kind: z.enum(['node', 'guest', 'machine']),
  name: text,
  title: text,
  node: text.exactOptional(),
  vmid: count.exactOptional(),
  fingerprint: guestFingerprintSchema.exactOptional(),
  enrolled: z.boolean(),
  exclusion: z.enum(['not-enrolled', 'excluded', 'unsupported']).exactOptional(),
  hold: z.object({ path: text, node: text.exactOptional(), untilMs: timeMs.exactOptional(), reason: text.exactOptional() }).exactOptional(),
  plannedHold: z.object({ path: text, fromMs: timeMs, untilMs: timeMs.exactOptional(), reason: text.exactOptional() }).exactOptional(),
  isStopped: z.literal(true).exactOptional(),
  lastRunningAtMs: timeMs.exactOptional(),
  runningSinceMs: timeMs.exactOptional(),
  unreadableSinceMs: timeMs.exactOptional(),
  reinstalls: z.object({ packages: z.array(text), firstSeenAtMs: timeMs, firstRunAtMs: timeMs, lastRunAtMs: timeMs }).exactOptional(),
  release: z
    .object({ name: text, supportEndsOn: day.exactOptional(), mayHaveEndedEarlier: z.literal(true).exactOptional() })
    .exactOptional(),
  reading: z
    .object({
      readAtMs: timeMs,
      isCommandOnly: z.literal(true).exactOptional(),
      listsFetchedAtMs: queryResult(timeMs),
      missingFixSource: z
        .object({ why: text, fix: advice.exactOptional(), onlyFor: z.enum(['ceph', 'microcode']).exactOptional() })
        .exactOptional(),
      updates: references,
      unnamedUpdates: count.exactOptional(),
      marksNoFixes: z.literal(true).exactOptional(),
      keptBack: z.array(text),
      possibleFixes: z
        .array(z.object({ name: text, state: z.enum(['held', 'needs-restart']), firstSeenAtMs: timeMs, pinnedIn: text.exactOptional() }))
        .exactOptional(),
      keptBackFixes: z
        .array(updateSchema.pick({ name: true, from: true, to: true }).extend({ pinnedIn: text.exactOptional() }))
        .exactOptional(),
      heldPackages: z.array(text),
      restartReasons: queryResult(z.array(text)),
      manualRestartAdvice: advice.exactOptional(),
      rejectedVersions: z.array(text).exactOptional(),
      kernelPin: z
        .object({
          kernel: text,
          newest: text,
          age: z.object({ ms: timeMs, isCertain: z.boolean() }).exactOptional(),
          isRollback: z.literal(true).exactOptional(),
        })
        .exactOptional(),
    })
    .exactOptional(),
  checkedAtMs: timeMs.exactOptional(),
  readError: text.exactOptional(),
  lastListRefresh: z.object({ atMs: timeMs, error: text.exactOptional() }).exactOptional(),
  patchStatus: z
    .object({
      packages: count,
      security: count.exactOptional(),
      restartDue: z.boolean().exactOptional(),
      restartLeft: z.boolean().exactOptional(),
      awaitsNextRestart: z.literal(true).exactOptional(),
    })
    .exactOptional(),
  lastPatchedAtMs: timeMs.exactOptional(),
  hasUpdateCommand: z.literal(true).exactOptional(),
  isReportOnly: z.literal(true).exactOptional(),
  applications: z.array(applicationSchema).exactOptional(),
  drainedSinceMs: z.number().exactOptional(),
  worsening: z
    .object({ kernel: text, suspects: z.array(text), findings: z.array(z.object({ id: text, summary: text })), holdsKernel: z.boolean() })
    .exactOptional(),
  schedules: z.array(text).exactOptional(),
  skipReason: z.object({ blocker: text.exactOptional(), why: advice, fix: advice.exactOptional() }).exactOptional(),
  cveFixes: references,
});

const fileSchema = z.object({
  version: z.literal(2),
  refreshedAtMs: timeMs,
  cluster: text.exactOptional(),
  listedAtMs: timeMs.exactOptional(),
  guestListError: text.exactOptional(),
  history: z.array(z.object({ day, securityUpdates: count, unknownMachines: count })).max(maxInventoryHistoryDays),
  cveLists: z.array(cveIds),
  updates: z.array(updateSchema),
  cveFixes: z.array(cveFixSchema),
  fixVersions: z.array(z.object({ name: text, version: text })).default([]),
  rows: z.array(rowSchema.extend({ fixHistory: fixHistorySchema.exactOptional() })),
});

type References = z.infer<typeof references>;

/** Returns the content of the inventory's file. */
export function serializeInventory(inventory: Inventory): string {
  return `${JSON.stringify(addCommandRanges(encodeInventory(inventory)))}\n`;
}

function encodeInventory({ refreshedAtMs, rows, ...rest }: Inventory): object {
  const [cveLists, updates, cveFixes, fixVersions] = [new Table(), new Table(), new Table(), new Table()];
  // The packages of one source share one list, which can have thousands of ids.
  const seenLists = new Map<readonly string[], number>();
  const addCveList = (ids: readonly string[]): number => {
    const position = seenLists.get(ids) ?? cveLists.add(ids);
    seenLists.set(ids, position);
    return position;
  };
  const addUpdate = ({ firstSeenAtMs, cves, ...update }: PendingUpdate) =>
    [firstSeenAtMs, updates.add({ ...update, cves: cves?.known === true ? knownValue(addCveList(cves.value)) : cves })] as const;
  const addFix = ({ sinceMs, cves, ...fix }: CveFix) => [sinceMs, cveFixes.add({ ...fix, cves: addCveList(cves) })] as const;
  const encodedRows = rows.map(({ reading, ...row }) => ({
    ...row,
    reading: reading && { ...reading, updates: groupByTime(reading.updates.map(addUpdate)) },
    cveFixes: groupByTime(row.cveFixes.map(addFix)),
    fixHistory: row.fixHistory && encodeFixHistory(row.fixHistory, fixVersions),
  }));
  const tables = { cveLists: cveLists.entries, updates: updates.entries, cveFixes: cveFixes.entries, fixVersions: fixVersions.entries };
  return { version: 2, refreshedAtMs, ...rest, ...tables, rows: encodedRows };
}

function encodeFixHistory({ open, used, undated, ...times }: FixHistory, table: Table): object {
  const encode = (fixes: readonly SeenFix[]) => {
    const groups: [dates: object, positions: number[]][] = [];
    for (const { name, version, ...dates } of fixes) {
      if (JSON.stringify(groups.at(-1)?.[0]) !== JSON.stringify(dates)) groups.push([dates, []]);
      groups.at(-1)?.[1].push(table.add({ name, version }));
    }
    return groups;
  };
  return { ...times, open: encode(open), used: encode(used), undated: undated?.map((fix) => table.add(fix)) };
}

class Table {
  readonly entries: object[] = [];
  readonly #positions = new Map<string, number>();

  /** Returns the index of the entry, which is added unless an equal one is there already. */
  add(entry: object): number {
    const key = JSON.stringify(entry);
    const position = this.#positions.get(key) ?? this.entries.push(entry) - 1;
    this.#positions.set(key, position);
    return position;
  }
}

function groupByTime(entries: readonly (readonly [atMs: number, position: number])[]): References {
  const groups: References = [];
  for (const [atMs, position] of entries) {
    const last = groups.at(-1);
    if (last?.[0] === atMs) last[1].push(position);
    else groups.push([atMs, [position]]);
  }
  return groups;
}

/** Validates the JSON value of the file, and resolves its references. */
export function decodeInventory(json: unknown): QueryResult<Inventory> {
  const parsed = fileSchema.safeParse(json);
  if (!parsed.success) return unknownValue(`${parsed.error.issues[0]?.path.join('.') || 'its content'} is invalid`);
  try {
    return knownValue(resolveReferences(parsed.data));
  } catch (error) {
    if (!(error instanceof MissingEntryError)) throw error;
    return unknownValue('the saved list of pending updates is incomplete');
  }
}

class MissingEntryError extends Error {}

function getEntry<T>(table: readonly T[], position: number): T {
  const entry = table[position];
  if (entry === undefined) throw new MissingEntryError();
  return entry;
}

function resolveFixHistory({ open, used, undated, ...times }: z.infer<typeof fixHistorySchema>, table: readonly FixVersion[]): FixHistory {
  const resolve = <Dates>(groups: readonly (readonly [Dates, readonly number[]])[]) =>
    groups.flatMap(([dates, positions]) => positions.map((position) => ({ ...getEntry(table, position), ...dates })));
  return {
    ...times,
    open: resolve(open),
    used: resolve(used),
    ...(undated && { undated: undated.map((position) => getEntry(table, position)) }),
  };
}

function resolveReferences({ version: _, cveLists, fixVersions, updates, cveFixes, rows, ...rest }: z.infer<typeof fileSchema>): Inventory {
  const sharedUpdates = updates.map(({ cves, ...update }) => ({
    ...update,
    ...(cves === undefined ? {} : { cves: cves.known ? knownValue(getEntry(cveLists, cves.value)) : cves }),
  }));
  const sharedFixes = cveFixes.map((fix) => ({ ...fix, cves: getEntry(cveLists, fix.cves) }));
  const resolveUpdates = (groups: References) =>
    groups.flatMap(([firstSeenAtMs, positions]) => positions.map((position) => ({ firstSeenAtMs, ...getEntry(sharedUpdates, position) })));
  return {
    ...rest,
    rows: rows.map(({ reading, fixHistory, ...row }) => ({
      ...row,
      ...(fixHistory === undefined ? {} : { fixHistory: resolveFixHistory(fixHistory, fixVersions) }),
      ...(reading === undefined ? {} : { reading: { ...reading, updates: resolveUpdates(reading.updates) } }),
      cveFixes: row.cveFixes.flatMap(([sinceMs, positions]) =>
        positions.map((position) => ({ sinceMs, ...getEntry(sharedFixes, position) })),
      ),
    })),
  };
}
