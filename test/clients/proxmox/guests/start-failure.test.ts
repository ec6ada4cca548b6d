import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isStartFailureCausedByHost } from '../../../../src/clients/proxmox/guests/qm-pct.ts';

const logs: readonly (readonly [log: string, isOfHost: boolean])[] = [
  ["storage 'nas' is not online", true],
  ["bridge 'vmbr1' does not exist", true],
  ['Device /dev/ttyUSB0 does not exist', true],
  ["hookscript error for 120 on pre-start: script 'local:snippets/hook' does not exist", true],
  ['fork failed: Cannot allocate memory', true],
  ['cluster not ready - no quorum?', true],
  ['CT is locked (backup)', true],
  ["unsupported debian version '13.1'\nstartup for container '120' failed", false],
  ['', false],
];
for (const [log, isOfHost] of logs)
  test(`${isOfHost ? 'blames' : 'does not blame'} the node for ${JSON.stringify(log)}`, () => {
    assert.equal(isStartFailureCausedByHost(log), isOfHost);
  });
