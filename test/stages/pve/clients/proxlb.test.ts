import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isProxlbActiveQuery, startProxlbCommand, stopProxlbCommand } from '../../../../src/stages/pve/clients/proxlb.ts';
import { assertUnparsable, parsed } from '../../../clients/command-results.ts';

test('detects a running, starting or stopping balancer, but not a stopped or missing one', () => {
  assert.deepEqual(
    ['active', 'activating', 'deactivating'].map((word) => parsed(isProxlbActiveQuery, `${word}\n`, { exitCode: 3 })),
    [true, true, true],
  );
  assert.deepEqual(
    ['inactive', 'failed', 'unknown'].map((word) => parsed(isProxlbActiveQuery, `${word}\n`, { exitCode: 3 })),
    [false, false, false],
  );
});

test('rejects empty output', () =>
  assertUnparsable(() => parsed(isProxlbActiveQuery, '', { exitCode: 1, stderr: 'Failed to connect to bus' }), {
    command: 'systemctl is-active proxlb.service',
    field: /^proxlb\.service$/,
  }));

test('marks stopping and starting the balancer as changes', () =>
  assert.deepEqual([stopProxlbCommand().effect, startProxlbCommand().effect], ['changes', 'changes']));
