import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isProxlbActiveQuery, startProxlbCommand, stopProxlbCommand } from '../../../../src/stages/pve/clients/proxlb.ts';
import { assertUnparsable, parsed } from '../../../clients/command-results.ts';

test('a balancer that runs, comes or goes is there; one that is stopped or not installed is not', () => {
  assert.deepEqual(
    ['active', 'activating', 'deactivating'].map((word) => parsed(isProxlbActiveQuery, `${word}\n`, { exitCode: 3 })),
    [true, true, true],
  );
  assert.deepEqual(
    ['inactive', 'failed', 'unknown'].map((word) => parsed(isProxlbActiveQuery, `${word}\n`, { exitCode: 3 })),
    [false, false, false],
  );
});

test('no word at all is refused', () =>
  assertUnparsable(() => parsed(isProxlbActiveQuery, '', { exitCode: 1, stderr: 'Failed to connect to bus' }), {
    command: 'systemctl is-active proxlb.service',
    field: /^proxlb\.service$/,
  }));

test('stopping and starting it are changes', () =>
  assert.deepEqual([stopProxlbCommand().effect, startProxlbCommand().effect], ['changes', 'changes']));
