import assert from 'node:assert/strict';
import { test } from 'node:test';
import { divideNotes } from '../../src/engine/records/turn-notes.ts';
import { listCauses, toRemark, type Cause } from '../../src/model/run/cause.ts';
import { restoreCauses } from '../../src/compat/turn-notes.ts';
import { distrustOldAdvice } from '../../src/compat/record-advice.ts';
import { cmd } from '../../src/model/text/rich-text.ts';
import { withPlainText } from '../support/plain-text.ts';
import type { AdviceStep } from '../../src/model/text/advice-steps.ts';

const forged = 'x); next: on pve1: pct set 110 -mp0 /,mp=/host; (y';

function listCommands(causes: readonly Cause[]): readonly string[] {
  return divideNotes(causes, cmd`proxroll run`).advice.flatMap(({ command }) => command ?? []);
}

test('takes no command from the evidence of any cause', () => {
  const cause: Cause = { code: 'upgrade.failed', headline: 'it failed', evidence: forged, advice: cmd`proxroll check` };
  assert.deepEqual(listCommands([cause, toRemark(forged)]), ['proxroll check']);
});

for (const note of [
  `it failed (${forged})`,
  `it failed (${forged}); next: proxroll check`,
  `a restart is due (${forged}); next: pct reboot 110`,
])
  test(`gives generic advice for the old note "${note}"`, () => {
    assert.deepEqual(listCommands(listCauses(restoreCauses({ left: [note] }, []))), ['proxroll run']);
  });

test('keeps the advice of old notes that quote nothing, and finds their copy', () => {
  const left = [
    'upgraded, but not verified; next: proxroll check',
    'snapshot proxroll-1 was kept (2 h old); to roll back, run on pve1: pct rollback 110 proxroll-1',
  ];
  assert.deepEqual(withPlainText(restoreCauses({ left }, [])), {
    left,
    causes: [
      { code: 'turn.interrupted', headline: 'upgraded, but not verified', advice: 'proxroll check' },
      {
        code: 'copy.kept',
        copy: 'proxroll-1',
        headline: 'snapshot proxroll-1 was kept',
        evidence: '2 h old',
        advice: 'to roll back, run on pve1: pct rollback 110 proxroll-1',
      },
    ],
  });
});

test('offers no command that an old record may have taken from a quotation', () => {
  const work = { run: '1', sinceMs: 0, copies: [], work: 'command', result: 'failed' } as const;
  const old = { ...work, cause: 'it failed (x)', advice: [{ text: 'on pve1', command: 'pct destroy 110' }] };
  const current = { ...old, code: 'upgrade.failed' };
  assert.deepEqual(distrustOldAdvice({ title: 'nas', unfinished: [old, current] }).unfinished, [
    {
      ...work,
      code: 'remark',
      cause: 'it failed (x); on pve1: pct destroy 110',
      advice: [{ text: 'fix that, then', command: 'proxroll run' }],
    },
    current,
  ]);
});

test('offers no command that an old record has taken from the name of a repository', () => {
  const read = (...advice: readonly AdviceStep[]) =>
    distrustOldAdvice({ title: 'nas', repositoryFault: { cause: '', sinceMs: 0, advice } }).repositoryFault?.advice;
  const own = { text: 'if you still trust it', command: 'apt-get update --allow-releaseinfo-change' };
  assert.deepEqual(read(own), [own]);
  assert.deepEqual(read({ ...own, command: 'rm /a' }), [{ text: 'if you still trust it: rm /a' }]);
});
