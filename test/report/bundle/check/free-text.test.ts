import assert from 'node:assert/strict';
import { test } from 'node:test';
import { removeFreeText } from '../../../../src/report/bundle/check/free-text.ts';

test('keeps only the minute of a job in vzdump.cron', () => {
  const line = "/etc/pve/vzdump.cron:5 3 * * * root vzdump --all 1 --notes-template 'door 4711'";
  assert.equal(
    removeFreeText(line, 'grep', () => 'x'),
    '/etc/pve/vzdump.cron:5 x',
  );
});
