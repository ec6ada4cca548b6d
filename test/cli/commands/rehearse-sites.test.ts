import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Exit } from '../../../src/cli/errors/exit-codes.ts';
import { openCluster } from '../../agreement/clusters.ts';
import { addApplications } from '../../docs/container-applications.ts';
import { readTasks } from '../../docs/task-blocks.ts';
import { changeSite } from '../../sites/change-site.ts';
import { readSite } from '../../sites/sites.ts';

for (const target of ['pool:shop', 'tag:WEB', 'name:intranet', 'ct:110', 'type:lxc'])
  test(`rehearses the target ${target} without a safety violation`, async () => {
    const site = changeSite(readSite('two-nodes'), { due: [], guests: { 110: { pool: 'shop', tags: ['web'] } } });
    const { exit, out } = await (await openCluster(site)).calls(['rehearse', target]);
    assert.match(out, /ct 110 \(intranet\): done/);
    assert.equal(exit, Exit.ok, out);
  });

test('is blocked while a node is drained, like a real run', async () => {
  const program = await openCluster(readSite('two-nodes'));
  await program.calls(['drain', 'pve2', '--yes']);
  await program.ends();
  const { exit, out } = await program.calls(['rehearse']);
  assert.match(out, /blocker +pve2 is drained/);
  assert.equal(exit, Exit.blocked);
});

test('lists only nodes in the table of nodes, and says that CVE ids are not copied', async () => {
  const program = await openCluster(changeSite(readSite('two-nodes'), { due: ['pve2'] }));
  const { out } = await program.calls(['rehearse', 'pve2', 'intranet', '--json']);
  const { turns, limitations } = JSON.parse(out) as { turns: readonly { machine: string }[]; limitations: readonly string[] };
  assert.deepEqual(
    turns.map(({ machine }) => machine),
    ['pve2'],
  );
  assert.ok(limitations.includes('CVE ids; CVE-0000-0000 stands for those that a changelog names'));
});

test("rehearses the manual's configuration for all containers, with the backups that a run would make", async () => {
  const [config] = readTasks().get('Patch all containers and their applications') ?? [];
  assert.ok(config?.kind === 'config');
  const program = await openCluster(
    changeSite(readSite('single-node'), { ...addApplications(), config: config.text.replace('STORAGE', 'usb-backup') }),
  );
  const { exit, out } = await program.calls(['rehearse', 'type:ct']);
  assert.doesNotMatch(out, /SAFETY VIOLATION|differ/);
  assert.equal(exit, Exit.ok, out);
  // One container is stopped. Five have a bind mount, and the owner's recent backup of ct 122 does not replace ours.
  assert.equal([...out.matchAll(/ct \d+ \(\S+\): done/g)].length, 24);
  const backedUp = [...out.matchAll(/ct (\d+) +backup to usb-backup begins/g)].map(([, vmid]) => Number(vmid));
  assert.deepEqual(backedUp.sort(), [121, 122, 123, 124, 125]);
});
