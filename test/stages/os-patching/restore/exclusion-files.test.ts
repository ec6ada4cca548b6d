import assert from 'node:assert/strict';
import { test } from 'node:test';
import { valueOrDefault } from '../../../../src/model/query-result.ts';
import type { PossibleRestore } from '../../../../src/stages/os-patching/restore/assess-restore.ts';
import { findExclusionFiles } from '../../../../src/stages/os-patching/restore/exclusion-files.ts';
import { EngineHarness } from '../../../engine/harness.ts';
import { createAnsweringHost, type Answers } from '../../../support/answering-host.ts';

const onBackupServer = 'pbs:backup/ct/110/2026-03-01T03:00:00Z';
const present = `rootfs: local:110/vm-110-disk-0.raw,size=8G
mp0: local:110/vm-110-disk-1.raw,mp=/srv,backup=1
mp1: local:110/vm-110-disk-2.raw,mp=data,backup=1
mp2: local:110/vm-110-disk-3.raw,mp=/kept,backup=0
`;
const search = 'find / /srv /data -xdev -name .pxarexclude';

async function findRefusal(archive: string, answers: Answers) {
  const harness = await EngineHarness.fromScenario('guests: { 110: { kind: lxc, name: photos, on: pve1 } }');
  const { ports, config, stages } = harness.runtime;
  const cluster = await harness.drive(stages.nodes.discover(harness.runtime));
  const guest = valueOrDefault(cluster.guests, []).find(({ vmid }) => vmid === 110) ?? assert.fail('no guest');
  const restore = { present, replaced: ['rootfs', 'mp0', 'mp1'].map((key) => ({ key })) } as unknown as PossibleRestore;
  const { shell } = createAnsweringHost('photos', answers);
  return findExclusionFiles(guest, archive, restore, cluster, { ports: { ...ports, shell }, config });
}

test('searches every volume that the restore replaces, and no other', async () => {
  assert.equal(await findRefusal(onBackupServer, { [search]: '' }), undefined);
  assert.match(
    (await findRefusal(onBackupServer, { [search]: '/data/.pxarexclude\n' }))?.why ?? '',
    /lack what \/data\/\.pxarexclude names/,
  );
});

test('refuses a container that cannot be searched, unless its archive is no pxar', async () => {
  assert.match((await findRefusal(onBackupServer, {}))?.why ?? '', /cannot be searched/);
  assert.equal(await findRefusal('local:backup/vzdump-lxc-110-2026_03_01-03_00_00.tar.zst', {}), undefined);
});
