/** A guest that is already damaged loses another service. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { securityOrigin } from '../year/repositories.ts';
import { container, withHomeSite, type HomeSite } from './home-site.ts';

function publishBrokenUpdate({ world, guest, repositories }: HomeSite, name: string): void {
  world.log.listen(({ event }) => {
    if (event.type !== 'package.changed' || event.node !== guest.name || event.name !== name) return;
    guest.services = guest.services.filter((unit) => unit !== `${name}.service`);
    guest.failedUnits = [...guest.failedUnits, `${name}.service`];
  });
  repositories.publish([guest], { name, to: '9.0-1', origin: securityOrigin, changelog: ['CVE-2026-4242'] });
}

const world = { guests: { 100: container('db', { services: ['nginx.service', 'redis.service'] }) } };
const edit = (config: string): string => config.replace('snapshot: if-possible', 'snapshot: keep');
const bothFaults =
  /db is down after its update.* found that service redis\.service is not running\. Its earlier damage also remains \(service nginx\.service is not running\)/;

for (const isDismissed of [true, false])
  test(`further damage gets one message and leads the problem${isDismissed ? ', although the first was dismissed' : ''}`, () =>
    withHomeSite({ world, edit }, async (site) => {
      publishBrokenUpdate(site, 'nginx');
      await site.passDays(1);
      if (isDismissed) assert.equal((await site.type('proxroll dismiss db')).exit, 0);
      await site.passDays(1);
      publishBrokenUpdate(site, 'redis');
      const mails = (await site.passDays(1)).map(({ mail }) => mail.replaceAll(/\s+/g, ' '));
      assert.equal(mails.length, 1, mails.join('\n'));
      for (const text of [mails.join(), (await site.type('proxroll status')).output.replaceAll(/\s+/g, ' ')]) {
        assert.match(text, bothFaults);
        assert.match(text, /everything else since 03:00 on 7 Apr, run: proxroll rollback 100 --snapshot proxroll-20260407-/);
      }
    }));
