/**
 * Turns any error into an exit code and a message that says what happened, gives the evidence and suggests the next step. All CLI errors
 * are formatted here.
 */
import { CommandFailedError, summarizeCommandOutput, UnparsableOutputError } from '../../clients/core/command.ts';
import { formatConfigProblem, type ConfigProblem } from '../../config/load.ts';
import { defaultConfigFile } from '../../config/source.ts';
import { InventoryBusyError } from '../../inventory/save.ts';
import { pluralize } from '../../model/text/format.ts';
import { posixQuote, posixQuoteAll } from '../../model/text/posix-quote.ts';
import { formatRevertCommand, describeTemporaryChange } from '../../model/run/temporary-change.ts';
import { PauseError } from '../../model/run/pause.ts';
import { ShellError, type ShellErrorKind } from '../../ports/shell.ts';
import { DiskFullError } from '../../ports/store.ts';
import { wrapWithIndent } from '../../report/terminal/text-layout.ts';
import { JournalDamagedError } from '../../engine/journal/journal.ts';
import { Exit, type ExitCode } from './exit-codes.ts';
import { InvalidConfigError, CommandRefusedError } from './errors.ts';
import { type ErrorCode } from './error-codes.ts';
import { cmd, joinText, rich, type RichText } from '../../model/text/rich-text.ts';

export interface ErrorExplanation {
  readonly headline: string;
  /** The evidence, such as a command's output. Empty if there is nothing to add to `headline`. */
  readonly evidence: string;
  readonly advice: RichText;
  readonly exit: ExitCode;
  readonly code: ErrorCode;
}

/** A full or read-only disk has stopped a run, which can be resumed. */
export class RunStoppedByDiskError extends Error {
  override readonly name = 'RunStoppedByDiskError';
  constructor(readonly explanation: ErrorExplanation) {
    super(explanation.evidence);
  }
}

/** Explains an error to the user. An error of an unexpected type is reported as a bug. */
export function explainError(error: unknown): ErrorExplanation {
  if (error instanceof CommandRefusedError)
    return { headline: error.headline, evidence: error.evidence, advice: error.advice, exit: error.exit, code: error.code };
  if (error instanceof InvalidConfigError)
    return {
      headline: `the configuration has ${pluralize(error.problems.length, 'problem')}; nothing was changed`,
      evidence: '',
      advice: rich`correct the file, then check it with: ${cmd`proxroll ${formatConfigOption(error.problems)}config check`}`,
      exit: Exit.usage,
      code: 'invalid-config',
    };
  if (error instanceof PauseError)
    return { ...error.reason, headline: `${error.reason.headline} [${error.code}]`, exit: Exit.paused, code: 'paused' };
  if (error instanceof ShellError) return explainShellFailure(error);
  if (error instanceof UnparsableOutputError)
    return {
      headline: `${error.host} returned output that proxroll cannot parse`,
      evidence: `\`${error.command}\`, ${error.field}: ${error.evidence}`,
      advice: rich`run that command on the node yourself; if its output looks right, make a bug report: ${cmd`proxroll bundle`}`,
      exit: Exit.blocked,
      code: 'unparsable-output',
    };
  if (error instanceof CommandFailedError)
    return {
      headline: `${error.argv[0] ?? 'a command'} failed on ${error.host}`,
      evidence: `\`${posixQuoteAll(error.argv)}\` exited with code ${error.answer.exitCode}: ${summarizeCommandOutput(error.answer)}`,
      advice: 'run that command on the node yourself and fix the error that it reports',
      exit: Exit.blocked,
      code: 'command-failed',
    };
  if (error instanceof JournalDamagedError)
    return {
      headline: `the journal of run ${error.run} cannot be read`,
      evidence: error.detail,
      advice: joinText(
        [
          ...(error.before?.temporaryChanges ?? []).map(
            (change) =>
              rich`${describeTemporaryChange(change)}, according to the part of the journal that is still readable; if this change is still in place, undo it with: ${formatRevertCommand(change)}`,
          ),
          `look at /var/lib/proxroll/runs/${error.run}, and move that folder away once you no longer need it`,
        ],
        '; ',
      ),
      exit: Exit.blocked,
      code: 'journal-damaged',
    };
  if (error instanceof InventoryBusyError)
    return { headline: error.message, evidence: '', advice: 'try again in a moment', exit: Exit.busy, code: 'busy' };
  if (error instanceof RunStoppedByDiskError) return { ...error.explanation, exit: Exit.paused };
  return explainUnwritableDisk(error, 'try again') ?? explainFileSystemError(error) ?? explainBug(error);
}

