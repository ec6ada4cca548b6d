/** Reads the results of health checks that earlier releases stored as sentences. */

/** Release 0.5.0 also stored a failure if the canary had never been restarted. Only these words distinguish such a record. */
export function wasOldCanaryNeverTried(failure: string): boolean {
  return /^the canary (?:vm|ct) \d+(?: \(\S+\))? (?:could not be restarted|is not running|cannot be tried) on /.test(failure);
}

/** Baselines written by 0.3.0 hold these sentences instead of keys, so the patterns must never change. */
const diskSentences: readonly (readonly [check: string, pattern: RegExp])[] = [
  ['raid-complete', /^array (.*) has all of its disks$/],
  ['btrfs-complete', /^(.*) has all of its devices$/],
  ['btrfs-error-free', /^(.*) has no errors$/],
  ['smart-passed', /^(.*) reports itself healthy$/],
];

/** A key stays the same. */
export function toDiskCheckKey(entry: string): string {
  for (const [check, pattern] of diskSentences) {
    const subject = pattern.exec(entry)?.[1];
    if (subject !== undefined) return `${check}:${subject}`;
  }
  return entry;
}

interface OldKernelErrors {
  readonly errors: readonly string[];
  readonly hasMore: boolean;
  readonly otherDamage: string | undefined;
}

/** Releases up to 0.6.0 kept only a sentence with the first three errors of a kernel. */
export function parseOldKernelErrors(detail: string): OldKernelErrors | undefined {
  const quoted = /^new kernel errors on \S+: (.*)/.exec(detail)?.[1];
  if (quoted === undefined) return undefined;
  return { errors: quoted.split(' / '), hasMore: / and \d+ more/.test(quoted), otherDamage: /; (?:earlier: )?(.*)/.exec(quoted)?.[1] };
}
