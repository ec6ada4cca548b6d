import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from 'fast-check';
import { parseQueryCommandResult, type Query } from '../../../src/clients/core/query.ts';
import {
  logicalVolumesQuery,
  recreateThinVolumeCommand,
  thinPoolLayoutQuery,
  thinPoolThresholdQuery,
  thinPoolUsageQuery,
} from '../../../src/clients/linux/thin-pool.ts';
import type { QueryResult } from '../../../src/model/query-result.ts';
import { assertProperty } from '../../support/property.ts';

function parse<T>(query: Query<T>, stdout: string, exitCode = 0, stderr = ''): QueryResult<T> {
  return parseQueryCommandResult(query, { exitCode, stdout, stderr, tookMs: 1 }, 'pve1');
}

function getReason(result: QueryResult<unknown>): string {
  return result.known ? assert.fail('the query has succeeded') : result.why.replace(/ \(exit code .*/, '');
}

const report = (rows: readonly object[], log: readonly object[] = []): string =>
  JSON.stringify({ report: [{ lv: rows }], log }, undefined, 2);
const usage = thinPoolUsageQuery('pve/data');

test('quotes the error that LVM 2.03.31 puts into its report', () => {
  const log = [
    { log_seq_num: '1', log_type: 'error', log_message: 'Failed to find logical volume "pve/data"' },
    { log_seq_num: '2', log_type: 'status', log_message: 'failure' },
  ];
  assert.equal(getReason(parse(usage, report([], log), 5)), 'pve1: Failed to find logical volume "pve/data"');
});

test('quotes stderr if there is no such report', () => {
  for (const stdout of ['', report([]), '{}'])
    assert.equal(getReason(parse(usage, stdout, 5, '  Volume group "pve" not found\n')), 'pve1: Volume group "pve" not found');
});

test('says that a pool without figures is inactive, unless LVM names a fault', () => {
  const row = { lv_size: '21474836480', data_percent: '', metadata_percent: '', lv_health_status: '' };
  assert.equal(getReason(parse(usage, report([row]))), 'pve1: thin pool pve/data is not active');
  assert.deepEqual(parse(usage, report([{ ...row, lv_health_status: 'failed' }])), {
    known: true,
    value: { name: 'pve/data', freeBytes: 0, metadataPercent: 0, health: 'failed' },
  });
});

test("prefers a pool's own profile to that of its volume group", () => {
  const readProfile = (lv_profile: string, vg_profile: string): unknown => {
    const layout = parse(thinPoolLayoutQuery('pve/data'), report([{ lv_size: '8', lv_metadata_size: '4', lv_profile, vg_profile }]));
    return layout.known ? layout.value.profile : 'refused';
  };
  assert.deepEqual(
    [readProfile('own', 'group'), readProfile('', 'group'), readProfile('', ''), readProfile('--x', '')],
    ['own', 'group', undefined, 'refused'],
  );
});

test('reads any threshold, and takes one above 100 for 100 as LVM does', () => {
  assertProperty(
    fc.property(fc.integer({ min: 0, max: 1000 }), (percent) => {
      const expected = { known: true, value: percent > 100 ? 100 : percent };
      assert.deepEqual(parse(thinPoolThresholdQuery(undefined), `thin_pool_autoextend_threshold=${percent}\n`), expected);
    }),
  );
  assert.equal(parse(thinPoolThresholdQuery(undefined), '').known, false);
});

test('lists any volumes of a group', () => {
  assertProperty(
    fc.property(fc.array(fc.stringMatching(/^[\w+.][\w+.-]{0,60}$/), { maxLength: 300 }), (names) => {
      assert.deepEqual(parse(logicalVolumesQuery('pve'), report(names.map((lv_name) => ({ lv_name })))), { known: true, value: names });
    }),
    50,
  );
});

test('recreates a disk with the command of pve-storage', () => {
  const { argv, effect } = recreateThinVolumeCommand('pve/vm-101-disk-0', 'proxroll-1');
  assert.deepEqual([argv.join(' '), effect], ['lvcreate -kn -n vm-101-disk-0 -s pve/snap_vm-101-disk-0_proxroll-1', 'changes']);
});
