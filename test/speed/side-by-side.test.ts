import assert from 'node:assert/strict';
import { test } from 'node:test';
import { GiB, type GuestSpec } from '../../sim/world/spec.ts';
import { buildContainer, buildContainers, installServer, type ServerOptions } from './container-server.ts';

interface Span {
  readonly fromMs: number;
  readonly toMs: number;
}

const overlap = (one: Span | undefined, other: Span | undefined): boolean =>
  one === undefined || other === undefined || (one.fromMs < other.toMs && other.fromMs < one.toMs);

function countMostAtOnce(spans: readonly Span[]): number {
  return Math.max(...spans.map(({ fromMs }) => spans.filter((other) => other.fromMs <= fromMs && fromMs < other.toMs).length));
}

/** Returns the time of each guest's turn, of its restart, and of its restart with the watch, in the order of the VMIDs. */
async function patchWithRestart(guests: readonly GuestSpec[], options?: ServerOptions) {
  const server = await installServer(guests, options);
  const times = new Map<string, number>();
  server.program.onRunEvent = (event) => {
    const name =
      event.type === 'node.done' ? `${event.machine}/end` : 'step' in event ? `${event.step.replace('guests/', '')} ${event.type}` : '';
    times.set(name.replace(/^\w+ (\d+) \(\w+\)/, '$1'), server.program.clock.now());
  };
  server.repositories.publishSecurityFix('libssl3t64', server.systems);
  const { exit, output } = await server.liveNight();
  const listSpans = (from: string, to: string): readonly Span[] =>
    guests.flatMap((_, index) => {
      const [fromMs, toMs] = [times.get(`${100 + index}/${from}`), times.get(`${100 + index}/${to}`)];
      return fromMs === undefined || toMs === undefined ? [] : { fromMs, toMs };
    });
  return {
    exit,
    output,
    turns: listSpans('look step.started', 'end'),
    restarts: listSpans('restart step.started', 'restart step.done'),
    watches: listSpans('restart step.started', 'end'),
  };
}

test('patches and restarts unrelated containers side by side once three have passed, although all run one agent', async () => {
  const { exit, turns, restarts } = await patchWithRestart(buildContainers(9, ['node_exporter.service', 'nginx.service']));
  assert.equal(exit, 0);
  assert.equal(overlap(turns[0], turns[1]), false);
  assert.equal(countMostAtOnce(turns.slice(0, 3)), 2);
  assert.equal(countMostAtOnce(restarts.slice(0, 3)), 1);
  assert.equal(countMostAtOnce(turns), 6);
  assert.ok(countMostAtOnce(restarts) >= 5);
});

test('name servers wait out each other’s watch, and VMs restart alone', async () => {
  const vm = (index: number): GuestSpec => ({ ...buildContainer(index), kind: 'qemu', config: { agent: '1' } });
  const nameServer = (index: number): GuestSpec => buildContainer(index, ['pihole-FTL.service']);
  const { exit, restarts, watches } = await patchWithRestart([...buildContainers(5), nameServer(5), nameServer(6), vm(7), vm(8)]);
  assert.equal(exit, 0);
  assert.equal(overlap(watches[5], watches[6]), false);
  for (const alone of restarts.slice(5)) assert.equal(restarts.filter((other) => overlap(alone, other)).length, 1);
});

test('containers with the same application keep the ordinary pace, so that no snapshot ages in the queue', async () => {
  const twins = buildContainers(9).map((guest) => ({ ...guest, inside: { services: ['grafana-server.service'] } }));
  const { turns, watches } = await patchWithRestart(twins);
  assert.equal(countMostAtOnce(turns), 4);
  assert.equal(countMostAtOnce(watches), 1);
});

test('containers without an automatic rollback keep the ordinary pace', async () => {
  const { turns, restarts } = await patchWithRestart(buildContainers(9), { guestSettings: '{ snapshot: false }' });
  assert.equal(countMostAtOnce(turns), 4);
  assert.equal(countMostAtOnce(restarts), 1);
});

