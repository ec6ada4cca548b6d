/** The report and the plan of a night on a server that `proxroll setup` has configured. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { breakShopOnUpdate, shopSystem } from '../../sim/rehearsal/bad-release.ts';
import type { GuestSpec } from '../../sim/world/spec.ts';
import { Repositories } from '../year/repositories.ts';
import { container, SetupSite } from './setup/setup-site.ts';

async function setUpServer(count: number, ...others: readonly GuestSpec[]) {
  const site = await SetupSite.create([...Array.from({ length: count }, (_, index) => container(`application${index}`)), ...others]);
  assert.equal((await site.setUp(['', 'y', '', ''])).exit, 0);
  const { program } = site;
  new Repositories(program.world).publishSecurityFix('libssl3t64');
  const print = async (...argv: readonly string[]): Promise<string> => (await program.calls(argv)).out;
  const patch = async (): Promise<void> => {
    await program.calls(['run', '--schedule', 'nightly', '--yes', '--now']);
    await program.ends();
  };
  return { program, print, patch };
}

for (const [count, maxLines] of [
  [5, 16],
  [20, 31],
] as const)
  test(`a healthy night of ${count} guests has a line for each, and --verbose has the rest`, async () => {
    const { print, patch } = await setUpServer(count);
    await patch();
    const report = await print('report');
    assert.ok(report.trimEnd().split('\n').length <= maxLines, report);
    assert.match(report, new RegExp(`^${count} guests were patched\\.\n\n`));
    assert.equal(report.match(/^ {2}ct \d+ \(application\d+\) +done +\d packages? \(1 security\), restarted +\d/gm)?.length, count);
    assert.match(report, /^ {2}proxroll report \S+ --verbose\n$/m);
    const verbose = await print('report', '--verbose');
    assert.match(verbose, /^Packages\n[^]*libssl3t64 security[^]*^Steps\n[^]*^non-default settings: /m);
  });

test('what went wrong comes first, in the sentences of the mail', async () => {
  const { program, print, patch } = await setUpServer(2, container('shop', shopSystem));
  breakShopOnUpdate(program.world);
  await patch();
  const report = await print('report');
  assert.match(report, /^shop was rolled back and works\.\n[^]*^2 guests were patched\.\n[^]*^ {2}ct 112 \(shop\) +rolled back /m);
  assert.doesNotMatch(report, /Not done|need to do nothing/);
});

test('the plan says once what is the same for all guests', async () => {
  const plan = await (await setUpServer(5)).print('plan', '--schedule', 'nightly');
  assert.match(
    plan.replaceAll(/\s+/g, ' '),
    /^guests all 5 may restart \(.*?\) snapshot first \(kept for 3 days\) automatic rollback ct 110 /,
  );
  assert.equal(plan.match(/snapshot first/g)?.length, 1);
});
