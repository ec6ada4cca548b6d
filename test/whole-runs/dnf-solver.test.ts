/** Tests that a guest with dnf gets what `dnf upgrade` itself would install. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runInlineScenario } from '../engine/harness.ts';

const web = 'ct 110 (web)';
const update = (name: string, more = ''): string => `{ name: ${name}, from: '0:1-1', to: '0:2-1', ${more} }`;
const expat = update('expat', 'origin: security');

async function run(inside: string, upgrade: string, more = '') {
  const { world, log } = await runInlineScenario(`
intent: dnf's own rules must hold
world: three-nodes
due: []
guests: { 110: { kind: lxc, name: web, on: pve2, inside: { system: fedora, ${inside} } } }
config: { upgrade: ${upgrade}, guests: { patch: { 110: { name: web, snapshot: true } } } }
expect: { run: finished }
${more}`);
  const updated = [...world.node(web).apt.installed].flatMap(([name, version]) => (version === '0:2-1' ? name : []));
  return { text: log.join('\n'), updated: updated.sort() };
}

for (const upgrade of ['full', 'security']) {
  test(`with upgrade: ${upgrade}, a locked version stays, and the guest is not rolled back`, async () => {
    const { text, updated } = await run(`pending: [${expat}, ${update('docker-ce', 'origin: security')}], held: [docker-ce]`, upgrade);
    assert.deepEqual(updated, ['expat']);
    assert.match(text, /run finished: patched ct 110/);
    assert.doesNotMatch(text, /roll-back/);
  });

  test(`with upgrade: ${upgrade}, a repository with a lower priority gives no update`, async () => {
    const { updated } = await run(`pending: [${expat}, ${update('nginx', 'origin: low-priority-security')}]`, upgrade);
    assert.deepEqual(updated, ['expat']);
  });

  test(`with upgrade: ${upgrade}, an update that needs a rejected version waits, and the others are installed`, async () => {
    const pending = [expat, update('zlib'), update('nginx', 'origin: security, needs: [zlib]')];
    const { updated } = await run(`pending: [${pending.join(', ')}]`, upgrade, `rejections: [{ package: zlib, version: '*2-1' }]`);
    assert.deepEqual(updated, ['expat']);
  });
}

test('upgrade: security counts and installs what a fix needs, and nothing else', async () => {
  const pending = [
    update('nginx', 'origin: security, needs: [zlib, pcre2]'),
    update('zlib'),
    `{ name: pcre2, to: '0:2-1' }`,
    update('vim'),
  ];
  const { text, updated } = await run(`pending: [${pending.join(', ')}]`, 'security');
  assert.deepEqual(updated, ['nginx', 'pcre2', 'zlib']);
  assert.match(text, /done, 3 packages/);
});

const conflict = `pending: [${expat}, ${update('docker-ce')}, ${update('plugin', 'needs: [docker-ce]')}], held: [docker-ce]`;

test("a guest whose upgrade dnf refuses is skipped with dnf's reason, before it gets a snapshot", async () => {
  const { text, updated } = await run(conflict, 'full');
  assert.deepEqual(updated, []);
  assert.match(text, /docker-ce-0:2-1 is filtered out/);
  assert.doesNotMatch(text, /snapshot: started/);
});

test('upgrade: security is not stopped by a conflict among the other updates', async () => {
  assert.deepEqual((await run(conflict, 'security')).updated, ['expat']);
});

test('a package that is locked after the plan was made stays, and is not reported as installed', async () => {
  const lock = `do: [{ when: guests/${web}/snapshot started, apt: held-package, on: '${web}', package: nginx }]`;
  const { text, updated } = await run(`pending: [${expat}, ${update('nginx')}]`, 'full', lock);
  assert.deepEqual(updated, ['expat']);
  assert.match(text, /done, 1 package/);
});
