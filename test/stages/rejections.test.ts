/** Tests whole runs during which versions are rejected, or that meet rejections on guests. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runInlineScenario } from '../engine/harness.ts';

async function run(yaml: string) {
  const { world, log } = await runInlineScenario(`intent: No rejected version must be installed\nworld: three-nodes\n${yaml}`);
  return { text: log.join('\n'), installed: (machine: string, name: string) => world.node(machine).apt.installed.get(name) };
}

const kernel = 'person: rejects, package: proxmox-kernel-6.17, version: 6.17.4-2';

test('a kernel that is rejected while its node is being drained is not installed, even in a confirmed run', async () => {
  const { text } = await run(`
due: [pve2]
approved: shown
do: [{ when: pve/pve2/drain started, ${kernel} }]
expect: { run: finished, nodes: { pve2: { kernel: 6.14.11-4-pve, packages-pending: 1 } }, guests: { each: { at-home: true } } }`);
  assert.match(text, /pve2: done, 10 packages.*\n.*run finished: patched pve2; remaining: pve2: rejected: proxmox-kernel-6\.17\.4-2/);
});

test('a kernel that is rejected during a pause does not reach the remaining nodes', async () => {
  await run(`
due: [pve2, pve3]
approved: shown
do:
  - { when: pve3 goes down, person: pauses-after-node }
  - { when: run paused, ${kernel} }
  - { when: +1m after run paused, person: resumes }
expect: { run: finished, nodes: { pve3: { kernel: 6.17.4-2-pve }, pve2: { kernel: 6.14.11-4-pve, packages-pending: 1 } } }`);
});

const qemu = `
due: [pve2]
nodes: { pve2: { new-kernel: 6.14.11-4-pve, pending: [{ name: pve-qemu-kvm, to: 10.1.2-3, older: [10.1.2-1], origin: Proxmox-security }] } }`;

test('a run pauses before it installs an older version in place of one that was just rejected', async () => {
  const { installed, text } = await run(`${qemu}
do: [{ when: pve/pve2/fetch done, person: rejects, package: pve-qemu-kvm, version: 10.1.2-3 }]
expect: { run: paused, pause: plan.moved }`);
  assert.match(text, /added: pve-qemu-kvm=10\.1\.2-1/);
  assert.equal(installed('pve2', 'pve-qemu-kvm'), '10.0.2-4');
});

test('with on_repository_change: continue, the older version completes the upgrade step', async () => {
  const { installed } = await run(`${qemu}
config: { on_repository_change: continue, drain: always }
do: [{ when: pve/pve2/drain started, person: rejects, package: pve-qemu-kvm, version: 10.1.2-3 }]
expect: { run: finished }`);
  assert.equal(installed('pve2', 'pve-qemu-kvm'), '10.1.2-1');
});

test('upgrade: security does not name a version to apt that was rejected meanwhile', async () => {
  const { installed } = await run(`${qemu}
config: { upgrade: security, drain: always }
do: [{ when: pve/pve2/drain started, person: rejects, package: pve-qemu-kvm, version: 10.1.* }]
expect: { run: finished }`);
  assert.equal(installed('pve2', 'pve-qemu-kvm'), '10.0.2-4');
});

test('a list that is damaged during a run pauses it before the next upgrade', async () => {
  const { installed, text } = await run(`${qemu}
config: { drain: always }
do: [{ when: pve/pve2/drain started, person: damages-rejections }]
expect: { run: paused, pause: check.blocked }`);
  assert.match(text, /proxroll-rejections\.json is damaged/);
  assert.equal(installed('pve2', 'pve-qemu-kvm'), '10.0.2-4');
});

const web = 'ct 110 (web)';
const guest = (system: string, needs = '') => `
due: []
guests: { 110: { kind: lxc, name: web, on: pve2, inside: { system: ${system}, pending: [{ name: zlib, from: 1-1, to: 2-1 }, { name: nginx, from: 1-1, to: 2-1, needs: [${needs}] }] } } }
config: { guests: { patch: { 110: { name: web, snapshot: true } } } }
expect: { run: finished }`;

for (const system of ['debian', 'fedora', 'alpine']) {
  test(`a guest with ${system} gets everything but the rejected version`, async () => {
    for (const rejection of [
      `rejections: [{ package: zlib, version: '*2-1' }]`,
      `do: [{ when: guests/${web}/snapshot started, person: rejects, package: zlib, version: '*2-1' }]`,
    ]) {
      const { installed, text } = await run(`${guest(system)}\n${rejection}`);
      assert.deepEqual([installed(web, 'zlib'), installed(web, 'nginx')], ['1-1', '2-1']);
      assert.match(text, /done, 1 package.*\n.*run finished: patched ct 110.*rejected: zlib/);
    }
  });

  test(`a guest with ${system} does not get a rejected version as a dependency, and the run says so`, async () => {
    const { installed, text } = await run(`${guest(system, 'zlib')}\nrejections: [{ package: zlib, version: '*2-1' }]`);
    assert.deepEqual([installed(web, 'zlib'), installed(web, 'nginx')], ['1-1', '1-1']);
    assert.match(
      text,
      /so nginx must wait too|dnf cannot install an update that needs a rejected version|apk cannot exclude the rejected zlib/,
    );
  });
}

test('a guest that was rolled back is left alone the next week, and gets the next version', async () => {
  const { installed, text } = await run(`
due: []
weeks: 3
guests: { 110: { kind: lxc, name: web, on: pve2, inside: { pending: [{ name: libc6, from: '1', to: '2' }] } } }
config: { guests: { patch: { 110: { name: web, snapshot: true } } } }
do:
  - { when: guests/${web}/upgrade done, only: 1st, guest: 110, does: fails-to-start }
  - { when: guests/${web}/roll-back done, guest: 110, does: starts-again }
  - { when: +8d after start, apt: repository-moves, on: [${web}], packages: [{ name: libc6, to: '3' }] }
expect: { run: finished }`);
  assert.deepEqual(text.match(/^T\+\d+(?=.*\/upgrade: started)/gm), ['T+00', 'T+336']);
  assert.match(text, /later runs will not install these versions in it: libc6 2/);
  assert.equal(installed(web, 'libc6'), '3');
});
