import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createNotificationReceiverSet } from '../../src/cli/actions/notifications/loaded-receivers.ts';
import type { NotificationTransports } from '../../src/notifications/delivery.ts';
import { buildParagraph } from '../../src/notifications/plain/sentences.ts';

test('finds a passphrase in a text that has been turned into sentences', () => {
  const resolved = { receivers: [], logins: {}, problems: [], secrets: ['green teapot', 'one; two'] };
  const { redact } = createNotificationReceiverSet(resolved, {} as NotificationTransports, 'pve1');
  const { details } = buildParagraph('important', 'refused', ['green teapot is wrong', 'it got one; two']);
  assert.deepEqual(details?.map(redact), ['[secret] is wrong.', 'It got [secret].']);
});
