import assert from 'node:assert/strict';
import { test } from 'node:test';
import { toInstructions } from '../../../src/model/text/sentences.ts';

test('gives each alternative setting a sentence, and names their file once', () => {
  const steps = toInstructions([{ text: 'let it stop (guests.policy.107: shutdown), or keep it running (nodes.pve5.reboot: never)' }]);
  const expected = [
    { text: 'Let it stop (set guests.policy.107: shutdown in /etc/proxroll/config.yaml). Or keep it running (nodes.pve5.reboot: never).' },
  ];
  assert.deepEqual(steps, expected);
  assert.deepEqual(toInstructions(steps), expected);
});
