/** Replays what real LVM-thin and OpenZFS have answered in the `storage` proof, against the simulator and through proxroll's gates. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { compareSequence, findDifference } from '../../lab/proofs/storage/compare.ts';
import { readStorageRecordings, type RecordedAnswer } from '../../lab/proofs/storage/recordings.ts';
import { sequences } from '../../lab/proofs/storage/sequences.ts';
import type { Query } from '../../src/clients/core/query.ts';
import { logicalVolumesQuery, thinPoolLayoutQuery, thinPoolThresholdQuery, thinPoolUsageQuery } from '../../src/clients/linux/thin-pool.ts';
import { assessRollbackStorages } from '../../src/gates/rollback/rollback-storage.ts';
import { listRollbackBlockers } from '../../src/gates/rollback/zfs-rollback.ts';
import { knownValue } from '../../src/model/query-result.ts';
import { zfsAvailableQuery, zfsHoldsQuery, zfsSnapshotsQuery, zfsUsedReservationQuery } from '../../src/stages/os-patching/clients/zfs.ts';

const recordings = readStorageRecordings().sequences;

for (const [name, sequence] of Object.entries(sequences))
  test(`the simulator answers the sequence ${name} as real storage did`, async () => {
    const comparisons = await compareSequence(sequence, recordings[name] ?? assert.fail('it has no recording'));
    assert.deepEqual(
      comparisons.filter(({ difference }) => difference !== undefined),
      [],
    );
  });

test('a comparison notices another exit code, message, stream or size', () => {
  const real = { exitCode: 0, stdout: 'tank\tavailable\t100000000\n', stderr: '' };
  const differs = (simulated: Partial<typeof real>): boolean => findDifference('zfs get', real, { ...real, ...simulated }) !== undefined;
  assert.equal(differs({ stdout: 'tank\tavailable\t101000000\n' }), false);
  for (const simulated of [
    { exitCode: 1 },
    { stderr: 'x' },
    { stdout: '', stderr: real.stdout },
    { stdout: 'tank\tavailable\t110000000\n' },
  ])
    assert.equal(differs(simulated), true, JSON.stringify(simulated));
});

function listAnswers(name: string): readonly RecordedAnswer[] {
  return recordings[name]?.answers ?? assert.fail(`${name} has no recording`);
}

/** The sequences ask for the columns of several queries at once, so only the output is given to the parser. */
function parse<T>(query: Query<T>, { exitCode, stdout, stderr }: RecordedAnswer): T {
  return query.parse({ exitCode, stdout, stderr, tookMs: 1 }, 'pve1');
}

/** proxroll wants 256 MiB to stay free, which is all that these pools have. Their percentages are therefore applied to 256 GiB. */
const scale = 1024;

function assessThinPool(name: string, usageAnswer: RecordedAnswer): string {
  const { threshold = 100, profileThreshold } = sequences[name]?.setup ?? {};
  const [usage, layout] = [parse(thinPoolUsageQuery('pve/tank'), usageAnswer), parse(thinPoolLayoutQuery('pve/tank'), usageAnswer)];
  const limits = { ...layout, sizeBytes: layout.sizeBytes * scale, thresholdPercent: profileThreshold ?? threshold };
  const condition = knownValue({ kind: 'thin', ...usage, freeBytes: usage.freeBytes * scale } as const);
  return assessRollbackStorages(
    [{ node: 'pve1', storage: 'tank', condition, requirements: [knownValue({ kind: 'thin', limits })] }],
    'ours',
  ).kind;
}

test('the rollback gate refuses each real thin pool in which LVM then refused a volume, and accepts the roomy ones', () => {
  const verdicts = Object.keys(sequences)
    .filter((name) => name.startsWith('thin-'))
    .map((name) => [
      name,
      listAnswers(name).flatMap((answer) => (/^lvs .* pve\/tank$/.test(answer.command) ? assessThinPool(name, answer) : [])),
    ]);
  assert.deepEqual(Object.fromEntries(verdicts), {
    'thin-rollback': Array<string>(7).fill('possible'),
    'thin-full': ['not-ready', 'possible', 'not-ready', 'not-ready', 'possible'],
    'thin-threshold': ['not-ready', 'not-ready'],
    'thin-profile': ['possible'],
    'thin-metadata-threshold': ['not-ready'],
    'thin-metadata-full': ['not-ready', 'not-ready'],
  });
});

test("reads the real threshold of lvm.conf and of a pool's profile", () => {
  const [usage, general, ofProfile] = listAnswers('thin-profile');
  assert.ok(usage !== undefined && general !== undefined && ofProfile !== undefined);
  const { profile } = parse(thinPoolLayoutQuery('pve/tank'), usage);
  assert.equal(thinPoolThresholdQuery(profile).command.argv.join(' '), ofProfile.command);
  assert.deepEqual([parse(thinPoolThresholdQuery(undefined), general), parse(thinPoolThresholdQuery(profile), ofProfile)], [60, 80]);
});

test('sees in the real list of volumes whether a disk is missing', () => {
  const lists = listAnswers('thin-rollback').filter(({ command }) => command.endsWith('lv_name -- pve'));
  assert.deepEqual(
    lists.map((answer) => parse(logicalVolumesQuery('pve'), answer).filter((name) => name.includes('vm-120'))),
    [['snap_vm-120-disk-0_ours', 'vm-120-disk-0'], ['snap_vm-120-disk-0_ours'], []],
  );
});

test('names as obstacles exactly the snapshots and bookmarks that real ZFS does not roll back past', () => {
  const lists = listAnswers('zfs-newer').filter(
    ({ command }) => command === zfsSnapshotsQuery('tank/subvol-120-disk-0').command.argv.join(' '),
  );
  const listBlockers = (answer: RecordedAnswer): readonly string[] => {
    const snapshots = parse(zfsSnapshotsQuery('tank/subvol-120-disk-0'), answer).map((one) => ({ ...one, isInConfig: false }));
    return listRollbackBlockers(snapshots, 'ours').map(
      ({ name, isHeld, clones }) => `${name}${isHeld ? ' held' : ''}${clones ? ' cloned' : ''}`,
    );
  };
  assert.deepEqual(lists.map(listBlockers), [
    [],
    ['sync_2'],
    [],
    ['sync_2', 'sync_3 held', 'sync_4'],
    ['sync_3 held'],
    [],
    [],
    ['sync_2 cloned'],
  ]);
  const holds = listAnswers('zfs-newer').find(({ command }) => command.startsWith('zfs holds')) ?? assert.fail();
  assert.deepEqual(parse(zfsHoldsQuery('tank/subvol-120-disk-0@sync_3'), holds), ['sync']);
});

test('reads from a real thick zvol whether its rollback fits', () => {
  const [tight, reservation, refused, roomy, accepted] = listAnswers('zfs-thick-zvol').slice(-5);
  assert.ok(tight !== undefined && reservation !== undefined && roomy !== undefined);
  const neededBytes = parse(zfsUsedReservationQuery('tank/vm-120-disk-0'), reservation);
  assert.deepEqual(
    [tight, roomy].map((answer) => parse(zfsAvailableQuery('tank'), answer) >= neededBytes),
    [false, true],
  );
  assert.deepEqual([refused?.exitCode, accepted?.exitCode], [1, 0]);
});
