import assert from 'node:assert/strict';
import { test } from 'node:test';
import { startWorkloadCommand } from '../../../src/clients/linux/start-workload.ts';
import { hasStayedDown, listDueStarts, listRepeatedStarts, listStartedByHand } from '../../../src/model/health/started-by-hand.ts';
import type { Workload } from '../../../src/model/health/workload.ts';

const game: Workload = {
  kind: 'container',
  name: 'game',
  startMode: 'manual',
  state: 'running',
  restarts: 0,
  startedAtMs: 5,
  ageMs: 60_000,
};
const service = (name: string, more: Partial<Workload> = {}): Workload => ({ ...game, kind: 'service', name, ...more });

const cases: readonly (readonly [title: string, all: readonly Workload[], command: string])[] = [
  ['a container without a restart policy', [game], 'docker start game'],
  ["Podman's container", [{ ...game, engine: 'podman', startMode: 'on-demand' }], 'podman start game'],
  ['a unit that is not enabled', [service('bot.service')], 'env TZ=UTC0 systemctl start --no-block bot.service'],
  ['a service outside the runlevels', [service('bot', { startMode: 'on-demand' })], 'rc-service bot start'],
  ['a program without autostart', [service('bot under supervisord')], 'supervisorctl start bot'],
  [
    'a tunnel that is not enabled',
    [service('wg-quick@wg0.service', { state: 'completed', hasStopCommand: true })],
    'env TZ=UTC0 systemctl start --no-block wg-quick@wg0.service',
  ],
  ['a script of the first boot', [service('regenerate-keys.service', { state: 'completed' })], ''],
  ['a container that starts at boot', [{ ...game, startMode: 'boot' }], ''],
  ['a stopped container', [{ ...game, state: 'stopped' }], ''],
  ['a unit that starts on demand', [service('user@0.service', { startMode: 'on-demand' })], ''],
  ['a job', [service('mail under supervisord', { trigger: 'timer' })], ''],
  ['a command of docker compose run', [{ ...game, name: 'site-db-run-0123456789ab' }], ''],
  ["a cluster manager's service", [service('postgresql@17-main.service'), service('pacemaker.service', { startMode: 'boot' })], ''],
  [
    "the Supervisor's container",
    [
      { ...game, name: 'homeassistant' },
      { ...game, name: 'hassio_supervisor' },
    ],
    '',
  ],
];

for (const [title, all, command] of cases)
  test(`${title} is ${command === '' ? 'left alone' : 'started again'}`, () =>
    assert.equal(
      listStartedByHand(all)
        .map((one) => startWorkloadCommand(one).argv.join(' '))
        .join(),
      command,
    ));

test('starts what has stopped in its original order, and nothing that runs or is gone', () => {
  const before = ['app', 'db', 'up', 'gone'].map((name, index) => ({ ...game, name, startedAtMs: 10 - index }));
  const now = before.slice(0, 3).map((one): Workload => (one.name === 'up' ? one : { ...one, state: 'stopped', hasExitedCleanly: true }));
  assert.deepEqual(
    listDueStarts(before, now).map(({ name }) => name),
    ['db', 'app'],
  );
});

test('a job may finish after its second start, but a server may not', () => {
  const finished: Workload = { ...game, state: 'stopped', hasExitedCleanly: true, startedAtMs: 9 };
  assert.deepEqual([hasStayedDown(game, finished), listDueStarts([game], [finished])], [false, []]);
  assert.equal(hasStayedDown({ ...game, ageMs: 7 * 86_400_000 }, finished), true);
});

test('starts a container again once what it may need is up, and gives up when a round has brought nothing up', () => {
  const [db, app] = [{ ...game, name: 'db' }, { ...game, name: 'app', startMode: 'boot' } as const];
  const down = { ...app, state: 'stopped' } as const;
  const decide = (now: Workload, started: Workload, elapsedMs: number) =>
    listRepeatedStarts([db, app], [now, down], { started: [started], elapsedMs });
  assert.equal(decide(db, db, 5000), 'wait');
  assert.equal(decide({ ...db, isWarmingUp: true }, db, 60_000), 'wait');
  assert.deepEqual(decide({ ...db, isWarmingUp: true }, db, 120_000), [app]);
  assert.deepEqual(decide(db, db, 15_000), [app]);
  assert.deepEqual(decide(db, app, 15_000), []);
});
