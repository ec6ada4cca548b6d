/** Fetches package changelogs. Not every repository provides them. */
import { compareVersions } from '../../model/packages/version.ts';
import { readOnlyCommand } from '../core/command.ts';
import { textQuery, type Query } from '../core/query.ts';

/** This timeout allows for apt downloading the changelog over the network. */
const changelogTimeoutMs = 20_000;

/**
 * Returns the changelog entries that are newer than the installed version, newest first. It does not take apt's lock. Source: `man apt-get`
 * (changelog), `man deb-changelog`.
 *
 * @param from The installed version. For a new package it is `undefined`, and only the newest entry is returned.
 */
export function changelogQuery(name: string, to: string, from: string | undefined): Query<string> {
  const timeoutOptions = ['-o', 'Acquire::Retries=0', '-o', 'Acquire::http::Timeout=10', '-o', 'Acquire::https::Timeout=10'];
  return textQuery(readOnlyCommand(changelogTimeoutMs, 'apt-get', '-qq', ...timeoutOptions, 'changelog', '--', `${name}=${to}`), (text) =>
    getChangelogSince(text, from),
  );
}

export function getChangelogSince(text: string, from: string | undefined): string {
  const entries = text.split(/^(?=[a-z0-9][a-z0-9.+-]* \([^)\n]+\) )/m).filter((entry) => /^\S+ \(/.test(entry));
  const newer = from === undefined ? entries.slice(0, 1) : entries.filter((entry) => compareVersions(parseEntryVersion(entry), from) > 0);
  return newer.join('').trimEnd();
}

function parseEntryVersion(entry: string): string {
  return /^\S+ \(([^)]+)\)/.exec(entry)?.[1] ?? '';
}
