/**
 * What apt is doing, from its status channel. Source: apt's README.progress-reporting, apt-pkg/install-progress.cc; seen with apt 2.6. Its file is
 * emptied by the next upgrade, and gone after a reboot.
 */
import { isValidPackageName } from '../../../model/text/untrusted-text.ts';
import type { AptProgress } from '../../../model/run/progress.ts';
import type { Argv } from '../../../ports/shell.ts';
import { readOnlyCommand, commandTimeoutsMs } from '../../../clients/core/command.ts';
import { matchOrThrow, optionalFileQuery, type Query, type OutputOrigin } from '../../../clients/core/query.ts';

export const aptStatusFile = '/run/proxroll-apt';

/** apt fails if it cannot write there (seen with apt 2.6), so one line is tried first. */
export const aptStatusWrapperScript = 'to=$1; shift; echo >"$to" || to=/dev/null; exec "$@" 3>"$to"';

/** The same program, which also tells what it is doing. */
export function withAptStatusOutput([program, ...rest]: Argv): Argv {
  return ['sh', '-c', aptStatusWrapperScript, 'apt-status', aptStatusFile, program, '-o', 'APT::Status-Fd=3', ...rest];
}

/** The last line, after how many packages were begun to be unpacked, and to be set up: apt itself only tells a percentage. */
export const aptStatusAwkScript = [
  '/^(pm|dl)status:/ && !/^pmstatus:dpkg-exec:/ { last = substr($0, 1, 400) }',
  '/^pmstatus:[^:]*:[^:]*:Preparing [^ ]+( [(]|$)/ { unpacked++ }',
  '/^pmstatus:[^:]*:[^:]*:Preparing to configure / { configured++ }',
  'END { print unpacked + 0, configured + 0, last }',
].join('\n');

/** Nothing if apt has not said anything yet, or was started without a status channel. */
export const aptStatusQuery: Query<AptProgress | undefined> = optionalFileQuery(
  readOnlyCommand(commandTimeoutsMs.file, 'awk', aptStatusAwkScript, aptStatusFile),
  undefined,
  parseAptProgress,
);

/** Under `LC_ALL=C`. */
const aptActionPatterns: readonly (readonly [RegExp, AptProgress['action']])[] = [
  [/^(Preparing to configure|Configuring|Installed) /, 'setting up'],
  [/^(Preparing for removal of|Removing|Removed|Preparing to completely remove|Completely remov(ing|ed)) /, 'removing'],
  [/^Running post-installation trigger /, 'running triggers of'],
  [/^(Preparing|Unpacking|Installing) /, 'unpacking'],
];

export function parseAptProgress(text: string, source: OutputOrigin): AptProgress | undefined {
  const [unpacked, configured, last] = matchOrThrow(text, /^(\d{1,6}) (\d{1,6}) (.*)$/m, 'what apt does', source);
  const [, file, of] = /^dlstatus:\d+:[\d.]+:Retrieving file (\d{1,6}) of (\d{1,6})/.exec(last) ?? [];
  if (file !== undefined) return { action: 'downloading', count: Number(file), of: Number(of) };
  const [, name = '', says = ''] = /^pmstatus:([^:]*):[\d.]+:(.*)$/.exec(last) ?? [];
  const action = aptActionPatterns.find(([form]) => form.test(says))?.[1];
  if (action === undefined || !isValidPackageName(name)) return undefined;
  const count = action === 'unpacking' ? Number(unpacked) : action === 'setting up' ? Number(configured) : 0;
  return { action, name, ...(count === 0 ? {} : { count }) };
}
