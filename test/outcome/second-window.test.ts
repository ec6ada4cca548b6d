/** A window closes before a security fix is in use. All views must agree with the world in the pause, and after the second window. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { GuestSpec, NodeSpec } from '../../sim/world/spec.ts';
import type { NotificationMessage } from '../../src/model/notifications/message.ts';
import type { RunOutcome } from '../../src/model/run/outcome.ts';
import { SimulatedProgram } from '../cli/simulated-program.ts';
import { listTrulyDue, readRestartViews, type ViewedCluster } from '../inventory/restart-views.ts';
import { readViews } from './views.ts';

const openssl = { pending: [{ name: 'libssl3', from: '1', to: '2', origin: 'Debian-Security:13/stable-security' }] };
const [web, db] = ['ct 110 (web)', 'ct 111 (db)'];
const windows = ['sun 05:00-05:45', 'sun 14:00-15:30'];

interface Cluster extends ViewedCluster {
  /** The messages of a receiver that wants only pauses. */
  readonly messages: NotificationMessage[];
}

function buildConfig(settings: object, guestSettings: object = {}, dbSettings: object = guestSettings): string {
  return JSON.stringify({
    time_zone: 'UTC',
    limits: { guests_at_once: 1 },
    guests: { patch: { 110: { name: 'web', ...guestSettings }, 111: { name: 'db', ...dbSettings } } },
    receivers: { pauses: { kind: 'mail', to: ['root'], about: ['paused'] } },
    ...settings,
  });
}

/** The hook takes longer than the first window. */
function buildSlowHook(phase: 'before' | 'after', scope: string, only: string | number): object {
  return { windows, hooks: { slow: { for: scope, only: [only], [phase]: '/bin/slow', timeout_minutes: 90 } } };
}

async function createCluster(dbSpec: Partial<GuestSpec> = {}, pve2: NodeSpec = {}): Promise<Cluster> {
  const program = await SimulatedProgram.make({
    world: {
      name: 'prod',
      nodes: { pve1: { files: { '/bin/slow': '#!/bin/sh\nsleep 3000' } }, pve2, pve3: {} },
      guests: {
        110: { kind: 'lxc', name: 'web', on: 'pve3', inside: { ...openssl, updateCommand: { forMs: 3_000_000 } } },
        111: { kind: 'lxc', name: 'db', on: 'pve2', inside: openssl, ...dbSpec },
      },
    },
    ownNode: 'pve1',
    config: buildConfig({}),
    mail: { send: () => Promise.resolve(), probe: () => Promise.resolve() },
  });
  program.world.node('pve1').sickUnits.set('proxroll.timer', 'active');
  const messages: NotificationMessage[] = [];
  program.onTold = (_receiver, message) => void messages.push(message);
  const guests = [
    { vmid: 110, title: web },
    { vmid: 111, title: db },
  ];
  return { program, guests, messages };
}

/** An earlier run has installed the fixes, and was not allowed to restart the guests. */
async function createClusterWithUnusedFixes(dbSpec?: Partial<GuestSpec>, pve2?: NodeSpec): Promise<Cluster> {
  const cluster = await createCluster(dbSpec, pve2);
  cluster.program.config = buildConfig({}, { reboot: 'never' });
  assert.equal(await cluster.program.runs(['run', '--service', '--stage', 'guests']), 0, cluster.program.log);
  return cluster;
}

async function fireTimerAt({ program }: Cluster, hour: number, expectedExit: number): Promise<void> {
  await program.clock.pass(Date.UTC(2026, 2, 1, hour) - program.clock.now());
  program.startedByTimer = true;
  assert.equal(await program.runs(), expectedExit, program.log);
  program.startedByTimer = false;
}

