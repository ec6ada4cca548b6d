import assert from 'node:assert/strict';
import { test } from 'node:test';
import { divideNotes } from '../../src/engine/records/turn-notes.ts';
import { listCauses, toRemark, type Cause } from '../../src/model/run/cause.ts';
import { restoreCauses } from '../../src/upgrade/journals/turn-notes.ts';
import { distrustOldAdvice } from '../../src/upgrade/records/record-advice.ts';
import { listOpenProblems, omitRepeatedProblems } from '../../src/model/records/open-problems.ts';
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

const damage = { run: '1', sinceMs: 0, copies: [], title: 'nas', verdict: 'broken', cause: 'it failed (x)' } as const;
const repairAdvice = [{ text: 'find the cause, and repair the machine' }];

function readDamageAdvice(advice: readonly AdviceStep[], cause: string = damage.cause): readonly AdviceStep[] | undefined {
  return distrustOldAdvice({ title: 'nas', unverified: [{ ...damage, cause, advice }] }).unverified?.[0]?.advice;
}

test('keeps old advice that has no command, or a harmless one', () => {
  for (const command of [undefined, 'journalctl -b -e', 'dpkg --configure -a', 'apt-get -f install', 'proxroll plan', 'proxroll run nas'])
    assert.deepEqual(readDamageAdvice([{ text: 'check it', command }]), [{ text: 'check it', command }]);
});

test('advises a repair for old damage if any of its commands could do harm', () => {
  const harmless = { text: '', command: 'proxroll plan' };
  for (const command of [
    'journalctl -b -e && reboot',
    'journalctl --vacuum-size=1',
    'apt-get -f install x',
    'proxroll run --now',
    'proxroll run pve1',
  ])
    assert.deepEqual(readDamageAdvice([harmless, { text: '', command }]), repairAdvice);
});

test('keeps no old advice that starts inside a quotation', () => {
  assert.deepEqual(readDamageAdvice([{ text: 'delete the data)' }], 'it failed (x'), repairAdvice);
});

test('shows one problem if the failure of an old record recurs, and two for another failure', () => {
  const listKinds = (command: string, cause: string): readonly string[] => {
    const record = distrustOldAdvice({
      title: 'nas',
      unverified: [{ ...damage, advice: [{ text: '', command }] }],
      unfinished: [{ run: '2', sinceMs: 0, copies: [], work: 'command', result: 'failed', code: 'upgrade.failed', cause, advice: [] }],
    });
    return omitRepeatedProblems(listOpenProblems([record])).map(({ kind }) => kind);
  };
  assert.deepEqual(listKinds('pct start 110', 'it failed (x)'), ['damage']);
  assert.deepEqual(listKinds('proxroll plan', 'it failed (x); a restart is due'), ['damage']);
  assert.deepEqual(listKinds('proxroll plan', 'it failed (y)'), ['damage', 'failure']);
});

test('adds the finding of a later note to the cause, and only its advice to the steps', () => {
  const { cause, advice } = divideNotes(
    [
      { code: 'upgrade.failed', headline: 'it failed', advice: 'repair it' },
      { code: 'restart.due', headline: 'it may need a restart', evidence: 'not running!', advice: cmd`proxroll plan` },
      toRemark('no answer'),
    ],
    '',
  );
  assert.equal(cause, 'it failed; it may need a restart (not running!); no answer');
  assert.deepEqual(advice, [{ text: 'repair it' }, { text: 'then', command: 'proxroll plan' }]);
});
