import assert from 'node:assert/strict';
import { test } from 'node:test';
import { configSchema } from '../../../src/config/schema.ts';
import { discoverCluster } from '../../../src/stages/pve/discovery/discover.ts';
import { keepClusterLockAlive, acquireClusterLock } from '../../../src/engine/locks/cluster-lock.ts';
import { sendControlRequest } from '../../../src/engine/requests/control-requests.ts';
import { startOrResumeRun } from '../../../src/engine/start-and-resume/start-or-resume.ts';
import type { Runtime } from '../../../src/engine/context/runtime.ts';
import { SeededRandom } from '../../../sim/runtime/random.ts';
import { createSimShell } from '../../../sim/runtime/shell.ts';
import { patchRunStages } from '../../../src/stages/index.ts';
import { SimDisk } from '../../../sim/runtime/store.ts';
import { VirtualClock } from '../../../sim/runtime/virtual-clock.ts';
import { World } from '../../../sim/world/world.ts';
import { presetWorlds } from '../../../sim/world/presets.ts';

const minuteMs = 60_000;

/** Creates three nodes that can each try to take the lock. */
function cluster() {
  const clock = new VirtualClock();
  const world = new World(presetWorlds['three-nodes'] ?? { nodes: {} }, clock, new SeededRandom(0));
  const runtimeOf = (node: string): Runtime => {
    const ports = { shell: createSimShell(world, { ownNode: node }), clock, random: world.random, store: new SimDisk(clock).open() };
    return { ports: ports as never, config: configSchema.parse({}), version: '0.1.0', stages: patchRunStages };
  };
  const take = async (node: string, run: string) => {
    const runtime = runtimeOf(node);
    const wait = { timeoutMs: 0, stop: new AbortController().signal, advice: '', onLongWait: () => Promise.resolve() };
    return acquireClusterLock(runtime, await discoverCluster(runtime), { run }, wait);
  };
  return { clock, world, take, runtimeOf };
}

/** Simulates a holder that crashed and whose name was then removed by hand. */
function forgetHolder(world: World): void {
  world.pmxcfs.made.delete('priv/proxroll-holder.json');
}

for (const [obligation, jumpMs] of [
  ['a clock that goes back by a day', -1440 * minuteMs],
  ['a clock that goes back by seconds', -7000],
  ['a clock that goes ahead', 1440 * minuteMs],
] as const)
  test(`keeps the lock during ${obligation}, and loses it two minutes after the last refresh`, async () => {
    const { clock, world, take } = cluster();
    await clock.drive(
      (async () => {
        const taken = await take('pve1', 'first');
        assert.ok(taken.kind === 'taken');
        world.node('pve1').clockOffsetMs += jumpMs;
        const over = new AbortController();
        const kept = keepClusterLockAlive(taken.lock, clock, over.signal, (holder) => assert.fail(`lost to ${holder}`));
        await clock.sleep(10 * minuteMs);
        over.abort();
        await kept;
        forgetHolder(world);
        assert.equal((await take('pve2', 'second')).kind, 'busy');
        await clock.sleep(2 * minuteMs);
        assert.equal((await take('pve3', 'third')).kind, 'taken');
      })(),
    );
  });

test('takes over its own lock after a reboot with a clock that is a day behind', async () => {
  const { clock, world, take } = cluster();
  await clock.drive(
    (async () => {
      assert.equal((await take('pve1', 'first')).kind, 'taken');
      world.node('pve1').clockOffsetMs -= 1440 * minuteMs;
      assert.equal((await take('pve1', 'first')).kind, 'taken');
      forgetHolder(world);
      assert.equal((await take('pve1', 'first')).kind, 'taken');
      assert.equal((await take('pve2', 'second')).kind, 'busy');
    })(),
  );
});

for (const ending of ['finished', 'abandoned'] as const)
  test(`releases the lock of a run that was ${ending} just before its process died`, async () => {
    const { clock, world, runtimeOf } = cluster();
    const runtime = runtimeOf('pve1');
    const { shell, store } = runtime.ports;
    const events: string[] = [];
    const dyingShell: typeof shell = {
      ...shell,
      run: async (host, command, ...rest) => {
        if (events.at(-1) === `run.${ending}`) throw new Error('the process died');
        if (ending === 'abandoned' && events.length > 0) await sendControlRequest(store, 'cancel');
        return shell.run(host, command, ...rest);
      },
    };
    const start = (ports: Runtime['ports']) =>
      startOrResumeRun(
        { ...runtime, ports },
        {
          only: [],
          trigger: { kind: 'operator' },
          stop: new AbortController().signal,
          onFindings: () => undefined,
          onEvent: ({ event }) => events.push(event.type),
        },
      );
    const listLockFiles = () => [...world.pmxcfs.made.keys()].filter((path) => path.includes('proxroll')).sort();
    await clock.drive(
      (async () => {
        await assert.rejects(start({ ...runtime.ports, shell: dyingShell }), /the process died/);
        assert.deepEqual(listLockFiles(), ['priv/lock/proxroll', 'priv/proxroll-holder.json']);
        assert.notEqual(await store.read('unfinished'), undefined, 'the boot unit would not start proxroll');
        assert.equal((await start(runtime.ports)).kind, ending);
        assert.deepEqual(listLockFiles(), []);
        assert.equal(await store.read('unfinished'), undefined);
        assert.equal(events.filter((type) => type === 'run.began').length, 1);
      })(),
    );
  });

test('does not take the unrefreshed lock of a drain that began after the cluster was read', async () => {
  const { clock, runtimeOf } = cluster();
  const wait = { timeoutMs: 0, stop: new AbortController().signal, advice: '' };
  const [late, draining] = [runtimeOf('pve3'), runtimeOf('pve1')];
  await clock.drive(
    (async () => {
      const stale = await discoverCluster(late);
      await acquireClusterLock(draining, await discoverCluster(draining), { run: 'first', manualNode: 'pve2' }, wait);
      await clock.sleep(10 * minuteMs);
      const result = await acquireClusterLock(late, stale, { run: 'second' }, wait);
      assert.match(result.kind === 'busy' ? result.holder : result.kind, /^run first on pve1 \(manual maintenance of pve2\)/);
    })(),
  );
});
