/** Reads and changes the cluster's list of rejected package versions. */
import { createHash } from 'node:crypto';
import { z } from 'zod';
import {
  isSameRejection,
  isValidRejectedPackage,
  isValidVersionPattern,
  maxRejectionReasonLength,
  maxRejections,
  rejectionsPath,
  type Rejection,
  type RejectionList,
  listAutomaticRejections,
} from '../../../model/rejected-versions/rejection.ts';
import { knownValue, unknownValue } from '../../../model/query-result.ts';
import { redactUrlQueries } from '../../../model/secrets/redact.ts';
import { toSingleLine } from '../../../model/text/untrusted-text.ts';
import type { Shell } from '../../../ports/shell.ts';
import { CommandFailedError, commandTimeoutsMs, mutatingCommand, readOnlyCommand, type HostShell } from '../../core/command.ts';
import { rawQuery, runQuery, tryQuery, type Query } from '../../core/query.ts';
import { listReplacedRejections } from '../../../model/rejected-versions/rejection-expiry.ts';
import { restoreRejectionFacts } from '../../../upgrade/rejections.ts';

/** The list cannot be changed, for a reason that the administrator has to remove. */
export class RejectionListError extends Error {
  override readonly name = 'RejectionListError';
}

/** pmxcfs on Proxmox VE 8.0 refuses larger files. */
const maxFileBytes = 512 * 1024;

const displayedTextSchema = z.string().transform((text) => toSingleLine(redactUrlQueries(text), maxRejectionReasonLength));

const flag = z.literal(true).exactOptional();

/** Unknown keys are errors, because a misspelt or newer key might change what an entry means. */
const fileSchema = z.strictObject({
  format: z.literal(6).optional(),
  rejections: z
    .array(
      z.strictObject({
        package: z.string().refine(isValidRejectedPackage, 'not a package name'),
        version: z.string().refine(isValidVersionPattern, 'not a version'),
        reason: displayedTextSchema,
        by: displayedTextSchema.exactOptional(),
        atMs: z.number().min(0).max(8e15),
        machine: z.string().min(1).pipe(displayedTextSchema).exactOptional(),
        automatic: flag,
        isLeftInstalled: flag,
        isRequested: flag,
        hasFailedToInstall: flag,
        installFailure: z.enum(['first', 'repeated']).exactOptional(),
      }),
    )
    .max(maxRejections),
});

/** @param text The content of the file, or `undefined` if it does not exist. */
export function parseRejections(text: string | undefined): RejectionList {
  if (text === undefined) return knownValue([]);
  const damaged = (problem: string): RejectionList => ({
    ...unknownValue(`${rejectionsPath} is damaged: ${toSingleLine(problem, 200)}`),
    isDamaged: true,
  });
  let json: unknown;
  try {
    json = JSON.parse(text);
  } catch {
    return damaged(text.trim() === '' ? 'it is empty' : 'it is not valid JSON');
  }
  const { data, error } = fileSchema.safeParse(json);
  if (data === undefined) return damaged(error.issues.map(({ path, message }) => `${path.join('.') || 'content'}: ${message}`)[0] ?? '');
  return knownValue(data.format === undefined ? data.rejections.map(restoreRejectionFacts) : data.rejections);
}

/** Writes one entry per line, so that a person can repair the file. */
export function formatRejections(rejections: readonly Rejection[]): string {
  return `{"format": 6, "rejections": [\n${rejections.map((rejection) => JSON.stringify(rejection)).join(',\n')}\n]}\n`;
}

/** A missing file means that nothing is rejected only while pmxcfs is mounted, which `.members` shows. */
export const readRejectionsScript =
  '[ -e /etc/pve/.members ] || { echo "/etc/pve is not mounted" >&2; exit 1; }; [ -e "$1" ] || exit 3; cat "$1"';

const fileQuery: Query<string | undefined> = rawQuery(
  readOnlyCommand(commandTimeoutsMs.file, 'sh', '-c', readRejectionsScript, 'read-rejections', rejectionsPath),
  ({ exitCode, stdout }, _source, fail) => {
    if (exitCode !== 0 && exitCode !== 3) throw fail();
    return exitCode === 0 ? stdout : undefined;
  },
);

