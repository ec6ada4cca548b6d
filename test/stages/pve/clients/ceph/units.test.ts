import assert from 'node:assert/strict';
import { test } from 'node:test';
import { cephUnitStatesQuery } from '../../../../../src/stages/pve/clients/ceph/units.ts';
import { parsed } from '../../../../clients/command-results.ts';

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
