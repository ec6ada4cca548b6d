import assert from 'node:assert/strict';
import { test } from 'node:test';
import { buildContainers, installServer, type ContainerServer } from './container-server.ts';

/** Records what apt does in the guests from now on. */
function watchApt({ program }: ContainerServer) {
  const refreshed: string[] = [];
  const load = { now: 0, peak: 0 };
  program.world.log.listen(({ event }) => {
    if ((event.type !== 'apt.started' && event.type !== 'apt.ended') || event.what !== 'update' || event.node === 'pve1') return;
    if (event.type === 'apt.started') refreshed.push(event.node);
    load.now += event.type === 'apt.started' ? 1 : -1;
    load.peak = Math.max(load.peak, load.now);
  });
  const before = program.commands.length;
  const listSolved = (): readonly string[] =>
    program.commands
      .slice(before)
      .flatMap(({ host, command: { argv } }) => (host !== 'pve1' && argv[0] === 'apt-get' && argv.includes('-s') ? host : []));
  return { refreshed, load, listSolved };
}

test('an idle night refreshes and solves once for each guest, eight at a time', async () => {
  const server = await installServer(buildContainers(10));
  Object.assign(server.program.world.latencies, { aptUpdateMs: 30_000 });
  const apt = watchApt(server);
  assert.equal((await server.liveNight()).exit, 0);
  assert.deepEqual([apt.refreshed.length, apt.listSolved().length, apt.load.peak], [10, 10, 8]);
});

test('a night with a fix solves once for the plan and once after the upgrade', async () => {
  const server = await installServer(buildContainers(1));
  server.repositories.publishSecurityFix('libssl3t64', server.systems);
  const apt = watchApt(server);
  assert.equal((await server.liveNight()).exit, 0);
  assert.equal(server.systems[0]?.apt.installed.get('libssl3t64'), '3.5.4-101');
  assert.equal(apt.listSolved().length, 2);
});

test('the web UI’s check for updates refreshes and solves once for each guest', async () => {
  const server = await installServer(buildContainers(3));
  const apt = watchApt(server);
  assert.deepEqual(await server.program.wishes({ wish: 'look', schedule: 'nightly' }), { said: 'The check for updates is complete' });
  assert.deepEqual([apt.refreshed.length, apt.listSolved().length], [3, 3]);
});

for (const line of ['plan 101', 'updates 101 --refresh', 'why-not 101'])
  test(`${line} asks apt in no other guest`, async () => {
    const server = await installServer(buildContainers(3));
    await server.type('updates --refresh');
    const apt = watchApt(server);
    assert.equal((await server.type(line)).exit, 0);
    assert.deepEqual([...new Set(apt.listSolved())], ['ct 101 (bapp)']);
  });

test('a plan reuses the lists of the last hour and says so, but a run finds the newer fix', async () => {
  const server = await installServer(buildContainers(2));
  for (const { apt } of server.systems) apt.installed.set('libssl3t64', '3.5.1-1');
  await server.type('updates --refresh');
  await server.program.clock.pass(20 * 60_000);
  server.repositories.publishSecurityFix('libssl3t64', server.systems);
  const apt = watchApt(server);
  const { output } = await server.type('plan');
  assert.match(output, /The package lists of 3 machines are up to 21 min old\. To refresh them: proxroll updates --refresh/);
  assert.deepEqual(apt.refreshed, []);
  assert.equal((await server.type('run 100 --yes')).exit, 0);
  assert.equal(server.systems[0]?.apt.installed.get('libssl3t64'), '3.5.4-101');
});

test('a plan refreshes a guest whose packages have changed, and every guest after an hour', async () => {
  const server = await installServer(buildContainers(2));
  await server.type('updates --refresh');
  server.systems[1]?.apt.installed.set('htop', '3.4.1-5');
  const apt = watchApt(server);
  await server.type('plan');
  assert.equal(apt.refreshed.length, 1);
  await server.program.clock.pass(61 * 60_000);
  await server.type('plan');
  assert.equal(apt.refreshed.length, 3);
});

test('a slow command counts its finished machines', async () => {
  const server = await installServer(buildContainers(8), { progressDelayMs: 2000 });
  assert.match(
    (await server.type('updates --refresh')).output,
    /Inspecting the machines \([1-8] of 9 machines inspected, \d+ s so far\) …/,
  );
});

test('an idle night enters a guest at most eight times', async () => {
  const server = await installServer(buildContainers(1));
  await server.type('updates --refresh');
  const before = server.entries.length;
  assert.equal((await server.liveNight()).exit, 0);
  assert.ok(server.entries.length - before <= 8, server.entries.slice(before).join('\n'));
});
