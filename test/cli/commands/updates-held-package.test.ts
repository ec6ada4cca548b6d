import assert from 'node:assert/strict';
import { test } from 'node:test';
import { withHomeSite } from '../../notifications/home-site.ts';

test('updates NAME prints the command that releases a held fix', () =>
  withHomeSite({}, async (site) => {
    site.repositories.publishSecurityFix('sudo', [site.guest]);
    site.guest.apt.held.push('sudo');
    await site.passDays(1);
    const { output } = await site.type('proxroll updates wiki');
    assert.match(output.replaceAll(/\s+/g, ' '), /blocked by a package hold fix to release the hold, run on wiki: apt-mark unhold sudo /);
  }));
