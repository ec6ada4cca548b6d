/**
 * Finds out from a log why apt or dpkg failed. The last lines of the log are rarely enough, because they usually only say that a package
 * script failed.
 */
import { findErrorLines, isFailureLineWithoutCause, getLastInformativeLines, isInformativeLogLine } from '../core/error-lines.ts';

/**
 * Matches dpkg's error for one package. The pattern is not anchored, because a prompt about a configuration file may precede the error on
 * the same line.
 */
const dpkgErrorPattern = /dpkg: error processing (?:package |archive )?(\S+) \(--/;

/** dpkg prints one of these lines when it starts on the next package. The output of the package's script follows. */
const packageStartPattern =
  /^(?:(?:Setting up|Unpacking|Removing|Purging configuration files for|Processing triggers for) \S+ \(.*\.\.\.$|Preparing to unpack |Selecting previously |\(Reading database |dpkg: |Errors were encountered)/;

/**
 * Extracts the causes of a failure from the log of apt or dpkg.
 *
 * @param lines Log lines without timestamps.
 * @returns one cause for each package that failed other than through a dependency, or an empty list if the log has no error.
 */
export function findPackageFailureCauses(lines: readonly string[]): readonly string[] {
  const failed = lines.flatMap((line, index) => {
    const [, subject] = dpkgErrorPattern.exec(line) ?? [];
    return subject === undefined ? [] : explainPackageFailure(subject, lines, index);
  });
  if (failed.length > 0) return failed;
  const finders = [findFatalDpkgError, findDependencyProblem, findUnmetDependencies, findAptHookRefusal, findAptErrors];
  return finders.map((finder) => finder(lines)).find((causes) => causes.length > 0) ?? [];
}

/** Returns the log's last line if it shows dpkg starting work on a package. A log ends with such a line if dpkg was killed. */
export function findLogLineWhereDpkgWasKilled(lines: readonly string[]): readonly string[] {
  return lines.slice(-1).filter((line) => packageStartPattern.test(line));
}

/**
 * Returns whether dpkg or a package script was killed by a signal. SIGPIPE ("Broken pipe") is excluded, because it indicates a full disk,
 * for which a retry would not help.
 */
export function wasDpkgKilled(log: string): boolean {
  return /was killed by signal(?! \(Broken pipe\))|received signal|was interrupted/.test(log);
}

/**
 * Explains why dpkg failed on one package.
 *
 * @param index The index of the line with dpkg's error message. The reason is on the next line.
 */
function explainPackageFailure(subject: string, lines: readonly string[], index: number): readonly string[] {
  const next = lines[index + 1] ?? '';
  const reason = next.startsWith(' ') ? next.trim() : '';
  // A package with "dependency problems" is not reported, because it only failed as a result of another package's failure.
  if (/^dependency problems/.test(reason)) return [];
  // When apt passes many archives to dpkg, it prefixes their file names with a number.
  const name = subject.replace(/^.*\/(\d+-)?/, '').replace(/_.*/s, '');
  const output = getPackageOutput(lines, index);
  const causes = /^$|returned (an )?error/.test(reason) ? findScriptCauses(output) : [withConffile(reason, output)];
  return (causes.length > 0 || reason === '' ? causes : [reason]).map((cause) =>
    cause.split(/[\s:,]+/).includes(name) ? cause : `${name}: ${cause}`,
  );
}

/** Returns the log lines from the point where dpkg started on the failed package up to its error message at `index`. */
function getPackageOutput(lines: readonly string[], index: number): readonly string[] {
  const before = lines.slice(0, index);
  return before.slice(before.map((line) => packageStartPattern.test(line)).lastIndexOf(true) + 1);
}

function findScriptCauses(output: readonly string[]): readonly string[] {
  const modules = findDkmsFailures(output);
  if (modules.length > 0) return modules;
  const causes = findErrorLines(output);
  const image = output.flatMap((line) => /^update-initramfs: Generating (\S+)/.exec(line)?.[1] ?? []).at(-1);
  if (image !== undefined && causes.length === 1)
    return causes.map((cause) => (cause.includes('/') ? cause : `${cause}, writing ${image}`));
  if (causes.length > 0) return causes;
  // invoke-rc.d prints the status of a failed service. Without log lines, that ends with an indented field such as `CPU: 99ms`.
  const failedJob = findFailedServiceJob(output);
  const endsWithField = output.filter(isInformativeLogLine).at(-1)?.startsWith(' ') === true;
  return failedJob !== undefined && endsWithField ? [failedJob] : getLastInformativeLines(output, 1);
}

/** The message of systemctl says more than that of invoke-rc.d, but is sometimes missing from the unit's journal. */
function findFailedServiceJob(output: readonly string[]): string | undefined {
  const jobs = output.flatMap((line) => /^Job for (\S+ failed[^.]*)/.exec(line)?.[1] ?? []);
  const actions = output.flatMap((line) => {
    const [, service, action = ''] = /^invoke-rc\.d: initscript (\S+), action "(\S+)" failed/.exec(line) ?? [];
    return service === undefined ? [] : `service ${service} failed to ${action}`;
  });
  return jobs.at(-1) ?? actions.at(-1);
}

/** Finds failed DKMS builds. The module's name is taken from the path of its build log, because DKMS does not print the name elsewhere. */
function findDkmsFailures(output: readonly string[]): readonly string[] {
  return output.flatMap((line, index) => {
    const [, log = ''] = /^Consult (\/\S*make\.log)/.exec(line) ?? [];
    const [, name, version] = /\/dkms\/([^/]+)\/([^/]+)\//.exec(log) ?? [];
    if (name === undefined || version === undefined) return [];
    const [, kernel] = /kernel: (\S+)/.exec(output[index - 1] ?? '') ?? [];
    return [`DKMS cannot build ${name} ${version}${kernel === undefined ? '' : ` for kernel ${kernel}`}, see ${log}`];
  });
}

/**
 * Adds the file name to dpkg's error about a configuration file prompt. The error itself does not name the file, so the name is taken from
 * the prompt.
 */
function withConffile(reason: string, output: readonly string[]): string {
  const file = output.flatMap((line) => /^Configuration file '([^']+)'/.exec(line)?.[1] ?? []).at(-1);
  return /conffile prompt/.test(reason) && file !== undefined ? `${reason} for ${file}` : reason;
}

/** Finds an error in dpkg itself, as opposed to an error in a package. */
function findFatalDpkgError(lines: readonly string[]): readonly string[] {
  const index = lines.findIndex((line) => /dpkg(-[a-z]+)?: (unrecoverable fatal error|error: )/.test(line));
  if (index === -1) return [];
  const line = lines[index] ?? '';
  return [line.endsWith(':') ? (lines[index + 1]?.trim() ?? line) : line.replace(/^dpkg: error: /, '')];
}

function findDependencyProblem(lines: readonly string[]): readonly string[] {
  const index = lines.findIndex((line) => /^dpkg: dependency problems prevent /.test(line));
  if (index === -1) return [];
  const rest = lines.slice(index + 1);
  const end = rest.findIndex((line) => !line.startsWith(' '));
  const missing = rest.slice(0, end === -1 ? undefined : end);
  return missing.length === 0 ? [] : [missing.map((line) => line.trim()).join(' ')];
}

/** Extracts the missing dependencies, which apt lists on stdout when it cannot resolve them. */
function findUnmetDependencies(lines: readonly string[]): readonly string[] {
  const index = lines.findIndex((line) => /^(The following packages have unmet dependencies|Unsatisfied dependencies):/.test(line));
  if (index === -1) return [];
  const rest = lines.slice(index + 1);
  const end = rest.findIndex((line) => !line.startsWith(' '));
  let subject = '';
  return rest.slice(0, end === -1 ? undefined : end).map((line) => {
    const [, name, missing = line] = /^ (\S+) : (.*)/.exec(line) ?? [];
    subject = name ?? subject;
    return `${subject}: ${missing}`;
  });
}

/** Finds the message with which pve-apt-hook refuses an operation that would remove the `proxmox-ve` package. */
function findAptHookRefusal(lines: readonly string[]): readonly string[] {
  return lines.flatMap((line) => /\(pve-apt-hook\) (You are attempting .*)/.exec(line)?.[1] ?? []).slice(0, 1);
}

/** Matches a failed signature check by `sqv`, the Sequoia PGP tool with which apt 3 verifies repositories. */
const sqvErrorPattern = /Sub-process \S*sqv returned an error code/;

/**
 * Finds the reasons why repository signatures were rejected. The verifier `sqv` prints a chain of causes, and the root cause follows the
 * last `because:`.
 */
function findSignatureErrors(lines: readonly string[]): readonly string[] {
  const refused = lines.flatMap((line) => {
    const [, repository, output] =
      /^[WE]: .*OpenPGP signature verification failed: (.+?): Sub-process \S*sqv returned an error code \(\d+\), error message is: (.+)/.exec(
        line,
      ) ?? [];
    const [what = '', ...reasons] = (output ?? '').split(/(?<!\s)\s+because: /);
    const reason = reasons.at(-1);
    if (repository === undefined) return [];
    return [`${repository}: ${reason === undefined ? what : `${what.replace(/:\s.*/, '')}: ${reason}`}`];
  });
  return [...new Set(refused)];
}

function findAptErrors(lines: readonly string[]): readonly string[] {
  const errors = lines.filter((line) => /^(E|Error): /.test(line));
  if (errors.length === 0) return [];
  const refused = findSignatureErrors(lines);
  const informative = errors.filter((line) => !isFailureLineWithoutCause(line) && !(refused.length > 0 && sqvErrorPattern.test(line)));
  // apt also prints "is not signed" when another error prevented the signature check, so that other error is preferred.
  const primary = informative.filter((line) => !/is not signed\.$/.test(line));
  const unverified = lines.filter((line) => /^(W|E): GPG error: /.test(line));
  // apt repeats a failed download for each repository and file.
  const [, ...repeated] = primary.filter((line) => /^(E|Error): Failed to fetch /.test(line));
  const causes = [...new Set([...refused, ...primary, ...unverified])].filter((line) => !repeated.includes(line));
  if (causes.length > 0) return causes;
  if (informative.length > 0) return informative;
  const others = findErrorLines(lines);
  return others.length > 0 ? others : errors.slice(0, 1);
}
