/** Tests a check by everything that it reports, where a table of `check-table.ts` looks at one finding's severity and texts. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Finding } from '../../../../src/model/run/finding.ts';
import type { CheckName, PreflightScope } from '../../../../src/stages/pve/preflight-checks/preflight.ts';
import type { TemporaryChange } from '../../../../src/model/run/temporary-change.ts';
import { runCheck, type CheckInput } from './check-table.ts';

/** A case has a title, the input, and a pattern for each finding, in the format of `formatFinding`. */
export type FindingsCase = readonly [title: string, input: CheckInput, ...findings: RegExp[]];

/** Returns `SEVERITY SUBJECT (passes) (KEY): HEADLINE | EVIDENCE | ADVICE`, without the brackets that do not apply. */
function formatFinding({ severity, subject, passes, key, headline, evidence, advice }: Finding): string {
  const marks = `${passes === true ? ' (passes)' : ''}${key === undefined ? '' : ` (${key.kind} ${key.names.join(' ')})`}`;
  return `${severity} ${subject}${marks}: ${headline} | ${evidence} | ${advice}`.trimEnd();
}

/** Declares one test for each case. */
export function testFindings(check: CheckName, cases: readonly FindingsCase[]): void {
  for (const [title, input, ...patterns] of cases)
    test(`${check}: ${title}`, () => {
      const lines = runCheck(check, input).map(formatFinding);
      assert.equal(lines.length, patterns.length, lines.join('\n'));
      for (const [index, pattern] of patterns.entries()) assert.match(lines[index] ?? '', pattern);
    });
}

/** Builds the scope of the checks right before a node's reboot. */
export function beforeRebootScope(node: string, ...temporaryChanges: readonly TemporaryChange[]): PreflightScope {
  return { when: 'before-node', node, run: 'r1', temporaryChanges, reboots: true };
}
