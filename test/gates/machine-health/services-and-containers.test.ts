import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  describeFinding,
  getBaselineCondition,
  judgeWorkloads,
  listCrashingSince,
  listFailures,
} from '../../../src/gates/machine-health/services-and-containers.ts';
import type { Workload } from '../../../src/model/health/workload.ts';
import { unknownValue } from '../../../src/model/query-result.ts';
import { buildReading, buildWorkload } from '../../builders/workloads.ts';

type Fields = Partial<Workload>;

/** Each of `now` has the fields of `before` too. Only port 80 is open. */
function judge(before: Fields | undefined, ...now: readonly Fields[]): ReturnType<typeof judgeWorkloads> {
  const reading = buildReading(...now.map((fields) => ({ ...before, ...fields })));
  return judgeWorkloads(before === undefined ? [] : [buildWorkload(before)], reading, (port) => port === '*:80');
}

const [stopped, failed, restarting] = [{ state: 'stopped' }, { state: 'failed' }, { state: 'restarting' }] as const;
const [manual, onDemand, clean] = [{ startMode: 'manual' }, { startMode: 'on-demand' }, { hasExitedCleanly: true }] as const;
const [timer, socket, bus] = [{ trigger: 'timer' }, { trigger: 'socket' }, { trigger: 'bus' }] as const;
const container = { kind: 'container', name: 'web' } as const;
const other = { name: 'other.service' };
const restarted = { startedAtMs: 2 };

const rows: readonly (readonly [title: string, before: Fields | undefined, now: readonly Fields[], expected: string])[] = [
  ['a running service', {}, [{}], ''],
  ['a stopped service', {}, [{ ...stopped, ...clean }], 'broken down'],
  ['a failed service', {}, [failed], 'broken failed'],
  ['a service that is starting', { restarts: 1 }, [{ state: 'starting', ...clean }], 'broken down'],
  ['a service that has crashed', { restarts: 1 }, [restarting], 'broken down'],
  ['a service that exits at once', {}, [{ ...restarting, ...clean }], 'broken down'],
  ['a job that repeats itself', { restarts: 1 }, [{ ...restarting, ...clean }], ''],
  ['an init script whose daemon has died', {}, [{ state: 'completed' }], 'broken down'],
  ['a job that stays active', {}, [{ state: 'completed', ...clean }], ''],
  ['a removed service', {}, [], 'doubtful vanished'],
  ['a disabled service', {}, [{ ...stopped, ...manual }], 'doubtful disabled'],
  ['a young service that exits cleanly', { ageMs: 59_000 }, [{ ...stopped, ...clean }], 'doubtful down'],
  ['a service of one minute that exits cleanly', { ageMs: 60_000 }, [{ ...stopped, ...clean }], 'broken down'],
  ['a young service that is killed', { ageMs: 59_000 }, [stopped], 'broken down'],
  ['a service that had failed before', failed, [{}], ''],
  ['the failure of a service that was retrying', { restarts: 2, ageMs: 1000 }, [failed], 'doubtful failed'],
  ['the end of a manual service that was retrying', { ...manual, restarts: 2, ageMs: 1000 }, [], 'harmless down'],
  ["the end of a timer's job", timer, [stopped], ''],
  ["the next start of a timer's job", timer, [{ state: 'starting' }], ''],
  ['the failure of an enabled job', timer, [failed], 'doubtful failed'],
  ['the failure of any other job', { ...timer, ...onDemand }, [failed], 'harmless failed'],
  ['a service whose socket takes over', {}, [{ ...stopped, ...socket, ...onDemand }], ''],
  ["a socket's service that fails at its restart", { ...socket, ...onDemand }, [{ ...failed, ...restarted }], 'broken failed'],
  ['the failure of one connection', { ...socket, ...onDemand, name: 'sshd@1.service' }, [failed], 'harmless failed'],
  ['an idle D-Bus service', { ...bus, ...onDemand }, [stopped], ''],
  ['an idle D-Bus service that another unit wants', { ...bus, isStatic: true }, [stopped], ''],
  ['an enabled D-Bus service that has stopped', bus, [stopped], 'doubtful down'],
  ['a D-Bus service that fails at its restart', { ...bus, ...onDemand }, [{ ...failed, ...restarted }], 'broken failed'],
  ['the end of a manual service', manual, [stopped, { name: 'wikid.service', startMode: 'boot' }], 'harmless down'],
  ['a manual service that fails by itself', manual, [failed], 'doubtful failed'],
  ['a manual service that fails at its restart', manual, [{ ...failed, ...restarted }], 'broken failed'],
  ['a failed transient unit', { startMode: 'transient' }, [failed], 'harmless failed'],
  ['a unit that has become an alias', {}, [{ ...other, aliases: ['wiki.service'] }], ''],
  ['a successor with the same description', { fingerprint: 'a' }, [other], ''],
  ['a successor with the same port', { ports: ['*:80'] }, [other], ''],
  ['a successor with another version', { name: 'php8.2-fpm.service' }, [{ name: 'php8.4-fpm.service' }], ''],
  ['a successor with a shorter name', { name: 'ntpsec.service' }, [{ name: 'ntp.service' }], ''],
  ['the successor of a disabled unit', {}, [{ ...stopped, ...manual }, { name: 'wikid.service' }], ''],
  ['a failed successor', {}, [{ name: 'wikid.service', ...failed }], 'broken failed'],
  ['a stopped service beside a new one', {}, [stopped, { name: 'wikid.service' }], 'broken down'],
  ['a failed, disabled service beside a new one', {}, [{ ...failed, ...manual }, { name: 'wikid.service' }], 'broken failed'],
  ['an unrelated new service', { ports: ['*:80', '*:81'] }, [other, { name: 'wi.service' }], 'doubtful vanished'],
  ['a successor that does not start at boot', {}, [{ name: 'wikid.service', ...manual }], 'doubtful vanished'],
  [
    'a successor that runs no program',
    {},
    [
      { name: 'wikid.service', state: 'completed' },
      { ...container, name: 'wiki' },
    ],
    'doubtful vanished',
  ],
  ['a failed firewall', { state: 'completed', isStatic: true }, [failed], 'broken failed'],
  ['a static unit that was still starting', { state: 'starting', isStatic: true }, [failed], 'harmless failed'],
  ['a unit that runs only at some boots', { state: 'completed' }, [], ''],
  ['the failure of an enabled unit that was inactive', undefined, [failed], 'broken failed'],
  ['the same of a static unit', undefined, [{ ...failed, isStatic: true }], 'harmless failed'],
  ["the same of a timer's job", undefined, [{ ...failed, ...timer }], 'harmless failed'],
  ["the same of a socket's service", undefined, [{ ...failed, ...socket, ...onDemand }], 'doubtful failed'],
  [
    'the same of a helper of systemd',
    undefined,
    [{ ...failed, ...socket, ...onDemand, name: 'systemd-hostnamed.service' }],
    'harmless failed',
  ],
  ['a stopped container', container, [stopped], 'broken down'],
  ['a removed container', container, [], 'doubtful vanished'],
  ['a missing task of a Swarm', { ...container, trigger: 'swarm' }, [], 'broken down'],
  ['a task that has moved in its Swarm', { ...container, ...onDemand }, [], 'harmless down'],
  ['a container that has become unhealthy', container, [{ state: 'unhealthy' }], 'doubtful unhealthy'],
  ['the same without a restart policy', { ...container, ...manual }, [{ state: 'unhealthy' }], ''],
  ['a container that is always unhealthy', { ...container, state: 'unhealthy' }, [{}], ''],
];
for (const [title, before, now, expected] of rows)
  test(`judges ${title}: ${expected || 'fine'}`, () =>
    assert.equal(
      judge(before, ...now)
        .flatMap(({ finding }) => (finding === undefined ? [] : `${finding.weight} ${finding.symptom}`))
        .join(),
      expected,
    ));

