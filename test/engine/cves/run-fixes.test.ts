import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SimulatedProgram } from '../../cli/simulated-program.ts';
import { buildContainer, securityFix } from '../records/nightly-site.ts';

for (const reboot of ['always', 'never'])
  test(`a run learns the CVEs of security updates that no refresh has seen, with reboot: ${reboot}`, async () => {
    const pending = [{ ...securityFix, changelog: ['CVE-2026-55555'] }];
    const program = await SimulatedProgram.make({
      world: {
        nodes: { pve1: { pending } },
        storages: { zfs: { type: 'zfspool', content: 'images,rootdir' } },
        guests: { 110: buildContainer('wiki', { pending }) },
      },
      ownNode: 'pve1',
      config: `guests.patch: { wiki: { reboot: ${reboot} } }\nreceivers: {}\n`,
    });
    await program.runs();
    const { out } = await program.calls(['updates', '--cve', 'CVE-2026-55555']);
    assert.match(out, /\bwiki\b/);
    assert.match(out, /\bpve1\b/);
  });