/** @param then - What to do once the disk can be written again. */
export function explainUnwritableDisk(error: unknown, then: RichText): ErrorExplanation | undefined {
  if (!(error instanceof Error)) return undefined;
  const { code, path = 'a file', message: evidence } = error as NodeJS.ErrnoException;
  const exit = Exit.blocked;
  if (error instanceof DiskFullError || code === 'ENOSPC' || code === 'EDQUOT') {
    const headline = `the disk that holds ${error instanceof DiskFullError ? '/var/lib/proxroll' : path} is full`;
    return { headline, evidence, advice: rich`free space there, then: ${then}`, exit, code: 'disk-unwritable' };
  }
  if (code !== 'EROFS') return undefined;
  return {
    headline: `${path} is on a read-only file system`,
    evidence,
    advice: rich`check dmesg for disk errors, then: ${then}`,
    exit,
    code: 'disk-unwritable',
  };
}

/** Returns the `-c FILE` option that a suggested command needs if the configuration is not in the default file. */
function formatConfigOption(problems: readonly ConfigProblem[]): string {
  const file = problems[0]?.file ?? defaultConfigFile;
  return file === defaultConfigFile ? '' : `-c ${posixQuote(file)} `;
}

const shellFailureMessages: Readonly<Record<ShellErrorKind, readonly [what: string, next: RichText]>> = {
  unreachable: ['cannot be reached over ssh', 'check that it is up, and that no firewall blocks its ssh port (ssh_port for a node)'],
  'host-key': [
    'presents an ssh host key that the cluster does not know',
    rich`if the node was reinstalled, run ${cmd`pvecm updatecerts`} on it; otherwise find out which machine answers at its address`,
  ],
  login: ['rejected the ssh login', rich`check ssh_user and ssh_keys: ${cmd`proxroll config show --all`}`],
  'no-answer': ['stopped answering', 'the command may still be running there; check the node before you do anything else'],
  'dry-run': ['was not changed', 'run without --dry-run to make the change'],
};

const sudoRefusalMessage = [
  'lacks the sudo rule for its ssh user',
  rich`let that user run every command without a password; for a node, install the rule that this command prints: ${cmd`proxroll config sudoers`}`,
] as const;

function explainShellFailure(error: ShellError): ErrorExplanation {
  const [headline, advice] = error.isSudoRefusal ? sudoRefusalMessage : shellFailureMessages[error.kind];
  return { headline: `${error.host} ${headline}`, evidence: error.message, advice, exit: Exit.blocked, code: 'ssh-failed' };
}

/** Explains file system errors. Returns `undefined` for a missing file under /var/lib/proxroll, which is reported as a bug instead. */
function explainFileSystemError(error: unknown): ErrorExplanation | undefined {
  if (!(error instanceof Error)) return undefined;
  const { code, path, message } = error as NodeJS.ErrnoException;
  const file = path ?? 'a file';
  if (code === 'EACCES' || code === 'EPERM')
    return {
      headline: `you do not have permission to access ${file}`,
      evidence: message,
      advice: 'run proxroll as root',
      exit: Exit.usage,
      code: 'file-inaccessible',
    };
  if (path !== undefined && code !== undefined && (code !== 'ENOENT' || !path.startsWith('/var/lib/proxroll/')))
    return {
      headline: `${path} cannot be accessed`,
      evidence: message,
      advice: 'check the path with ls -ld and look for disk errors in dmesg, then try again',
      exit: Exit.usage,
      code: 'file-inaccessible',
    };
  return undefined;
}

function explainBug(error: unknown): ErrorExplanation {
  return {
    headline: 'this is a bug in proxroll',
    evidence: error instanceof Error ? `${error.name}: ${error.message}` : String(error),
    advice: rich`check the state of the run: ${cmd`proxroll status`}; then repeat the command with --debug and report its output to proxroll's maintainers`,
    exit: Exit.bug,
    code: 'bug',
  };
}

export interface ErrorFormatOptions {
  readonly width: number;
  /** If true, the stack trace of a bug is included. */
  readonly debug: boolean;
}

/** Formats an error for stderr. The text ends with a line break. */
export function formatCliError(error: unknown, { width, debug }: ErrorFormatOptions): string {
  const explanation = explainError(error);
  const problems = error instanceof InvalidConfigError ? error.problems.map(formatConfigProblem) : [];
  const stack = debug && explanation.exit === Exit.bug ? listStackLines(error) : [];
  return [
    ...wrapWithIndent('proxroll: ', explanation.headline, width),
    ...problems.map((problem) => `  ${problem}`),
    ...(explanation.evidence === '' ? [] : wrapWithIndent('    seen: ', explanation.evidence, width)),
    ...(explanation.advice === '' ? [] : wrapWithIndent('    next: ', explanation.advice, width)),
    ...stack,
    '',
  ].join('\n');
}

/** Returns the stack traces of an error and of all its causes, because the outermost error often does not show the real problem. */
function listStackLines(error: unknown): readonly string[] {
  if (!(error instanceof Error)) return [];
  return [
    ...(error.stack ?? error.message).split('\n'),
    ...(error.cause === undefined ? [] : ['caused by:', ...listStackLines(error.cause)]),
  ];
}
