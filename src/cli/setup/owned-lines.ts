/**
 * Separates the lines that `proxroll setup` owns from the rest of the configuration file. A line is setup's while it stands below setup's
 * heading exactly as the record has it. Every other byte is the owner's, and so is a section's key while the owner has a line in it.
 */
import { isDeepStrictEqual } from 'node:util';
import { parseConfigText } from '../../config/load.ts';
import { formatEntryLine, formatSetupBlock, groupEntriesByLine, scanLines, type SetupEntry } from '../../config/setup-entries.ts';
import { chosenStorageComment, isSuggestedBackupLine, setupEnding, setupHeading } from '../../config/suggested-lines.ts';
import { findConfigKeyPosition } from '../../config/source.ts';
import { findUnrecordedSetup } from '../../upgrade/setup-lines.ts';
import { chooseNight } from '../config-suggest/schedule-lines.ts';
import type { SiteSurvey } from '../config-suggest/site-survey.ts';
import { chooseGroupProtection, chooseGuestProtection } from '../config-suggest/snapshot-or-backup.ts';
import { findNameKey } from '../config-suggest/guest-lines.ts';
import type { SetupRecord, SetupRecordFile } from './setup-actions.ts';

export interface OwnedLines {
  /** It has only the entries that are still in the file, and is missing if setup has never written it. */
  readonly record: SetupRecord | undefined;
  /** The indexes of setup's lines, with its comments and empty lines. */
  readonly removed: ReadonlySet<number>;
  /** The indexes of the lines that have become the owner's, but whose backup storage setup has chosen. */
  readonly unconfirmed: ReadonlySet<number>;
}

const nothingOwned: OwnedLines = { record: undefined, removed: new Set(), unconfirmed: new Set() };

export function findOwnedLines(survey: SiteSurvey, { current, pending }: SetupRecordFile): OwnedLines {
  const { text } = survey.existing;
  const isWritten = ({ entries }: SetupRecord): boolean =>
    entries.length === 0 ? !text.includes(setupHeading) : text.includes(formatSetupBlock(entries).join('\n'));
  const record = pending !== undefined && isWritten(pending) ? pending : current;
  // A record is about another file once the owner has deleted all that setup wrote.
  const isRecorded = record !== undefined && (text.includes(setupHeading) || record.entries.length === 0);
  const unrecorded = isRecorded && record.entries.length > 0 ? undefined : findUnrecordedSetup(text, listPresentChoices(survey));
  const found = unrecorded ?? (isRecorded ? findRecordedSetup(text, record) : undefined);
  if (found === undefined) return nothingOwned;
  const lines = scanLines(text.split('\n'));
  const removed = new Set(found.ownLines);
  for (const [index, { kind, parents }] of [...lines.entries()].reverse())
    if (!removed.has(index) && (kind === 'entry' || kind === 'section')) for (const parent of parents) removed.delete(parent);
  const owned = { record: found.record, removed, unconfirmed: listUnconfirmedLines(survey, removed) };
  // Indentation can mislead, for example inside a block scalar.
  const isSame = isDeepStrictEqual(readSettings(rewriteText(text, owned, found.asWritten)), readSettings(text));
  return isSame ? owned : { ...nothingOwned, record: { ...found.record, entries: [] } };
}

/** JSON drops the positions in the file. */
function readSettings(text: string): unknown {
  const loaded = parseConfigText(text, '');
  return 'config' in loaded ? JSON.parse(JSON.stringify(loaded.config)) : undefined;
}

function findRecordedSetup(text: string, record: SetupRecord): NonNullable<ReturnType<typeof findUnrecordedSetup>> {
  const lines = scanLines(text.split('\n'));
  const start = lines.map((line) => line.text).lastIndexOf(setupHeading);
  const ending = lines.findIndex((line, index) => index > start && line.text === setupEnding);
  const end = ending < 0 ? lines.length - 2 : ending;
  const written = new Map(
    groupEntriesByLine(record.entries).map((parts) => [[...parts[0].section, formatEntryLine(parts)].join('\n'), parts]),
  );
  const decoration = new Set(formatSetupBlock(record.entries).map((line) => line.trim()));
  const [ownLines, entries] = [[] as number[], [] as SetupEntry[]];
  for (const [index, { kind, section, text: line }] of lines.entries()) {
    if (start < 0 || index > end || index < start - (kind === 'blank' ? 1 : 0)) continue;
    const parts = written.get([...section, line].join('\n'));
    if (kind === 'entry' ? parts !== undefined : decoration.has(line)) ownLines.push(index);
    entries.push(...(parts ?? []));
  }
  return { ownLines, record: { ...record, entries }, asWritten: entries };
}

function listPresentChoices({ site, profiles }: SiteSurvey): Parameters<typeof findUnrecordedSetup>[1] {
  const protections = [chooseGroupProtection(site), ...profiles.map((profile) => chooseGuestProtection(profile, site))];
  return {
    ...chooseNight(site),
    storages: protections.flatMap(({ backup }) => backup || []),
  };
}

function listUnconfirmedLines({ site, profiles, existing }: SiteSurvey, removed: ReadonlySet<number>): ReadonlySet<number> {
  const lines = existing.text.split('\n');
  return new Set(
    profiles.flatMap(({ guest }) =>
      [`${guest.vmid}`, findNameKey(guest, site) ?? ''].flatMap((key) => {
        if (!Object.hasOwn(site.config.guests.patch, key)) return [];
        const { line = 0 } = findConfigKeyPosition(site.config, ['guests', 'patch', key, 'backup']);
        const isMarked = removed.has(line - 1) || lines[line - 2]?.trim() === chosenStorageComment;
        return !isMarked && isSuggestedBackupLine(existing.text, line, guest.vmid) ? line - 1 : [];
      }),
    ),
  );
}

/** Returns the file's text without setup's lines, and with these entries at its end. */
export function rewriteText(text: string, owned: OwnedLines, entries: readonly SetupEntry[]): string {
  return new TextDecoder().decode(rewriteBytes(Buffer.from(text), owned, entries));
}

/** The owner's lines keep their bytes and line endings, and the file keeps its byte-order mark. */
export function rewriteBytes(bytes: Uint8Array, { removed, unconfirmed }: OwnedLines, entries: readonly SetupEntry[]): Uint8Array {
  const [, mark = '', body = ''] = /^(\xef\xbb\xbf)?([^]*)$/.exec(Buffer.from(bytes).toString('latin1')) ?? [];
  const lineBreak = /\r\n|\r|\n/.exec(body)?.[0] ?? '\n';
  const kept = (body.match(/[^\r\n]*(?:\r\n|\r|\n)|[^\r\n]+/g) ?? [])
    .map((line, index) => (unconfirmed.has(index) ? `${/^ */.exec(line)?.[0]}${chosenStorageComment}${lineBreak}${line}` : line))
    .filter((_, index) => !removed.has(index))
    .join('');
  const block = formatSetupBlock(entries);
  const gap = kept === '' ? [] : /[\r\n]$/.test(kept) ? [''] : ['', ''];
  const added = block.length === 0 ? '' : [...gap, ...block, ''].join(lineBreak);
  return Buffer.concat([Buffer.from(mark + kept, 'latin1'), Buffer.from(added)]);
}