async function checkViews(cluster: Cluster, outcome: RunOutcome, outcomes: Readonly<Record<string, string>>, due: readonly string[]) {
  const { program, messages } = cluster;
  assert.deepEqual(listTrulyDue(cluster), due, program.log);
  const views = { ...(await readViews(program)), message: { outcome: messages.at(-1)?.runOutcome, machines: messages.at(-1)?.machines } };
  for (const [title, view] of Object.entries(views)) {
    assert.equal(view.outcome, outcome, `${title} says ${view.outcome}\n${program.log}`);
    const shown = view.machines?.flatMap(({ name, outcome: own }) => (name in outcomes ? [[name, own]] : []));
    if (shown !== undefined) assert.deepEqual([title, Object.fromEntries(shown)], [title, outcomes]);
  }
  assert.deepEqual(
    Object.entries(await readRestartViews(cluster)).filter(([, titles]) => titles.join() !== due.join()),
    [],
  );
  // Each restart that is due in these tests is going to be performed, so no alert may claim otherwise.
  assert.deepEqual((await program.calls(['metrics'])).out.match(/^proxroll_reboot_unplanned\{.* 1$/gm), null);
}

function countStops({ program }: Cluster, vmid: number): number {
  return program.world.log.entries.filter(({ event }) => event.type === 'guest.stopped' && event.vmid === vmid).length;
}

async function deferSecondRestart(settings: object = {}): Promise<Cluster> {
  const cluster = await createClusterWithUnusedFixes();
  const { program } = cluster;
  program.config = buildConfig({ ...buildSlowHook('after', 'guests', 110), ...settings });
  if ('timer' in settings) {
    const { digest } = JSON.parse((await program.calls(['plan', '--json'])).out) as { digest: string };
    assert.equal((await program.calls(['approve', digest])).exit, 0);
  }
  await fireTimerAt(cluster, 5, 4);
  await checkViews(cluster, 'paused', { [web]: 'done', [db]: 'waiting' }, [db]);
  return cluster;
}

for (const [title, settings] of Object.entries({ 'a run of the timer': {}, 'an approved run': { timer: 'approved-plans' } }))
  test(`${title} restarts a guest for its unused fix in the second window`, async () => {
    const cluster = await deferSecondRestart(settings);
    await fireTimerAt(cluster, 14, 0);
    await checkViews(cluster, 'finished', { [web]: 'done', [db]: 'done' }, []);
    assert.deepEqual([countStops(cluster, 110), countStops(cluster, 111)], [1, 1]);
    assert.deepEqual(
      cluster.messages.map(({ kind }) => kind),
      ['paused', 'finished'],
    );
  });

test('a guest that was restarted by hand between the windows is not restarted again', async () => {
  const cluster = await deferSecondRestart();
  const { world, clock } = cluster.program;
  for (const action of ['shutdown', 'start'])
    assert.equal((await clock.drive(Promise.resolve(world.start(world.node('pve2'), ['pct', action, '111'])))).exitCode, 0);
  await fireTimerAt(cluster, 14, 0);
  await checkViews(cluster, 'finished', { [web]: 'done', [db]: 'up-to-date' }, []);
  assert.equal(countStops(cluster, 111), 1);
});

test('a restart stays due if the run is cancelled between the windows', async () => {
  const cluster = await deferSecondRestart();
  await cluster.program.calls(['cancel']);
  await cluster.program.ends();
  await checkViews(cluster, 'cancelled', { [web]: 'done', [db]: 'not-started' }, [db]);
});

test('a guest whose upgrade has begun gets its restart after the window has closed, and the next guest waits', async () => {
  const cluster = await createCluster();
  const { program } = cluster;
  program.config = buildConfig({ windows, deadlines: { update: 90 } }, { update: 'update' });
  await fireTimerAt(cluster, 5, 4);
  await checkViews(cluster, 'paused', { [web]: 'done', [db]: 'waiting' }, []);
  await fireTimerAt(cluster, 14, 0);
  await checkViews(cluster, 'finished', { [web]: 'done', [db]: 'done' }, []);
  assert.deepEqual([countStops(cluster, 110), countStops(cluster, 111)], [1, 1]);
});

for (const ending of ['the second window', 'a cancellation'])
  test(`an HA container with reboot: never that only lacks a restart is not up to date before its node has rebooted, with ${ending}`, async () => {
    const cluster = await createClusterWithUnusedFixes({ ha: { state: 'started' } }, { newKernel: '6.17.4-2-pve' });
    const { program } = cluster;
    program.config = buildConfig(buildSlowHook('before', 'nodes', 'pve2'), {}, { reboot: 'never' });
    await fireTimerAt(cluster, 5, 4);
    await checkViews(cluster, 'paused', { pve2: 'waiting', [web]: 'waiting', [db]: 'waiting' }, [web, db]);
    for (const command of ['status --verbose', 'report'])
      assert.match(
        (await program.calls(command.split(' '))).out,
        /ct 111 \(db\) +a restart is due, which it gets when pve2 is patched/,
        command,
      );
    program.world.node('pve1').files.set('/bin/slow', '#!/bin/sh\n');
    if (ending === 'a cancellation') {
      await program.calls(['cancel']);
      await program.ends();
      return checkViews(cluster, 'cancelled', { pve2: 'not-started', [web]: 'not-started', [db]: 'skipped' }, [web, db]);
    }
    await fireTimerAt(cluster, 14, 0);
    await checkViews(cluster, 'finished', { pve2: 'done', [web]: 'done', [db]: 'up-to-date' }, []);
  });

test('the fix of an HA container is in use once its node has rebooted in the second window', async () => {
  const cluster = await createCluster({ ha: { state: 'started' } }, { newKernel: '6.17.4-2-pve' });
  const { program } = cluster;
  program.config = buildConfig(buildSlowHook('before', 'nodes', 'pve2'));
  await fireTimerAt(cluster, 5, 4);
  await checkViews(cluster, 'paused', { pve2: 'waiting', [web]: 'waiting', [db]: 'waiting' }, []);
  program.world.node('pve1').files.set('/bin/slow', '#!/bin/sh\n');
  await fireTimerAt(cluster, 14, 0);
  await checkViews(cluster, 'finished', { pve2: 'done', [web]: 'done', [db]: 'done' }, []);
});
