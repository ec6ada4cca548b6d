import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from 'fast-check';
import { parseMessageTarget } from '../../../src/cli/setup/message-target.ts';
import { parseConfigText } from '../../../src/config/load.ts';
import { assertProperty } from '../../support/property.ts';

for (const [answer, kind, secret] of [
  [" o'neil+pve@example.org ", 'mail', undefined],
  ['ntfy.sh/abc_1', 'ntfy', 'abc_1'],
  ['http://192.0.2.7:8080/alerts', 'ntfy', 'alerts'],
  ['https://discord.com/api/webhooks/1/a-b_c', 'discord', 'https://discord.com/api/webhooks/1/a-b_c'],
] as const)
  test(`takes ${answer.trim()} for ${kind}`, () => {
    const target = parseMessageTarget(answer);
    assert.deepEqual([/kind: (\w+)/.exec(target?.lines.join() ?? '')?.[1], target?.secret?.text], [kind, secret]);
  });

test('accepts only answers that give one valid receiver', () => {
  const part = fc.constantFrom('a', '@', '.', 'https://', 'ntfy.', '/', ':', '80', '"', "'", ' ', '}', '#', '\n', '-');
  assertProperty(
    fc.property(fc.array(part, { maxLength: 8 }), (parts) => {
      const loaded = parseConfigText(parseMessageTarget(parts.join(''))?.lines.join('\n') ?? '', 'test');
      assert.equal('config' in loaded && Object.keys(loaded.config.receivers).length, 1);
    }),
  );
});
