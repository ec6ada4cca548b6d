import assert from 'node:assert/strict';
import { test } from 'node:test';
import { toInstantMs, withSiteTimeZone } from './local-time.ts';
import { Observations, type Condition, type Exposure, type ReceivedMessage, type RunStart, type UnfixedDay } from './observations.ts';
import { listDays, readSiteSchedules } from './schedules.ts';
import { formatMisses, judgeYear } from './targets.ts';

function listMisses(observe: (seen: Observations) => void): Promise<readonly string[]> {
  return withSiteTimeZone(() => {
    const seen = new Observations(
      readSiteSchedules('schedules: { nightly: { schedule: daily 03:00 }, monthly: { schedule: first sunday 04:00 } }'),
    );
    seen.endMs = toInstantMs(30, '12:00');
    observe(seen);
    return formatMisses(judgeYear(seen));
  });
}

function buildMessage(day: number, text: string, fields: Partial<ReceivedMessage> = {}): ReceivedMessage {
  const atMs = toInstantMs(day, '03:10');
  return {
    atMs,
    writtenAtMs: atMs,
    kind: 'finished',
    severity: 'warning',
    schedule: 'nightly',
    run: `run-${day}`,
    subject: text,
    text,
    failedMachines: [],
    mail: text,
    warnsOf: fields.severity === 'info' ? [] : [text],
    ...fields,
  };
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
    messages.push(...[1, 8, 14, 15, 18, 26].map((day) => buildMessage(day, day === 18 ? 'resolved: ct 110' : 'ct 110')));
  });
  assert.deepEqual(misses, [
    'messages with no change and nothing new: day 14, Thu Apr 09 03:10: finished, warning: ct 110',
    'messages with no change and nothing new: day 26, Tue Apr 21 03:10: finished, warning: ct 110',
  ]);
});

test('allows the result of a run that changes something, but neither its repetition nor a warning without a cause', async () => {
  const misses = await listMisses(({ changingRuns, messages }) => {
    const result = { run: 'run-1', schedule: 'monthly', severity: 'info' } as const;
    changingRuns.add('run-1').add('run-3');
    messages.push(buildMessage(1, 'done', result), buildMessage(2, 'done', result), buildMessage(3, 'patched'));
  });
  assert.deepEqual(misses, [
    'messages with no change and nothing new: day 2, Sat Mar 28 03:10: finished, info: done',
    'messages with no change and nothing new: day 3, Sun Mar 29 03:10: finished, warning: patched',
  ]);
});

test('allows one message for each problem, whichever of them an earlier message has also named', async () => {
  const misses = await listMisses(({ conditions, messages }) => {
    conditions.push(buildCondition('circumstance', 0, 5), { ...buildCondition('circumstance', 0, 5), machine: 'ct 111' });
    const news = { kind: 'problems', severity: 'info' } as const;
    messages.push(buildMessage(1, 'ct 110 and ct 111', news), buildMessage(2, 'ct 110', news), buildMessage(3, 'ct 110', news));
  });
  assert.deepEqual(misses, ['messages with no change and nothing new: day 3, Sun Mar 29 03:10: problems, info: ct 110']);
});

test('allows one message for each further machine that an obstacle keeps unpatched', async () => {
  const misses = await listMisses(({ conditions, messages }) => {
    conditions.push({ ...buildCondition('obstacle', 0, 17), preventsUpdate: ['ct 110', 'ct 111'] });
    messages.push(buildMessage(1, 'ct 110'), buildMessage(6, 'ct 111'), buildMessage(8, 'ct 110'), buildMessage(9, 'ct 111'));
  });
  assert.deepEqual(misses, ['messages with no change and nothing new: day 9, Sat Apr 04 03:10: finished, warning: ct 111']);
});

test('allows no failed or skipped backup of the owner', async () => {
  const misses = await listMisses(({ failedBackups }) => void failedBackups.push({ atMs: toInstantMs(1, '03:01'), text: 'ct 110' }));
  assert.deepEqual(misses, ['backups of the owner that failed or were skipped: day 1, Fri Mar 27 03:01: ct 110']);
});

test('allows neither a start nor a plain nightly success, even if the run changes something', async () => {
  const misses = await listMisses(({ changingRuns, conditions, messages }) => {
    conditions.push(buildCondition('circumstance', 0, 0));
    const plain = { severity: 'info', schedule: 'nightly' } as const;
    changingRuns.add('run-1');
    messages.push(buildMessage(1, 'begun', { ...plain, kind: 'started' }), buildMessage(1, 'patched', plain));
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
    const text = 'dns is down';
    const warnsOf = ['ct 110'];
    statuses.push(
      { atMs, exit: 6, text, warnsOf },
      { atMs, exit: 0, text, warnsOf },
      { atMs, exit: 6, text: 'not planned: ct 110', warnsOf: [] },
    );
    statuses.push({ atMs: toInstantMs(3, '12:00'), exit: 6, text, warnsOf });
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
        messages.push(buildMessage(11, `continues ${time}`, { schedule: 'monthly', severity: 'info' }));
        starts.push(buildStart('monthly', 'resumed', day, '04:00'));
      });
    assert.deepEqual(await resumeOn(17), []);
    assert.match((await resumeOn(24)).join('\n'), /^dates in messages that did not come true: .* names day 17, Sun Apr 12 04:.0$/);
  });

