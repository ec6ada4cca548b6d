/** Tests whole runs on machines whose programs differ from Debian's, or do not answer. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runInlineScenario } from '../engine/harness.ts';

async function run(yaml: string) {
  const { world, log, events } = await runInlineScenario(`intent: Machines must be patched\nworld: three-nodes\n${yaml}`);
  const warnings = events.flatMap((event) => (event.type === 'warned' ? event : []));
  return {
    world,
    text: log.join('\n'),
    warnings: warnings
      .filter(({ headline, takesBack }) => takesBack === undefined && warnings.every((other) => other.takesBack !== headline))
      .map(({ headline, advice }) => `${headline}; ${advice}`),
    installed: (machine: string, name: string) => world.node(machine).apt.installed.get(name),
  };
}

const fix = `{ name: libexpat1, from: '1', to: '2', origin: Debian-Security }`;

test('a guest whose date ignores the width of %N is patched', async () => {
  const { installed } = await run(`
due: []
guests: { 110: { kind: lxc, name: web, on: pve2, inside: { pending: [${fix}] } } }
config: { guests: { patch: { 110: web } } }
expect: { run: finished }`);
  assert.equal(installed('ct 110 (web)', 'libexpat1'), '2');
});

test('an Alpine guest gets twelve updates, although apk 3 pads their counter', async () => {
  const pending = Array.from({ length: 12 }, (_, index) => `{ name: tool${index}, from: 1.0-r0, to: 1.1-r0 }`);
  const { world, text } = await run(`
due: []
guests: { 110: { kind: lxc, name: web, on: pve2, inside: { system: alpine, pending: [${pending.join(', ')}] } } }
config: { guests: { patch: { 110: web } } }
expect: { run: finished }`);
  assert.deepEqual(world.node('ct 110 (web)').apt.pending, []);
  assert.match(text, /done, 12 packages/);
});

for (const [what, command] of [
  ["a service's files", 'service-files'],
  ['the scripts that may ask for a restart', '--include=*.postinst'],
  ['the configuration files that were kept', '*.dpkg-dist'],
])
  test(`a VM is patched and restarted for its fix, although the search for ${what} never ends`, async () => {
    const { installed, text, warnings } = await run(`
due: []
guests: { 110: { name: media, on: pve2, config: { agent: '1' }, inside: { pending: [${fix}], blocked-commands: ['${command}'] } } }
config: { guests: { patch: { 110: { name: media, snapshot: true } } } }
expect: { run: finished, guests: { 110: { interruptions: 1 } } }`);
    assert.equal(installed('vm 110 (media)', 'libexpat1'), '2');
    assert.match(text, /run finished: patched vm 110 \(media\)/);
    assert.deepEqual(warnings, []);
  });

test('a NAS is patched although the resync of an array is pending', async () => {
  const mdstat = String.raw`Personalities : [raid1]\nmd0 : active (auto-read-only) raid1 sdf[0] sdi[1]\n 20480 blocks [2/2] [UU]\n\tresync=PENDING\n`;
  const { installed } = await run(`
due: []
machines: { 192.0.2.5: { name: nas, product: omv, services: [smbd.service], pending: [${fix}], files: { /proc/mdstat: "${mdstat}" } } }
config: { machines: { nas: { kind: omv, host: 192.0.2.5 } } }
expect: { run: finished }`);
  assert.equal(installed('nas', 'libexpat1'), '2');
});

test('a VM with a TPM on a volume chain keeps its newest snapshot until the next one, and its owner hears of that once', async () => {
  const { world, installed, warnings } = await run(`
due: []
weeks: 4
storages: { san: { type: lvm, shared: true, content: images } }
guests:
  110:
    name: app
    on: pve2
    storage: san
    config: { agent: '1', tpmstate0: 'san:vm-110-disk-1.qcow2,size=4M,version=v2.0' }
    inside: { pending: [{ name: vim, from: '1', to: '2' }] }
config: { guests: { patch: { 110: { name: app, snapshot: true } } } }
do:
  - { when: +1d after start, apt: repository-moves, on: [vm 110 (app)], packages: [{ name: vim, to: '3' }] }
  - { when: +15d after start, apt: repository-moves, on: [vm 110 (app)], packages: [{ name: vim, to: '4' }] }
expect: { run: finished }`);
  assert.equal(installed('vm 110 (app)', 'vim'), '4');
  assert.equal(world.guest(110).snapshots.length, 1);
  assert.equal(warnings.length, 1, warnings.join('\n'));
  assert.match(warnings[0] ?? '', /stays until the next one.*TPM.*shut the VM down.*qm delsnapshot 110/);
});