test('a node with little free memory keeps the ordinary pace', async () => {
  const guests = buildContainers(9).map((guest) => ({ ...guest, memoryBytes: GiB, usedMemoryBytes: GiB }));
  assert.equal(countMostAtOnce((await patchWithRestart(guests, { memoryBytes: 11.125 * GiB })).turns), 4);
});

test('limits.guests_at_once: 1 means one at a time', async () => {
  const { turns } = await patchWithRestart(buildContainers(5), { config: 'limits: { guests_at_once: 1 }\n' });
  assert.equal(turns.length, 5);
  assert.equal(countMostAtOnce(turns), 1);
});

test('one failure brings back the ordinary pace', async () => {
  const [first, ...others] = buildContainers(9);
  assert.ok(first !== undefined);
  const { turns } = await patchWithRestart([
    { ...first, inside: { ...first.inside, losesServices: [`${first.name}.service`] } },
    ...others,
  ]);
  assert.equal(turns.length, 9);
  assert.equal(countMostAtOnce(turns), 3);
});

test('a guest that is being watched leaves room for the next one', async () => {
  const { turns } = await patchWithRestart(buildContainers(13));
  assert.equal(countMostAtOnce(turns), 10);
});

test('a fix that breaks all but the first three containers reaches eight more', async () => {
  const guests = buildContainers(13).map((guest, index) =>
    index < 3 ? guest : { ...guest, inside: { ...guest.inside, losesServices: [`${guest.name}.service`] } },
  );
  assert.equal((await patchWithRestart(guests)).turns.length, 11);
});

test('after a kill, every container that was restarting is started at once', async () => {
  const { program, repositories, systems } = await installServer(buildContainers(8));
  repositories.publishSecurityFix('libssl3t64', systems);
  const [stopped, started] = [new Set<number>(), [] as number[]];
  const allDown = new Promise<void>((resolve) =>
    program.world.log.listen(({ event }) => {
      if (event.type === 'guest.stopped' && stopped.add(event.vmid).size === 5) resolve();
    }),
  );
  const begun = new Set<string>();
  program.onRunEvent = (event) => void (event.type === 'step.started' && event.step.endsWith('/restart') && begun.add(event.step));
  assert.ok(await program.runsUntil(['run', '--service'], allDown));
  program.killService();
  await program.clock.pass(10_000);
  const resumedMs = program.clock.now();
  program.onRunEvent = (event) => {
    if (event.type === 'step.done' && begun.has(event.step)) started.push(program.clock.now() - resumedMs);
  };
  assert.equal(await program.runs(), 0);
  assert.ok(started.length >= 2, `${started.length}`);
  assert.ok(Math.max(...started) < 25_000, `${started.join()}`);
});

test('no container begins while four VMs queue for their restarts, because its snapshot would age behind them', async () => {
  const vms = [3, 4, 5, 6].map((index): GuestSpec => ({ ...buildContainer(index), kind: 'qemu', config: { agent: '1' } }));
  const { turns, restarts } = await patchWithRestart([...buildContainers(3), ...vms, buildContainer(7)]);
  assert.ok((turns[7]?.fromMs ?? 0) >= Math.min(...restarts.slice(3, 7).map(({ toMs }) => toMs)));
});

test('a pause names every container that it leaves unverified, with the time limit of its rollback', async () => {
  const server = await installServer(buildContainers(7));
  server.repositories.publishSecurityFix('libssl3t64', server.systems);
  let upgrades = 0;
  const sixUpgrades = new Promise<void>((resolve) => {
    server.program.onRunEvent = (event) =>
      void (event.type === 'step.started' && event.step.endsWith('/upgrade') && ++upgrades === 6 && resolve());
  });
  assert.ok(await server.program.runsUntil(['run', '--service'], sixUpgrades));
  await server.program.calls(['pause']);
  await server.program.ends();
  const status = (await server.program.calls(['status'])).out.replaceAll(/\s+/g, ' ');
  assert.match(status, /\) and ct \d+ \(\w+\) are changed but not verified, and each can be rolled back automatically only within 30 min/);
});