test("takes the date in a backup job's schedule for no promise, but the next date in that message", async () => {
  const misses = await listMisses(({ messages, changingRuns }) => {
    changingRuns.add('run-11');
    const text = 'waited for the backup job "2026-04-09 02:04:00 UTC" to nas; continues on 2026-04-12 04:00';
    messages.push(buildMessage(11, text, { schedule: 'monthly', severity: 'info', subject: 'postponed' }));
  });
  assert.deepEqual(misses, [
    'dates in messages that did not come true: day 11, Mon Apr 06 03:10: "postponed" names day 17, Sun Apr 12 04:00',
  ]);
});

function buildExposure(machine: string, from: number, until: number, needsApproval = false): Exposure {
  return {
    machine,
    fix: 'libssl',
    goal: 'in use',
    needsApproval,
    fromMs: toInstantMs(from, '15:00'),
    untilMs: toInstantMs(until, '04:30'),
  };
}

async function listLateFixes(observe: (seen: Observations) => void): Promise<readonly string[]> {
  return (await listMisses(observe))
    .filter((miss) => /^(days until|approved windows)/.test(miss))
    .map((miss) => miss.replace(/^.*?: /, ''));
}

test("stops a guest's clock for its own obstacle, but not for that of another", async () => {
  const late = await listLateFixes(({ conditions, exposures }) => {
    conditions.push({ ...buildCondition('obstacle', 1, 8), preventsUpdate: ['ct 110'] });
    exposures.push(buildExposure('ct 110', 0, 10), buildExposure('ct 111', 0, 10));
  });
  assert.deepEqual(late, ['day 0, Thu Mar 26 15:00: ct 111 has not used the fix for libssl for 10 days']);
});

test('gives a node another week only if its obstacle has taken the window', async () => {
  const late = await listLateFixes(({ conditions, exposures }) => {
    const obstacle = buildCondition('obstacle', 9, 10);
    conditions.push(
      { ...obstacle, preventsUpdate: ['pve1'] },
      { ...obstacle, untilMs: toInstantMs(10, '04:15'), preventsUpdate: ['pve2'] },
    );
    exposures.push(buildExposure('pve1', 4, 17), buildExposure('pve2', 4, 17));
  });
  assert.deepEqual(late, ['day 4, Mon Mar 30 15:00: pve2 has not used the fix for libssl for 13 days']);
});

test('expects an approved fix in the first window without an obstacle, and nothing of a late approval', async () => {
  const approveOn = (day: number): Promise<readonly string[]> =>
    listLateFixes(({ conditions, exposures, approvalsMs }) => {
      approvalsMs.push(toInstantMs(day, '09:00'));
      conditions.push({ ...buildCondition('obstacle', 9, 10), preventsUpdate: ['every node'] });
      exposures.push(buildExposure('pve1', 4, 17, true), buildExposure('pve2', 4, 24, true), buildExposure('pve3', 7, 38, true));
    });
  assert.deepEqual(await approveOn(6), ['day 17, Sun Apr 12 04:00: pve2 has not used the fix for libssl after an approved window']);
  assert.deepEqual(await approveOn(11), []);
});

test('does not expect an approved version that Debian has replaced before the window', async () => {
  const late = await listLateFixes(({ exposures, approvalsMs }) => {
    approvalsMs.push(toInstantMs(6, '09:00'));
    exposures.push(buildExposure('pve1', 4, 38, true), buildExposure('pve1', 8, 38, true));
    exposures.push(buildExposure('pve2', 4, 38, true), buildExposure('pve2', 11, 38, true));
  });
  assert.deepEqual(late, ['day 10, Sun Apr 05 04:00: pve2 has not used the fix for libssl after an approved window']);
});

test('allows a weekly reminder once an approved fix has missed its window', async () => {
  const misses = await listMisses(({ exposures, approvalsMs, messages, starts }) => {
    starts.push(buildStart('monthly', 'began', 10, '04:00'));
    approvalsMs.push(toInstantMs(6, '09:00'));
    exposures.push(buildExposure('pve1', 4, 38, true), buildExposure('pve1', 8, 38, true));
    messages.push(...[9, 11, 18, 19, 25].map((day) => buildMessage(day, 'pve1')));
  });
  assert.deepEqual(misses, [
    'messages with no change and nothing new: day 9, Sat Apr 04 03:10: finished, warning: pve1',
    'messages with no change and nothing new: day 19, Tue Apr 14 03:10: finished, warning: pve1',
  ]);
});

