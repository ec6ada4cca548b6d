import assert from 'node:assert/strict';
import { test } from 'node:test';
import { toInstantMs, withSiteTimeZone } from './local-time.ts';
import { Observations, type Condition, type ReceivedMessage, type RunStart } from './observations.ts';
import { formatMisses, judgeYear } from './targets.ts';

function listMisses(observe: (seen: Observations) => void): Promise<readonly string[]> {
  return withSiteTimeZone(() => {
    const seen = new Observations();
    seen.endMs = toInstantMs(30, '12:00');
    observe(seen);
    return formatMisses(judgeYear(seen));
  });
}

function buildMessage(day: number, text: string, fields: Partial<ReceivedMessage> = {}): ReceivedMessage {
  const atMs = toInstantMs(day, '03:10');
  return { atMs, kind: 'finished', severity: 'warning', run: `run-${day}`, subject: text, text, failedMachines: [], ...fields };
}

function buildCondition(kind: Condition['kind'], from: number, until: number): Condition {
  return { kind, machine: 'ct 110', text: 'is broken', fromMs: toInstantMs(from, '19:00'), untilMs: toInstantMs(until, '19:00') };
}

function buildStart(schedule: string, kind: RunStart['kind'], day: number, time: string): RunStart {
  const atMs = toInstantMs(day, time);
  return { run: `run-${day}`, schedule, kind, atMs, serviceStartMs: atMs, isByPerson: false };
}

test('allows a message when a problem begins, weekly and when it ends, and no other', async () => {
  const misses = await listMisses(({ conditions, messages }) => {
    conditions.push(buildCondition('failure', 0, 17));
    messages.push(...[1, 8, 14, 15, 18, 25].map((day) => buildMessage(day, day === 18 ? 'resolved: ct 110' : 'ct 110')));
  });
  assert.deepEqual(misses, [
    'messages with no change and nothing new: day 14, Thu Apr 09 03:10: finished: ct 110',
    'messages with no change and nothing new: day 25, Mon Apr 20 03:10: finished: ct 110',
  ]);
});

test('allows the messages of a run that changes something, but not their repetition', async () => {
  const misses = await listMisses(({ changingRuns, messages }) => {
    changingRuns.add('run-1');
    messages.push(buildMessage(1, 'waits'), buildMessage(2, 'waits', { run: 'run-1' }));
  });
  assert.deepEqual(misses, ['messages with no change and nothing new: day 2, Sat Mar 28 03:10: finished: waits']);
});

test('allows no failed or skipped backup of the owner', async () => {
  const misses = await listMisses(({ failedBackups }) => void failedBackups.push({ atMs: toInstantMs(1, '03:01'), text: 'ct 110' }));
  assert.deepEqual(misses, ['backups of the owner that failed or were skipped: day 1, Fri Mar 27 03:01: ct 110']);
});

test('allows neither a start nor a plain nightly success, even if the run changes something', async () => {
  const misses = await listMisses(({ changingRuns, messages }) => {
    const plain = { severity: 'info', schedule: 'nightly' } as const;
    changingRuns.add('run-1');
    messages.push(buildMessage(1, 'begun', { kind: 'started' }), buildMessage(1, 'patched', plain));
    messages.push(buildMessage(1, 'resolved: ct 110', plain), buildMessage(1, 'all patched', { ...plain, schedule: 'monthly' }));
  });
  assert.deepEqual(misses, [
    'messages that only report a start or a routine night: day 1, Fri Mar 27 03:10: started: begun',
    'messages that only report a start or a routine night: day 1, Fri Mar 27 03:10: finished: patched',
  ]);
});

test('does not let silence pass while a problem lasts', async () => {
  const misses = await listMisses(({ conditions, messages }) => {
    conditions.push(buildCondition('failure', 4, 20));
    messages.push(buildMessage(5, 'ct 110'));
  });
  assert.deepEqual(misses, ['problems without a message or reminder: day 13, Wed Apr 08 03:10: ct 110 is broken']);
});

test('requires status to fail and name a damaged guest, and to recover after the repair', async () => {
  const misses = await listMisses(({ conditions, statuses }) => {
    conditions.push(buildCondition('damage', 0, 1));
    const atMs = toInstantMs(1, '12:00');
    const text = 'Open problem of ct 110 (dns)';
    statuses.push({ atMs, exit: 6, text }, { atMs, exit: 0, text }, { atMs, exit: 6, text: 'not planned: ct 110' });
    statuses.push({ atMs: toInstantMs(3, '12:00'), exit: 6, text: 'ct 110' });
  });
  assert.deepEqual(misses, [
    'false all-clears of status: day 1, Fri Mar 27 12:00: ct 110 is broken, but status exits with 0',
    'false all-clears of status: day 1, Fri Mar 27 12:00: ct 110 is broken, but status does not name it',
    'healthy guests rolled back or reported as failed: day 3, Sun Mar 29 12:00: status reports a failed machine',
  ]);
});

test('allows only the starts of a schedule, a window or a person', async () => {
  const misses = await listMisses(({ starts }) => {
    starts.push(buildStart('monthly', 'began', 10, '04:00'), buildStart('monthly', 'resumed', 17, '04:00'));
    starts.push({ ...buildStart('monthly', 'resumed', 12, '10:30'), isByPerson: true });
    starts.push(buildStart('nightly', 'began', 12, '10:30'), buildStart('monthly', 'began', 24, '04:00'));
  });
  assert.deepEqual(misses, [
    'starts at a time that nobody chose: day 12, Tue Apr 07 10:30: a run of nightly began',
    'starts at a time that nobody chose: day 24, Sun Apr 19 04:00: a run of monthly began',
  ]);
});

for (const time of ['on Sun 2026-04-12 04:00', 'on Sun 04:00', 'in 6 d 1 h'])
  test(`checks that a run continues ${time}`, async () => {
    const resumeOn = (day: number): Promise<readonly string[]> =>
      listMisses(({ starts, messages, changingRuns }) => {
        changingRuns.add('run-11');
        messages.push(buildMessage(11, `continues ${time}`, { schedule: 'monthly' }));
        starts.push(buildStart('monthly', 'resumed', day, '04:00'));
      });
    assert.deepEqual(await resumeOn(17), []);
    assert.match((await resumeOn(24)).join('\n'), /^dates in messages that did not come true: .* names day 17, Sun Apr 12 04:.0$/);
  });
