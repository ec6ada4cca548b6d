/** A few dense days with the owner who types what the messages say. `npm run year -- SITE --literal` draws a whole year from a seed. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isView, readAdvice } from './advice-reading.ts';
import { withSiteTimeZone } from './local-time.ts';
import { Observations, type TypedCommand } from './observations.ts';
import { simulateDays } from './simulate.ts';
import { openYearSite } from './suggested-site.ts';
import { formatMisses, judgeAdvice } from './targets.ts';

// The owner types the rollback after a later night has patched the guest again.
test('the advice of some bad days on a stock server works', async () => {
  const events = [
    { name: 'bad-release-without-snapshot', subject: '121', day: 3, until: 20 },
    { name: 'bad-release', subject: '112', day: 3, until: 15 },
    { name: 'internet-down', subject: '', day: 4, until: 5 },
  ] as const;
  const site = await openYearSite('stock-zfs');
  const seen = await simulateDays({ site, seed: 0, events, firstDay: 3, days: 5, isOwnerLiteral: true });
  assert.deepEqual(await withSiteTimeZone(() => formatMisses(judgeAdvice(seen))), []);
  assert.deepEqual(
    seen.typedCommands.flatMap(({ text }) => (isView(text) ? [] : text.replace(/-2026\S+$/, ''))),
    ['proxroll rollback 121 --snapshot local:backup/vzdump-lxc-121'],
  );
});

test('the owner gives up on a problem only if its message offers nothing else', () => {
  const read = (command: string) =>
    readAdvice(`wiki has failed (pve1)\n\nFix that. Then:\n    ${command}\n\nTo stop reminders:\n    proxroll dismiss 104\n`);
  assert.deepEqual(read('proxroll run 104'), [{ headline: 'wiki has failed. Fix that', commands: ['proxroll run 104'] }]);
  assert.deepEqual(read('pct unlock 104'), []);
  assert.deepEqual(
    read('proxroll updates 104').flatMap(({ commands }) => commands),
    ['proxroll updates 104', 'proxroll dismiss 104'],
  );
});

const harmless: TypedCommand = {
  atMs: 1000,
  untilMs: 2000,
  text: 'proxroll run 104',
  subject: 'a warning',
  machines: ['ct 104'],
  troubled: ['ct 104'],
  awaitsRepair: false,
  exit: 0,
  output: '',
  rebooted: [],
  down: [],
  isStillPaused: false,
  isApprovalOutdated: false,
};

for (const [what, changes, miss] of [
  ['a refusal', [{ exit: 3 }], /^advised commands that are refused: .* exits with 3/],
  ['a refusal before the repair', [{ exit: 3, awaitsRepair: true }], /^$/],
  ['a placeholder before the repair', [{ exit: 2, awaitsRepair: true }], /^advised commands that are refused/],
  ["a node's reboot for a guest", [{ rebooted: ['pve1'] }], /^advised commands that do something else: .* reboots pve1/],
  ['an outdated approval', [{ text: 'proxroll approve 0123456789ab', isApprovalOutdated: true }], /approves another plan/],
  ['a vain rollback', [{ text: 'proxroll rollback 104', down: ['ct 104'] }], /leaves ct 104 down/],
  ['a vain resume', [{ text: 'proxroll resume', isStillPaused: true }], /leaves the run paused/],
  ['a vain run', [{ machines: ['ct 105'] }], /leaves ct 105 without the fix for sudo/],
  ['three commands', [{}, { atMs: 3000 }, { atMs: 4000 }], /^$/],
  ['four commands', [{}, { atMs: 3000 }, { atMs: 4000 }, { atMs: 5000 }], /^commands until a problem ends: .* is command 4 for ct 104/],
] satisfies readonly (readonly [string, readonly Partial<TypedCommand>[], RegExp])[])
  test(`judges ${what}`, () => {
    const seen = new Observations([]);
    seen.exposures.push({ machine: 'ct 105', fix: 'sudo', goal: 'installed', needsApproval: false, fromMs: 0, untilMs: Infinity });
    seen.typedCommands.push(...changes.map((change) => ({ ...harmless, ...change })));
    assert.match(formatMisses(judgeAdvice(seen)).join('\n'), miss);
  });
