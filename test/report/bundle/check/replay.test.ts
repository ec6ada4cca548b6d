/** Makes a bundle before the first run, and repeats the check from the archive alone. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { gunzipSync } from 'node:zlib';
import { z } from 'zod';
import type { ShellHooks } from '../../../../sim/runtime/shell.ts';
import { applyWorldOverrides, worldSchemaShape } from '../../../../sim/scenario/yaml/parse-world.ts';
import { openCluster } from '../../../agreement/clusters.ts';
import { SimulatedProgram } from '../../../cli/simulated-program.ts';
import { clusterDamage, markerPattern, workingCluster, type ScenarioPart } from '../../../secrets/marked-cluster.ts';
import { listLeaks } from '../../../secrets/views.ts';
import { readSite, smallSiteNames } from '../../../sites/sites.ts';
import { listOutcomes, replayCheck, type ReplayedCheck } from '../../../support/replay-check.ts';

type Alteration = readonly [title: string, command: string, alter: (stdout: string) => string];

function openMarkedCluster(hooks: readonly ShellHooks[], overrides: ScenarioPart = {}): Promise<SimulatedProgram> {
  const schema = z.strictObject(worldSchemaShape);
  const world = applyWorldOverrides(applyWorldOverrides({ nodes: {} }, schema.parse(workingCluster)), schema.parse(overrides));
  return SimulatedProgram.make({ world, ownNode: 'pve1', config: 'guests: { policy: { "pool:zqoffice": shutdown } }', hooks });
}

function alterOutput([, command, alter]: Alteration): ShellHooks {
  return {
    after: ({ commands }, answers) => ({
      do: 'answer',
      answers: answers.map((answer, index) =>
        commands[index]?.argv.join(' ').includes(command) === true ? { ...answer, stdout: alter(answer.stdout) } : answer,
      ),
    }),
  };
}

async function bundleAndReplay(program: SimulatedProgram, argv: readonly string[] = ['bundle']): Promise<ReplayedCheck> {
  const { exit, err } = await program.calls(argv);
  assert.equal(exit, 0, err);
  const archive = Buffer.from(program.written.get('proxroll-check.tar.gz') ?? '');
  assert.deepEqual(listLeaks({ bundle: gunzipSync(archive).toString() }, new RegExp(`${markerPattern.source}|planted`, 'i')), []);
  const replayed = await replayCheck(archive);
  assert.deepEqual(listOutcomes(replayed), listOutcomes(replayed.original));
  if (replayed.error === undefined) assert.deepEqual(replayed.unanswered, []);
  return replayed;
}

const alterations: readonly Alteration[] = [
  ['a new heading', 'proxmox-boot-tool kernel list', () => 'Kernels:\n'],
  ['a renamed field', 'corosync-quorumtool -s', (text) => text.replace('Quorate:', 'Has quorum:')],
  ['a word for a boolean', 'cat /etc/pve/.members', (text) => text.replace('"quorate": 1', '"quorate": "affirmative"')],
  ['an additional column', 'pvesr status', (text) => text.replace(/^(104-0 +)/m, '$1zqlocal ')],
  ['sizes with units', 'df --block-size', (text) => text.replaceAll(/\d{9}\b/g, ',5G')],
  ['a warning before JSON', '10 -s -f json', (text) => `monclient: hunting zqmonitor.example at [2001:db8::5]:3300\n${text}`],
  ['versions without brackets', 'dist-upgrade', (text) => text.replace(/^Inst tzdata .*/m, 'Inst tzdata 2025a-1 => 2025b-1')],
  ['a login banner', '--include=*.conf', (text) => `Willkommen bei zqfirma, Gr\u00fc\u00dfe von zqadmin@zqfirma.example\n${text}`],
  ['a decimal comma', 'date +%s.%N', (text) => text.replace('.', ',')],
  ['truncated JSON', 'osd dump', (text) => text.slice(0, 260)],
];

for (const alteration of alterations)
  test(`replays the parse error for ${alteration[0]} in the output of ${alteration[1]}`, async () => {
    const program = await openMarkedCluster([alterOutput(alteration)]);
    const { out } = await program.calls(['check', '--json']);
    assert.match(out, /cannot parse[^]*proxroll bundle/);
    const { findings, error } = await bundleAndReplay(program);
    const listFields = (text: string) => [...new Set(text.match(/(?<=cannot parse ).*?(?=: found)|cluster\.quorate/g))].sort();
    assert.notDeepEqual(listFields(out), []);
    assert.deepEqual(listFields(error?.message ?? JSON.stringify(findings)), listFields(out));
  });

test('replays the findings of a damaged cluster, also from "bundle latest"', async () => {
  const outcomes = listOutcomes(await bundleAndReplay(await openMarkedCluster([], clusterDamage), ['bundle', 'latest']));
  assert.ok(outcomes.length > 5);
});

test('replays a node that does not answer', async () => {
  const hook: ShellHooks = {
    before: ({ host }) => (host === 'pve3' ? { do: 'fail', kind: 'unreachable', detail: 'connect EHOSTUNREACH 192.0.2.13:22' } : undefined),
  };
  assert.match(JSON.stringify((await bundleAndReplay(await openMarkedCluster([hook]))).findings), /EHOSTUNREACH 10\.85\.85\.\d+:22/);
});

test('replays an unknown version of Proxmox VE', async () => {
  const { error } = await bundleAndReplay(await openMarkedCluster([alterOutput(['', 'n pve-manager', () => 'Proxmox VE 10\n'])]));
  assert.match(error?.message ?? '', /cannot parse .*found Proxmox VE 10/);
});

for (const name of smallSiteNames)
  test(`replays the check of the site ${name}`, async () => {
    assert.equal((await bundleAndReplay(await openCluster(readSite(name)))).error, undefined);
  });

test('replays the search for the disks of fstab without their names', async () => {
  const sources = ['LABEL=zqfilms', 'PARTLABEL=zqpart', 'PARTUUID=0e3c7f1e-01', '/dev/zqgroup/zqvolume', '/dev/disk/by-id/usb-zqserial'];
  const program = await openMarkedCluster([]);
  program.world.node('pve1').files.set('/etc/fstab', sources.map((source) => `${source} /mnt/zqdisk ext4 defaults 0 2\n`).join(''));
  await bundleAndReplay(program);
});
