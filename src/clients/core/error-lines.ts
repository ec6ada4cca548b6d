/**
 * Finds the lines in a log that give the reason. Packages and guests bring programs that cannot all be known, so lines are rated by their words: a
 * line that names the problem counts more than one that only reports a failure.
 */

/** These decide: other messages are consequences. */
const rootCausePattern =
  /No space left on device|Read-only file system|Disk quota exceeded|Cannot allocate memory|Input\/output error|killed by the OOM killer/i;

const errorPattern =
  /\b(error|fatal|fail(s|ed|ure)?|cannot|can't|could not|couldn't|unable|no such|not found|does not exist|doesn't exist|already exists|missing|not (available|supported|permitted|allowed)|unsupported|invalid|denied|refused|reset by peer|broken pipe|timed out|timeout|killed|no route|unreachable|corrupt(ed)?|busy|locked|expired|aborted)\b|(Error|Exception)\b|^(\[\S+\] )?kvm: /i;

/** Lines that report a failure without a reason: summaries, or pointers to another log. */
const genericFailurePatterns: readonly RegExp[] = [
  // The caller of the program that failed.
  /^run-parts: .* exited with return code/,
  /^Failed to process \/etc\/kernel\//,
  /^(Job for \S+ (failed|canceled)|See "?systemctl status |invoke-rc\.d: initscript |Could not execute systemctl:)/,
  /^(systemd\[1\]: |\s+(Active|Process|Main PID|Loaded): )/,
  /^(mkinitramfs failure|update-initramfs: failed for )/,
  /^(Error! One or more modules failed|Refer to previous errors|dkms: autoinstall for kernel: .* failed|Autoinstall on \S+ failed)/,
  /^(Failed: grub-install|You must correct your GRUB install devices)/,
  /^(BEGIN failed|Compilation failed in require|Traceback )/,
  // apt and dpkg.
  /^(Sub-process |Problem executing scripts|Failure running script|Some (index )?files failed to download|Unable to fetch some archives)/,
  /^(Unable to correct problems|Broken packages|Unmet dependencies|The following information from --solver)/,
  /^Error, pkgProblemResolver::Resolve generated breaks/,
  /^(Errors were encountered while processing|dpkg: too many errors)/,
  // qm, pct and pvesh.
  /^400 Parameter verification failed|^\S+ [^<]*<\w+>.*\[OPTIONS\]/,
  /^(migration (aborted|problems|finished with problems)|aborting\b|too many query migrate failures)/,
  /^(remote command failed with exit code|start failed: QEMU exited|startup for container '\d+' failed|mounting container failed|unexpected status$)/,
  /^(can't migrate (VM|CT) - check log|Problem found while scanning volumes - can't migrate (VM|CT) - check log)/,
  /^(storage migration for '[^']*' to storage '[^']*' failed - )?command '.*' failed: (exit code|got signal) \d+$/,
  /^(Can't connect to destination address|writing to tunnel failed|send\/receive failed, cleaning up)/,
  /^kvm: .*: network script \S+ failed with status /,
  /^\s*dmesg\(1\) may have more information/,
  /^(run_buffer|lxc_init|__lxc_start): \d+ /,
];

/** Sound like errors, and occur when all is well. */
const harmlessPatterns: readonly RegExp[] = [
  /^# /,
  /^run-parts: executing /,
  /^I: /,
  /^conntrack state migration not supported/,
  /^VM isn't running\. Doing offline migration/,
  /^setupcon is missing/,
  // A storage plugin of a third party (PVE::Storage).
  /^Plugin "[^"]+" is implementing an older storage API/,
  /^(debconf: (\(|unable to initialize frontend|falling back|delaying)|dpkg-preconfigure: unable to re-open stdin)/,
  /^(perl: warning:|locale: Cannot set|Use of uninitialized value)/,
  /^invoke-rc\.d: policy-rc\.d denied/,
];

const warningPattern = /^(\[\S+\] |\S+: )?(W:|WARN\b|WARNING\b|warning:)/i;

/** Prefixes of errors of apt, qm and pct, and of migrations. None gives a reason. */
const errorPrefix =
  /^((TASK )?ERROR:( |$)|Error:( |$)|[EW]:( |$)|migration aborted( \(duration [\d:]+\))?: |online migrate failure - |error - )+/;

/** Prefix for output of the target of a migration. */
const targetNodePrefix = /^\[[^\]\s]+\] /;

export function stripErrorPrefix(line: string): string {
  return line.trim().replace(errorPrefix, '');
}

/** Whether a line reports a failure without a reason. */
export function isGenericFailureLine(line: string): boolean {
  const words = line.replace(errorPrefix, '').replace(targetNodePrefix, '');
  return genericFailurePatterns.some((pattern) => pattern.test(words));
}

/**
 * @param lines without timestamps @returns the first and the last of the best lines: the reason comes first if others summarise it, and last if
 * earlier errors were ignored. Empty if no line gives a reason
 */
export function findErrorLines(lines: readonly string[]): readonly string[] {
  const heard = lines.filter((line) => (errorPattern.test(line) || rootCausePattern.test(line)) && isInformativeLine(line));
  const final = heard.find((line) => rootCausePattern.test(line));
  if (final !== undefined) return [stripErrorPrefix(final)];
  const plain = heard.filter((line) => !warningPattern.test(line));
  const [first, ...others] = plain.length > 0 ? plain : heard.slice(-1);
  return [first, others.at(-1)].flatMap((line) => (line === undefined ? [] : stripErrorPrefix(line)));
}

/** @returns the last lines, if none looks like an error */
export function getLastInformativeLines(lines: readonly string[], atMost: number): readonly string[] {
  const words = lines.filter(isInformativeLine);
  return (words.length > 0 ? words.slice(-atMost) : lines.filter(isGenericFailureLine).slice(0, 1)).map(stripErrorPrefix);
}

export function isInformativeLine(line: string): boolean {
  return !isGenericFailureLine(line) && !harmlessPatterns.some((pattern) => pattern.test(line));
}
