import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  findActiveHold,
  formatHoldFile,
  formatHoldSummary,
  isProxrollHoldFile,
  isHoldActive,
} from '../../../src/model/holds-and-freezes/holds-and-freezes.ts';

const nowMs = Date.parse('2026-03-01T04:00:00Z');
const over = { path: '/etc/proxroll/hold', text: 'until: 2026-02-01T06:00Z\nreason: new disk' };
const holdFile = { path: '/srv/maintenance', text: '' };

test('ignores an expired hold, but still finds another active one', () => {
  assert.equal(findActiveHold([], nowMs), 'none');
  assert.equal(findActiveHold([over], nowMs), 'none');
  assert.equal(findActiveHold([over, holdFile], nowMs), holdFile);
  assert.equal(findActiveHold([holdFile, over], nowMs), holdFile);
});

test('parses common expiry formats, and treats an invalid expiry as no expiry', () => {
  const ended = ['until: 2026-02-01 06:00', 'Until: 2026-02-01', 'reason: disk\r\nuntil:2026-02-01T06:00:00Z\r\n'];
  const holding = ['until: 2026-03-01 23:59', 'until: 2026-02-30', 'until: yesterday', 'until:', 'until then', ''];
  assert.deepEqual(
    [...ended, ...holding].filter((text) => isHoldActive(text, nowMs)),
    holding,
  );
});

test('summarizes a hold in one line', () => {
  assert.equal(formatHoldSummary('until: 2027-02-01\r\n\r\nreason: new disk\n'), 'until: 2027-02-01, reason: new disk');
  assert.equal(formatHoldSummary(' \n'), '');
  assert.equal(formatHoldSummary('reason: by root\n'), 'set by root');
  assert.equal(formatHoldSummary('reason: by request, by root\n'), 'reason: by request, by root');
  assert.equal(formatHoldSummary('new disk\nuntil: saturday'), 'new disk, until: saturday (not a valid date, so the hold does not expire)');
});

test('distinguishes files written by proxroll hold from hand-written ones', () => {
  for (const own of [
    formatHoldFile({ reason: 'new disk' }),
    formatHoldFile({ reason: '' }),
    formatHoldFile({ reason: 'new\ndisk: sda', untilMs: nowMs }),
  ])
    assert.ok(isProxrollHoldFile(own), own);
  for (const other of ['', 'do not touch', 'reason: new disk\nask Ada first', '# mine\nreason: new disk'])
    assert.ok(!isProxrollHoldFile(other), other);
});
