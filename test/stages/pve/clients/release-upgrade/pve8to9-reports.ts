/** Builds a report in the format of `pve8to9` from messages such as `WARN: text`. */
export function buildPve8to9Report(...messages: readonly string[]): string {
  const all = ['PASS: version is new enough', ...messages];
  const count = (pattern: RegExp) => all.filter((message) => pattern.test(message)).length;
  return `= MISCELLANEOUS CHECKS =

Checking something..
${all.join('\n')}

= SUMMARY =

TOTAL:    ${all.length - count(/^INFO/)}
PASSED:   ${count(/^PASS/)}
SKIPPED:  ${count(/^SKIP/)}
WARNINGS: ${count(/^WARN/)}
FAILURES: ${count(/^FAIL/)}
`;
}
