/** Reads what the pages say about applications, on a server whose containers are patched every night. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { installSite, scripted } from '../applications/site.ts';
import { auditor } from './fake-proxmox-login.ts';
import { JoinedSite } from './joined-site.ts';

test("an application's update shows as pending, and after the night as installed and in the history", async () => {
  const server = await installSite(
    {
      110: scripted('sonarr', { installed: '4.0.1', released: '4.0.2' }),
      111: scripted('radarr', { installed: '5.1', released: '5.2' }),
      112: scripted('tool', { hasNoCheck: true }),
    },
    {},
    { radarr: { applications: 'report' } },
  );
  const site = new JoinedSite(server.program, { 'owner@pve': { '/vms/110': auditor } });
  await site.type('web summarize');
  assert.match(await site.read('/?q=sonarr'), /sonarr ct 110 on pve1 Updates .* 1 app /);
  assert.match(await site.read('/machines/guest/110'), /Installed Available sonarr Helper-Script 4\.0\.1 4\.0\.2 the next run updates it/);
  assert.match(await site.read('/machines/guest/111'), /radarr Helper-Script 5\.1 5\.2 only reported/);
  assert.match(await site.read('/machines/guest/112'), /tool Helper-Script unknown Unknown /);
  assert.doesNotMatch(await site.read('/machines/guest/110', 'owner@pve'), /4\.0\.[12]/);

  await server.morning(5);
  const page = await site.read('/machines/guest/110');
  assert.match(
    page,
    /sonarr Helper-Script 4\.0\.2 updated \d hours ago Up to date .* 1 application application sonarr 4\.0\.1 → 4\.0\.2 Verified/,
  );
  assert.doesNotMatch(await site.read('/?q=sonarr'), /1 app /);
  assert.doesNotMatch(await site.read('/machines/guest/110', 'owner@pve'), /4\.0\.[12]/);
});