/** Replaces the file in one step, unless it has changed since it was read. `$2` is the checksum of what was read. */
export const replaceRejectionsScript = `set -e
exec 9</etc/pve; flock -w 10 9
[ "$(cat "$1" 2>/dev/null | sha256sum)" = "$2  -" ] || exit 3
cat >"$1.new"; mv "$1.new" "$1"`;

function getLocalHost(shell: Shell): HostShell {
  return { shell, host: { name: 'this node', own: true } };
}

/** Returns the rejections. A list that is damaged or cannot be read is unknown, and never empty. */
export async function readRejections(shell: Shell): Promise<RejectionList> {
  const file = await tryQuery(getLocalHost(shell), fileQuery);
  return file.known ? parseRejections(file.value) : unknownValue(`cannot read ${rejectionsPath}: ${file.why}`);
}

/**
 * Stores rejections. One that exists already is left as it is, so the call may be repeated.
 *
 * @returns The rejections that were new.
 * @throws RejectionListError, CommandFailedError or ShellError.
 */
export async function addRejections(shell: Shell, wanted: readonly Rejection[]): Promise<readonly Rejection[]> {
  const isNew = (rejection: Rejection, all: readonly Rejection[]) => !all.some((other) => isSameRejection(other, rejection));
  const unique = wanted.filter((rejection, index) => isNew(rejection, wanted.slice(0, index)));
  const before = await changeRejections(shell, (stored) => [...stored, ...unique.filter((rejection) => isNew(rejection, stored))]);
  return unique.filter((rejection) => isNew(rejection, before));
}

/**
 * Stores the automatic rejections of one rollback in place of the earlier ones that they explain.
 *
 * @returns False if they were stored already.
 * @throws RejectionListError, CommandFailedError or ShellError.
 */
export async function addFailedSet(shell: Shell, machine: string, set: readonly Rejection[]): Promise<boolean> {
  const unique = set.filter((member, index) => set.findIndex((other) => isSameRejection(member, other)) === index);
  const isIn = (stored: readonly Rejection[]): boolean => stored.some((one) => set.some((member) => isSameRejection(one, member)));
  const before = await changeRejections(shell, (stored) => {
    if (isIn(stored)) return stored;
    const replaced = listReplacedRejections(listAutomaticRejections(machine, stored), unique);
    return [...stored.filter((rejection) => !replaced.includes(rejection)), ...unique];
  });
  return !isIn(before);
}

/**
 * Removes rejections.
 *
 * @returns The rejections that were removed.
 * @throws RejectionListError, CommandFailedError or ShellError.
 */
export async function liftRejections(shell: Shell, isLifted: (rejection: Rejection) => boolean): Promise<readonly Rejection[]> {
  return (await changeRejections(shell, (stored) => stored.filter((rejection) => !isLifted(rejection)))).filter(isLifted);
}

/** A write is repeated if another one came between, as when several guests are rolled back at once. */
const maxWriteAttempts = 20;

/** @returns The list from before the change. */
async function changeRejections(
  shell: Shell,
  change: (stored: readonly Rejection[]) => readonly Rejection[],
): Promise<readonly Rejection[]> {
  const local = getLocalHost(shell);
  for (let attempt = 0; attempt < maxWriteAttempts; attempt++) {
    const text = await runQuery(local, fileQuery);
    const stored = parseRejections(text);
    if (!stored.known) throw new RejectionListError(stored.why);
    const changed = change(stored.value);
    const stdin = formatRejections(changed);
    if (stdin === formatRejections(stored.value)) return stored.value;
    if (changed.length > maxRejections || Buffer.byteLength(stdin) > maxFileBytes)
      throw new RejectionListError(`${rejectionsPath} is full; lift the rejections that are no longer needed`);
    if (!parseRejections(stdin).known) throw new Error('an invalid rejection was about to be stored');
    const checksum = createHash('sha256')
      .update(text ?? '')
      .digest('hex');
    const argv = ['sh', '-c', replaceRejectionsScript, 'write-rejections', rejectionsPath, checksum] as const;
    const result = await shell.run(local.host, { ...mutatingCommand(commandTimeoutsMs.pmxcfsWrite, ...argv), stdin });
    if (result.exitCode === 0) return stored.value;
    if (result.exitCode !== 3) throw new CommandFailedError(local.host.name, argv, result);
  }
  throw new RejectionListError(`${rejectionsPath} keeps changing; try again`);
}