test('requires status and a warning to show an overdue fix, even if an obstacle excuses it', async () => {
  const misses = await listMisses(({ conditions, exposures, statuses }) => {
    conditions.push({ ...buildCondition('obstacle', 0, 9), preventsUpdate: ['ct 110'] });
    exposures.push(buildExposure('ct 110', 0, 10));
    statuses.push(
      { atMs: toInstantMs(5, '12:00'), exit: 0, text: 'stale', warnsOf: [] },
      { atMs: toInstantMs(6, '12:00'), exit: 6, text: 'stale', warnsOf: [] },
    );
  });
  assert.deepEqual(misses, [
    'false all-clears of status: day 5, Tue Mar 31 12:00: ct 110 has not used the fix for libssl, but status neither fails nor names it',
    'problems without a message or reminder: day 6, Wed Apr 01 16:00: ct 110 has not used the fix for libssl',
  ]);
});

test('allows no reminder of a cause that has ended', async () => {
  const misses = await listMisses(({ conditions, messages }) => {
    conditions.push({ ...buildCondition('obstacle', 0, 3), symptom: 'DEGRADED' });
    messages.push(buildMessage(1, 'ct 110 DEGRADED'), buildMessage(8, 'ct 110 DEGRADED'));
  });
  assert.deepEqual(misses, ['warnings about a cause that has ended: day 8, Fri Apr 03 03:10: "DEGRADED" in "ct 110 DEGRADED"']);
});

/** The fix is released on day 0, seen on day 1, due on day 2, and in use on day 20. */
async function judgeWarnings(waitsFor: UnfixedDay['waitsFor'], days: readonly number[], named = 'ct 110'): Promise<readonly string[]> {
  const misses = await listMisses(({ unfixedDays, messages }) => {
    const exposure = buildExposure('ct 110', 0, 20);
    unfixedDays.push(...listDays(0, 19).map((day) => ({ day, exposure, waitsFor })));
    messages.push(...days.map((day) => buildMessage(day, named, { kind: 'problems', code: 'exposure' })));
  });
  return [...new Set(misses.map((miss) => miss.replace(/: .*/, '')))];
}

const unreported = 'days that an overdue fix goes unreported';
const reportedLate = 'machines whose overdue fix is reported late';
const groundless = 'warnings of a fix that is not overdue';
const noise = 'messages with no change and nothing new';

test('requires a warning three days after the run that was due, and then weekly', async () => {
  assert.deepEqual(await judgeWarnings('run', [5, 12, 19]), []);
  assert.deepEqual(await judgeWarnings('run', [6, 13]), [reportedLate]);
  assert.deepEqual(await judgeWarnings('run', [5, 13]), [unreported, reportedLate]);
  assert.deepEqual(await judgeWarnings('run', [5, 12, 19], 'ct 111'), [noise, unreported, reportedLate, groundless]);
});

test("allows a week without a run, a month after a warning of the owner's choice, and silence until a hold ends", async () => {
  assert.deepEqual(await judgeWarnings('nothing', [8, 15]), []);
  assert.deepEqual(await judgeWarnings('nothing', [9, 16]), [unreported, reportedLate]);
  assert.deepEqual(await judgeWarnings('owner', [1]), []);
  assert.deepEqual(await judgeWarnings('owner', []), [unreported, reportedLate]);
  assert.deepEqual(await judgeWarnings('end of hold', []), []);
});

test('allows no warning before a fix is overdue, or once it is in use', async () => {
  assert.deepEqual(await judgeWarnings('run', [2, 9, 16]), [noise, groundless]);
  assert.deepEqual(await judgeWarnings('run', [5, 12, 19, 26]), [noise, groundless]);
});

test('lets status fail for a receiver only after its first day', async () => {
  const misses = await listMisses(({ conditions, statuses }) => {
    conditions.push({ ...buildCondition('circumstance', 0, 4), preventsMessages: true });
    for (const day of [0, 2, 7]) statuses.push({ atMs: toInstantMs(day, '18:00'), exit: 6, text: 'receiver phone', warnsOf: [] });
  });
  assert.deepEqual(misses, [
    'healthy guests rolled back or reported as failed: day 0, Thu Mar 26 18:00: status reports a failed machine',
    'healthy guests rolled back or reported as failed: day 7, Thu Apr 02 18:00: status reports a failed machine',
  ]);
});
