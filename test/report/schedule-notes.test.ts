import assert from 'node:assert/strict';
import { test } from 'node:test';
import { formatScheduleNotes } from '../../src/report/status/schedule-notes.ts';

test('a schedule that its owner has put on hold has not fallen behind', () => {
  const status = { name: 'nightly', times: ['03:00'], requiresApproval: false, staleAtMs: 1, nextRunAtMs: 3 };
  assert.match(formatScheduleNotes(status, true, [], 2, 200).join('\n'), /fallen behind/);
  assert.doesNotMatch(formatScheduleNotes({ ...status, isOnHold: true }, true, [], 2, 200).join('\n'), /fallen behind|catch up/);
});