test('does not take an unreadable list for an empty one', () => {
  assert.deepEqual(
    judgeWorkloads([buildWorkload()], { ...buildReading(), service: unknownValue('timeout') }, () => true),
    [],
  );
});

test('calls a baseline steady unless its restarts are recent', () => {
  const history = [
    [5, 119_000],
    [5, 120_000],
    [4, 59_000],
    [2, 60_000],
    [1, 0],
  ] as const;
  assert.deepEqual(
    history.map(([restarts, ageMs]) => getBaselineCondition(buildWorkload({ restarts, ageMs }))),
    ['broken', 'steady', 'unproven', 'steady', 'steady'],
  );
  assert.equal(getBaselineCondition(buildWorkload(restarting)), 'broken');
});

test('describes each symptom, and lists as failures only those that no person has caused', () => {
  const all = [
    judge({}, failed),
    judge(undefined, { ...failed, ...timer }),
    judge({}, stopped),
    judge({}),
    judge({}, {}),
    judge({}, { ...stopped, ...manual }),
    judge(container, { state: 'unhealthy' }),
  ].flat();
  assert.deepEqual(
    all.flatMap((judged) => (judged.finding === undefined ? [] : describeFinding(judged, judged.finding.symptom))),
    [
      'service wiki.service is not running',
      'wiki.service has failed',
      'service wiki.service is not running',
      'service wiki.service no longer exists',
      'service wiki.service is not running, and no longer starts at boot',
      'container web fails its health check',
    ],
  );
  assert.deepEqual(listFailures(all), ['wiki.service has failed', 'container web fails its health check']);
});

const minute = 60_000;
for (const [title, before, now, isCrashing] of [
  ['three crashes, the last an hour ago', {}, { restarts: 3, ageMs: 60 * minute }, true],
  ['three crashes, the last two hours ago', {}, { restarts: 3, ageMs: 120 * minute }, false],
  ['two crashes', { restarts: 4 }, { restarts: 6, ageMs: 0 }, false],
  ['no further crash', { restarts: 4 }, { ageMs: 0 }, false],
  ['three crashes since the count was reset', { restarts: 90, ageMs: 120 * minute }, { restarts: 3, ageMs: 0 }, true],
  ['a crash every five minutes', {}, { restarts: 72, ageMs: 14 * minute }, true],
  ['the end of such crashes', {}, { restarts: 72, ageMs: 15 * minute }, false],
  ['a fast loop that has paused for a minute', {}, { restarts: 9000, ageMs: minute }, true],
  ['a long wait for the next restart', {}, { ...restarting, restarts: 3 }, true],
  ['a loop that its owner has stopped', {}, { ...stopped, restarts: 90, ageMs: 0 }, false],
  ['a worker that has always restarted hourly', { restarts: 5, ageMs: 30 * minute }, { restarts: 11 }, false],
  ['a loop that may be older than the update', { restarts: 2, ageMs: 0 }, { restarts: 90 }, false],
  ['the retries of a job', timer, { restarts: 9, ageMs: 0 }, false],
] as const)
  test(`six hours after an update, ${isCrashing ? 'reports' : 'ignores'} ${title}`, () =>
    assert.deepEqual(
      listCrashingSince([...judge(before, now), ...judge({}, other)], 360 * minute),
      isCrashing ? ['service wiki.service keeps crashing'] : [],
    ));
