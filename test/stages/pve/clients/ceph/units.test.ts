import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SeededRandom } from '../../../../../sim/runtime/random.ts';
import { UnparsableOutputError } from '../../../../../src/clients/core/command.ts';
import { cephUnitStatesQuery, controlCephUnits } from '../../../../../src/stages/pve/clients/ceph/units.ts';
import { commandsOf, parsed } from '../../../../clients/command-results.ts';

const daemons = [
  { type: 'osd', id: '1', host: 'pve1' },
  { type: 'osd', id: '10', host: 'pve1' },
] as const;
const query = cephUnitStatesQuery(daemons);

test('reads each unit, in whichever order systemd prints units and properties', () => {
  const stream = new SeededRandom(1).stream('units');
  const shuffle = (items: readonly string[]) =>
    items
      .map((item) => ({ item, key: stream.next() }))
      .sort((a, b) => a.key - b.key)
      .map(({ item }) => item);
  for (let round = 0; round < 50; round++) {
    const blocks = [
      ['MainPID=2102', 'Id=ceph-osd@1.service', 'ActiveState=active', 'Job='],
      ['MainPID=0', 'Id=ceph-osd@10.service', 'ActiveState=failed', 'Job='],
    ];
    assert.deepEqual(parsed(query, `${shuffle(blocks.map((lines) => shuffle(lines).join('\n'))).join('\n\n')}\n`), [
      { daemon: daemons[0], state: 'active', pid: 2102 },
      { daemon: daemons[1], state: 'failed', pid: 0 },
    ]);
  }
});

test('refuses output that lacks a unit or a property', () => {
  const first = 'MainPID=1\nId=ceph-osd@1.service\nActiveState=active\nJob=\n';
  for (const text of ['', first, `${first}\nId=ceph-osd@10.service\nActiveState=active\n`])
    assert.throws(() => parsed(query, text), UnparsableOutputError);
});

test("resets systemd's start limit before a start or restart", async () => {
  const listCommands = async (verb: 'stop' | 'restart') =>
    (await commandsOf((host) => controlCephUnits(host, verb, [daemons[0]]))).map(({ argv }) => argv.join(' '));
  assert.deepEqual(await listCommands('restart'), [
    'systemctl reset-failed ceph-osd@1.service',
    'systemctl restart --no-block ceph-osd@1.service',
  ]);
  assert.deepEqual(await listCommands('stop'), ['systemctl stop --no-block ceph-osd@1.service']);
});

const daemon = { type: 'mgr', id: 'pve3', host: 'pve3' } as const;

const cases = [
  ['active', '', 'active'],
  ['inactive', '', 'inactive'],
  ['failed', '', 'failed'],
  ['active', '2564', 'queued'],
  ['inactive', '2564', 'queued'],
  ['failed', '2564', 'queued'],
  ['deactivating', '2564', 'deactivating'],
  ['activating', '2564', 'activating'],
] as const;

for (const [activeState, job, state] of cases)
  test(`reports a unit that is ${activeState} ${job === '' ? 'without' : 'with'} a pending job as ${state}`, () => {
    const output = `MainPID=450\nId=ceph-mgr@pve3.service\nActiveState=${activeState}\nJob=${job}\n`;
    assert.deepEqual(parsed(cephUnitStatesQuery([daemon]), output), [{ daemon, state, pid: 450 }]);
  });
