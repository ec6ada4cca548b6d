import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseBootMessage } from '../../lab/proofs/loaders/machine.ts';

test("reads the emulator's boot message only once its line is complete", () => {
  const line = 'BdsDxe: starting\r\nLAB: 6.14.11-4-pve boots';
  for (let length = 0; length <= line.length; length++) assert.equal(parseBootMessage(line.slice(0, length)), undefined);
  for (const end of ['\n', '\r', '\u001b[0m']) assert.deepEqual(parseBootMessage(`${line}${end}`), { said: '6.14.11-4-pve boots' });
});
