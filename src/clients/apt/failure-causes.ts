/** Why apt or dpkg failed. Their own last lines only report that a script of a package failed. */
import { findErrorLines, isGenericFailureLine, getLastInformativeLines } from '../core/error-lines.ts';

/** A question about a configuration file may precede it on the same line. */
const dpkgErrorPattern = /dpkg: error processing (?:package |archive )?(\S+) \(--/;

/** dpkg prints this when it begins with the next package; the output of its script follows. */
const packageStartPattern =
  /^(?:(?:Setting up|Unpacking|Removing|Purging configuration files for|Processing triggers for) \S+ \(.*\.\.\.$|Preparing to unpack |Selecting previously |\(Reading database |dpkg: |Errors were encountered)/;

/** @param lines without timestamps @returns one reason for each package that failed by itself; empty if apt and dpkg report no error */
export function findPackageFailureCauses(lines: readonly string[]): readonly string[] {
  const failed = lines.flatMap((line, at) => {
    const [, subject] = dpkgErrorPattern.exec(line) ?? [];
    return subject === undefined ? [] : explainPackageFailure(subject, lines, at);
  });
  if (failed.length > 0) return failed;
  const ways = [findFatalDpkgError, findDependencyProblem, findUnmetDependencies, findAptHookRefusal, findAptErrors];
  return ways.map((way) => way(lines)).find((causes) => causes.length > 0) ?? [];
}

/** @returns the package that dpkg was working on when the log ends, as when it was killed */
export function findPackageInProgress(lines: readonly string[]): readonly string[] {
  return lines.slice(-1).filter((line) => packageStartPattern.test(line));
}

/**
 * Whether dpkg, or a script that it ran, was killed by a signal. "Broken pipe" does not count: it comes from a full disk, and a second attempt would
 * not help.
 */
export function wasDpkgKilled(log: string): boolean {
  return /was killed by signal(?! \(Broken pipe\))|received signal|was interrupted/.test(log);
}

/** @param at the line of dpkg's verdict; its reason is on the next line */
function explainPackageFailure(subject: string, lines: readonly string[], at: number): readonly string[] {
  const next = lines[at + 1] ?? '';
  const own = next.startsWith(' ') ? next.trim() : '';
  // It failed because another package did.
  if (/^dependency problems/.test(own)) return [];
  // An archive has a number in front if apt passes many.
  const name = subject.replace(/^.*\/(\d+-)?/, '').replace(/_.*/s, '');
  const words = getPackageOutput(lines, at);
  const causes = /^$|returned (an )?error/.test(own) ? findScriptCauses(words) : [withConffile(own, words)];
  return (causes.length > 0 || own === '' ? causes : [own]).map((cause) =>
    cause.split(/[\s:,]+/).includes(name) ? cause : `${name}: ${cause}`,
  );
}

/** The output since dpkg began with this package. */
function getPackageOutput(lines: readonly string[], at: number): readonly string[] {
  const before = lines.slice(0, at);
  return before.slice(before.map((line) => packageStartPattern.test(line)).lastIndexOf(true) + 1);
}

function findScriptCauses(words: readonly string[]): readonly string[] {
  const modules = findDkmsFailures(words);
  if (modules.length > 0) return modules;
  const causes = findErrorLines(words);
  const image = words.flatMap((line) => /^update-initramfs: Generating (\S+)/.exec(line)?.[1] ?? []).at(-1);
  if (image !== undefined && causes.length === 1)
    return causes.map((cause) => (cause.includes('/') ? cause : `${cause}, writing ${image}`));
  return causes.length > 0 ? causes : getLastInformativeLines(words, 1);
}

/** DKMS names the module only in the path of its log. */
function findDkmsFailures(words: readonly string[]): readonly string[] {
  return words.flatMap((line, at) => {
    const [, log = ''] = /^Consult (\/\S*make\.log)/.exec(line) ?? [];
    const [, name, version] = /\/dkms\/([^/]+)\/([^/]+)\//.exec(log) ?? [];
    if (name === undefined || version === undefined) return [];
    const [, kernel] = /kernel: (\S+)/.exec(words[at - 1] ?? '') ?? [];
    return [`DKMS cannot build ${name} ${version}${kernel === undefined ? '' : ` for kernel ${kernel}`}, see ${log}`];
  });
}

/** The unanswered question names the file. */
function withConffile(own: string, words: readonly string[]): string {
  const file = words.flatMap((line) => /^Configuration file '([^']+)'/.exec(line)?.[1] ?? []).at(-1);
  return /conffile prompt/.test(own) && file !== undefined ? `${own} for ${file}` : own;
}

/** dpkg itself failed. */
function findFatalDpkgError(lines: readonly string[]): readonly string[] {
  const at = lines.findIndex((line) => /dpkg(-[a-z]+)?: (unrecoverable fatal error|error: )/.test(line));
  if (at === -1) return [];
  const line = lines[at] ?? '';
  return [line.endsWith(':') ? (lines[at + 1]?.trim() ?? line) : line.replace(/^dpkg: error: /, '')];
}

/** A dependency is missing. */
function findDependencyProblem(lines: readonly string[]): readonly string[] {
  const at = lines.findIndex((line) => /^dpkg: dependency problems prevent /.test(line));
  if (at === -1) return [];
  const rest = lines.slice(at + 1);
  const end = rest.findIndex((line) => !line.startsWith(' '));
  const lack = rest.slice(0, end === -1 ? undefined : end);
  return lack.length === 0 ? [] : [lack.map((line) => line.trim()).join(' ')];
}

/** apt found no way, and lists on stdout what each package lacks. */
function findUnmetDependencies(lines: readonly string[]): readonly string[] {
  const at = lines.findIndex((line) => /^(The following packages have unmet dependencies|Unsatisfied dependencies):/.test(line));
  if (at === -1) return [];
  const rest = lines.slice(at + 1);
  const end = rest.findIndex((line) => !line.startsWith(' '));
  let subject = '';
  return rest.slice(0, end === -1 ? undefined : end).map((line) => {
    const [, name, lack = line] = /^ (\S+) : (.*)/.exec(line) ?? [];
    subject = name ?? subject;
    return `${subject}: ${lack}`;
  });
}

/** The hook that protects the package proxmox-ve. */
function findAptHookRefusal(lines: readonly string[]): readonly string[] {
  return lines.flatMap((line) => /\(pve-apt-hook\) (You are attempting .*)/.exec(line)?.[1] ?? []).slice(0, 1);
}

/** apt 3 checks signatures with Sequoia. */
const sqvErrorPattern = /Sub-process \S*sqv returned an error code/;

/** The text behind the last `because:` is the reason. */
function findSignatureErrors(lines: readonly string[]): readonly string[] {
  const refused = lines.flatMap((line) => {
    const [, repository, words] =
      /^[WE]: .*OpenPGP signature verification failed: (.+?): Sub-process \S*sqv returned an error code \(\d+\), error message is: (.+)/.exec(
        line,
      ) ?? [];
    const [what = '', ...reasons] = (words ?? '').split(/(?<!\s)\s+because: /);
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
  const telling = errors.filter((line) => !isGenericFailureLine(line) && !(refused.length > 0 && sqvErrorPattern.test(line)));
  // "is not signed" is a consequence of the error that prevented the check.
  const why = telling.filter((line) => !/is not signed\.$/.test(line));
  const unverified = lines.filter((line) => /^(W|E): GPG error: /.test(line));
  const causes = [...new Set([...refused, ...why, ...unverified])];
  if (causes.length > 0) return causes;
  if (telling.length > 0) return telling;
  const others = findErrorLines(lines);
  return others.length > 0 ? others : errors.slice(0, 1);
}
