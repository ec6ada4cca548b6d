/** A guest's broken repositories and the runs that fail at them are one problem. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { withHomeSite, type HomeSite } from './home-site.ts';

const listSubjects = (warnings: readonly { readonly mail: string }[]): readonly string[] =>
  warnings.map(({ mail }) => mail.split('\n')[0] ?? '');

function breakRepositories({ guest }: HomeSite): void {
  for (const { uri } of guest.repositories) guest.apt.brokenRepositories.set(uri, '404  Not Found');
}

test('a run that finds broken repositories leaves one problem, with one message a week', () =>
  withHomeSite({}, async (site) => {
    site.repositories.publishSecurityFix('sudo', [site.guest]);
    await site.passDays(8 / 24);
    breakRepositories(site);
    const warnings = await site.passDays(8.5);
    assert.deepEqual(listSubjects(warnings), ['wiki was not patched', 'wiki was not patched (reminder after 7 days)']);
    for (const text of [...warnings.map(({ mail }) => mail), (await site.type('proxroll status')).output]) {
      assert.equal(text.match(/It gets no updates from/g)?.length, 1, text);
      assert.doesNotMatch(text, /journalctl|has a broken package repository/);
    }
  }));

test('a run that fails at repositories which are known to be broken is no news', () =>
  withHomeSite({}, async (site) => {
    // The daily refresh is the first to meet them.
    await site.passDays(16 / 24);
    site.repositories.publishSecurityFix('sudo', [site.guest]);
    breakRepositories(site);
    assert.deepEqual(listSubjects(await site.passDays(3)), ['wiki has a broken package repository']);
    assert.match((await site.type('proxroll status')).output, /wiki was not patched/);
  }));

test('a lock is no longer quoted once runs fail at broken repositories instead', () =>
  withHomeSite({}, async (site) => {
    site.guest.apt.lockedBy = { pid: 4242, program: 'apt' };
    site.repositories.publishSecurityFix('sudo', [site.guest]);
    await site.passDays(1);
    assert.match((await site.type('proxroll status')).output, /4242/);
    site.guest.apt.lockedBy = undefined;
    breakRepositories(site);
    await site.passDays(1);
    const { output } = await site.type('proxroll status');
    assert.match(output, /It gets no updates from/);
    assert.doesNotMatch(output, /4242/);
  }));
