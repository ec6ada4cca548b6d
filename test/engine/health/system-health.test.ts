import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { HostShell } from '../../../src/clients/core/command.ts';
import { getHostShell } from '../../../src/engine/context/run-context.ts';
import {
  compareSystemWithBaseline,
  findResolvedName,
  judgeNameResolution,
  readSystemBaseline,
} from '../../../src/engine/health/system-health.ts';
import { knownValue, unknownValue } from '../../../src/model/query-result.ts';
import { EngineHarness } from '../harness.ts';

const name = 'deb.debian.org';

function getShell({ context }: EngineHarness): HostShell {
  return getHostShell(context, 'pve2');
}

function answer({ faults }: EngineHarness, command: string, stdout: string, exitCode = 0): void {
  faults.arm({ command, does: { kind: 'exits', exitCode, stdout, stderr: '' } });
}

/** Returns a shell on pve2 whose batches end after their first command, which reads the boot id. */
function getTruncatingShell(harness: EngineHarness): HostShell {
  const { shell, host } = getShell(harness);
  const runAll: typeof shell.runAll = async (target, commands) => (await shell.runAll(target, commands)).slice(0, 1);
  return { host, shell: { ...shell, runAll } };
}

test('records only the mounts that fstab brings back after a boot', async () => {
  const harness = await EngineHarness.create();
  harness.world.node('pve2').files.set('/etc/fstab', '/dev/sda1 / ext4 defaults 0 1\n/dev/sdb1 /srv xfs defaults 0 2\n');
  const mounted = ['/dev/sda1 / ext4 rw 0 0', '/dev/sdb1 /srv xfs rw 0 0', '/dev/sdc1 /mnt/stick vfat rw 0 0'];
  answer(harness, '/proc/self/mounts', `${mounted.join('\n')}\n`);
  const { system } = await harness.drive(readSystemBaseline(getShell(harness)));
  assert.deepEqual(system.mounts, ['/', '/srv']);
});

test('records nothing that it could not read, and looks up no name without knowing the repositories', async () => {
  const harness = await EngineHarness.create();
  assert.deepEqual(await harness.drive(readSystemBaseline(getTruncatingShell(harness))), {
    system: { mounts: [] },
    addresses: [],
    ports: [],
    shareServers: [],
  });
  assert.deepEqual(
    harness.commands.filter((command) => command.includes('getent')),
    [],
  );
});

test('reports no address and no regression if only the addresses can no longer be read', async () => {
  const harness = await EngineHarness.create();
  answer(harness, 'ip -o address', '', 1);
  const comparison = await harness.drive(compareSystemWithBaseline(getShell(harness), { booted: true }, false, harness.context));
  assert.deepEqual(comparison, { addresses: [], regressions: [] });
});

test('picks the first name that is known to resolve', () => {
  const names = ['a.example', 'b.example', 'c.example', 'd.example'];
  assert.equal(findResolvedName(names, [unknownValue('no answer'), knownValue(false), knownValue(true), knownValue(true)]), 'c.example');
  assert.equal(findResolvedName(names, [knownValue(false)]), undefined);
});

test('does not judge name resolution without both a name and a lookup', async () => {
  const harness = await EngineHarness.create();
  assert.deepEqual(await harness.drive(judgeNameResolution(undefined, { resolves: knownValue(false) }, true, harness.context)), []);
  assert.deepEqual(await harness.drive(judgeNameResolution(name, {}, true, harness.context)), []);
  assert.deepEqual(harness.commands, []);
});

test('reports a lookup that can no longer be run', async () => {
  const harness = await EngineHarness.create();
  assert.deepEqual(await harness.drive(judgeNameResolution(name, { resolves: unknownValue('no getent') }, false, harness.context)), [
    'its name resolution can no longer be tested (no getent)',
  ]);
});

test('does not excuse a failed lookup as an outage if the local node cannot run its own', async () => {
  const harness = await EngineHarness.create();
  answer(harness, 'getent', '', 127);
  assert.deepEqual(await harness.drive(judgeNameResolution(name, { resolves: knownValue(false) }, false, harness.context)), [
    'it no longer resolves names such as deb.debian.org, although the local node does: see its /etc/resolv.conf',
  ]);
  assert.deepEqual(harness.faults.untriggered, []);
});

test('takes no baseline of a machine in which commands cannot be run', async () => {
  const harness = await EngineHarness.create();
  answer(harness, 'boot_id', '', 126);
  await assert.rejects(harness.drive(readSystemBaseline(getShell(harness))), { name: 'UnreadableStateError' });
});

test('records the servers of all shares, and misses a nofail share only in the final check', async () => {
  const harness = await EngineHarness.create();
  const root = '/dev/sda1 / ext4 rw 0 0\n';
  harness.world.node('pve2').files.set('/etc/fstab', `${root}nas:/media /media nfs nofail 0 0\n`);
  answer(harness, '/proc/self/mounts', `${root}nas:/media /media nfs rw,addr=192.0.2.50 0 0\n`);
  const { system, shareServers } = await harness.drive(readSystemBaseline(getShell(harness)));
  assert.deepEqual([system.nofailShares, shareServers.map(({ host }) => host)], [['/media'], ['192.0.2.50', 'nas']]);
  for (const isFinal of [false, true]) {
    answer(harness, '/proc/self/mounts', root);
    const { regressions } = await harness.drive(
      compareSystemWithBaseline(getShell(harness), { nofailShares: ['/media'] }, isFinal, harness.context),
    );
    assert.match(regressions.join(), isFinal ? /^\/media is no longer mounted/ : /^$/);
  }
});

test('expects no mount back if fstab cannot be read', async () => {
  const harness = await EngineHarness.create();
  answer(harness, '/etc/fstab', '', 2);
  assert.deepEqual((await harness.drive(readSystemBaseline(getShell(harness)))).system.mounts, []);
});
