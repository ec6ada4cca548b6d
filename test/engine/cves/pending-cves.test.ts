import assert from 'node:assert/strict';
import { test } from 'node:test';
import { withUpgradedState } from '../../../src/upgrade/state-files.ts';
import { fetchPendingCves, readCachedCves } from '../../../src/engine/cves/pending-cves.ts';
import type { SourceUpdateCves } from '../../../src/model/cves/source-updates.ts';
import type { StateStore } from '../../../src/ports/store.ts';
import { answer, changelogAnswer, createScriptedMachine } from './scripted-machine.ts';

function createPorts() {
  const files = new Map<string, string>();
  const time = { nowMs: 0 };
  const store = {
    read: (path: string) => Promise.resolve(files.get(path)),
    write: (path: string, text: string) => Promise.resolve(void files.set(path, text)),
  } as unknown as StateStore;
  return { files, time, store, clock: { now: () => time.nowMs, elapsed: () => time.nowMs, sleep: () => Promise.resolve() } };
}

const upgrade = (name: string, to = '2') => ({ name, from: '1', to });
const summarize = (updates: readonly SourceUpdateCves[]) =>
  updates.map(({ source, cves }) => `${source}: ${cves.known ? cves.value.join(' ') : cves.why}`);
const namesCve = () => changelogAnswer('Fix CVE-2026-1000.');

test('reads one changelog per source and version, once', async () => {
  const ports = createPorts();
  const { hostShell, requests } = createScriptedMachine('pve1', namesCve, { libssl3: 'Source: openssl\nSize: 9' });
  const changes = [upgrade('libssl3'), upgrade('openssl')];
  assert.deepEqual(summarize(await fetchPendingCves(hostShell, changes, ports, 0)), ['openssl: CVE-2026-1000']);
  assert.deepEqual(summarize(await fetchPendingCves(hostShell, changes, ports, 0)), ['openssl: CVE-2026-1000']);
  await fetchPendingCves(hostShell, [...changes, upgrade('curl')], ports, 0);
  await fetchPendingCves(hostShell, [...changes, upgrade('curl', '3')], ports, 0);
  assert.deepEqual(requests, ['archive openssl', 'archive curl', 'archive curl']);
});

test("never uses one machine's changelog for another", async () => {
  const ports = createPorts();
  await fetchPendingCves(createScriptedMachine('ct 101 (a b)', namesCve).hostShell, [upgrade('curl')], ports, 0);
  assert.deepEqual(summarize(await readCachedCves(ports.store, 'ct 101 (a b)', [upgrade('curl')])), ['curl: CVE-2026-1000']);
  assert.deepEqual(await readCachedCves(ports.store, 'ct 101 (a-b)', [upgrade('curl')]), []);
});

test('tries small archives, then the changelog server, then one large archive', async () => {
  const sizes = { huge: 300e6, large: 70e6, larger: 80e6, small: 2, tiny: 1 };
  const fields = Object.fromEntries(Object.entries(sizes).map(([name, size]) => [name, `Source: suite\nSize: ${size}`]));
  const { hostShell, requests } = createScriptedMachine('pve1', (request) => answer(request.startsWith('server') ? 1 : 91, ''), fields);
  const found = await fetchPendingCves(
    hostShell,
    Object.keys(sizes).map((name) => upgrade(name)),
    createPorts(),
    0,
  );
  assert.deepEqual(requests, ['archive tiny', 'archive small', 'server huge', 'archive large']);
  assert.deepEqual(summarize(found), ['suite: the package contains no readable changelog']);
});

test('repeats a failed download after the given time, but never downloads a defective changelog again', async () => {
  const ports = createPorts();
  const { hostShell, requests } = createScriptedMachine('pve1', (request) =>
    request.endsWith('bad') ? answer(0, 'junk') : answer(90, ''),
  );
  const countRequestsAt = async (nowMs: number) => {
    ports.time.nowMs = nowMs;
    await fetchPendingCves(hostShell, [upgrade('bad'), upgrade('curl')], ports, 1000);
    return requests.splice(0).filter((request) => request.startsWith('archive'));
  };
  assert.deepEqual(await countRequestsAt(0), ['archive bad', 'archive curl']);
  assert.deepEqual(await countRequestsAt(999), []);
  assert.deepEqual(await countRequestsAt(1000), ['archive curl']);
});

test('reads no changelog for a newly installed source', async () => {
  const { hostShell, requests } = createScriptedMachine('pve1', namesCve);
  assert.deepEqual(summarize(await fetchPendingCves(hostShell, [{ name: 'jq', to: '2' }], createPorts(), 0)), ['jq: ']);
  assert.deepEqual(requests, []);
});

test('reads the changelogs again if the cache is damaged', async () => {
  const ports = createPorts();
  const { hostShell, requests } = createScriptedMachine('pve1', namesCve);
  for (const damage of ['[{"source', '[{"source":1}]', '']) {
    assert.deepEqual(summarize(await fetchPendingCves(hostShell, [upgrade('curl')], ports, 0)), ['curl: CVE-2026-1000']);
    for (const path of ports.files.keys()) ports.files.set(path, damage);
  }
  assert.equal(requests.length, 3);
});

test("credits none of a kernel's CVEs to its headers, also if an earlier release has cached them", async () => {
  const ports = createPorts();
  const { hostShell, requests } = createScriptedMachine('pve1', namesCve, { 'linux-libc-dev': 'Source: linux\nSize: 9' });
  const changes = [upgrade('linux-libc-dev'), upgrade('linux-firmware')];
  const expected = ['linux: ', 'linux-firmware: CVE-2026-1000'];
  assert.deepEqual(summarize(await fetchPendingCves(hostShell, changes, ports, 0)), expected);
  assert.deepEqual(requests, ['archive linux-firmware']);
  for (const [path, text] of ports.files) ports.files.set(path, text.replace('"value":[]', '"value":["CVE-2026-2000"]'));
  assert.deepEqual(summarize(await readCachedCves(withUpgradedState(ports.store), 'pve1', changes)), expected);
});
