/** What the owner of a cluster is told to type while a run is paused for a damaged guest, and after its repair. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { container, withHomeSite } from './home-site.ts';

const wiki = { ...container('wiki', { services: ['nginx.service', 'app.service'] }), on: 'pve2' };

test('the advice about a paused run names no command that is refused or stops nothing', () =>
  withHomeSite({ world: { nodes: { pve1: {}, pve2: {}, pve3: {} }, guests: { 100: wiki } } }, async (site) => {
    const { world, guest, repositories, passDays, type } = site;
    const { services } = guest;
    let isBroken = true;
    world.log.listen(({ event }) => {
      if (event.type !== 'guest.runs' || !isBroken) return;
      guest.services = services.filter((unit) => unit !== 'app.service');
      guest.failedUnits = ['app.service'];
    });
    repositories.publishKernel();
    await passDays(7);
    [isBroken, guest.services, guest.failedUnits] = [false, services, []];
    repositories.publishSecurityFix('sudo');
    const reminders = (await passDays(7)).map(({ mail }) => mail).join('\n');
    assert.match(reminders, /^Patching is still paused.*are waiting for security fixes/s);
    assert.doesNotMatch(reminders, /proxroll dismiss/);

    await type('proxroll resume');
    await passDays(2 / 24);
    const status = (await type('proxroll status')).output.replaceAll(/\s+/g, ' ');
    assert.match(
      status,
      /pve1 is overdue .*? because the paused run of schedule weekly waits for its next window\..*? To finish it now: proxroll resume --now/,
    );
    assert.match(status, /after finishing the paused run of schedule weekly: proxroll resume --now And then: proxroll run 100/);
    assert.doesNotMatch(status, /does not know why|proxroll run pve/);
    assert.equal((await type('proxroll resume --now')).exit, 0);
    // The run ends after the reboot of proxroll's own node.
    await passDays(1 / 24);
    assert.equal((await type('proxroll run 100 --yes')).exit, 0);
  }));
