import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readOpenProblems } from '../../../src/engine/records/record-store.ts';
import { installUnattended } from '../../engine/schedules/unattended-site.ts';

async function installNameServers(): ReturnType<typeof installUnattended> {
  const server = { kind: 'lxc', inside: { services: ['unbound.service'] } } as const;
  const site = await installUnattended({
    nodes: { pve1: { files: { '/etc/resolv.conf': 'nameserver 10.98.0.110\nnameserver 10.98.0.111\n' } }, pve2: {}, pve3: {} },
    guests: { 110: { ...server, name: 'dns1', on: 'pve2' }, 111: { ...server, name: 'dns2', on: 'pve1' } },
  });
  await site.until(10);
  site.publishFix();
  return site;
}

test('the timer patches a name server after a short wait while the node of the other one is dead', async () => {
  const { world, until, listUnfixed, type } = await installNameServers();
  world.boot.cutPower(world.node('pve2'), 'power', false);
  await until(11, '03:03');
  assert.deepEqual(listUnfixed(), [110, 111]);
  await until(11, '03:10');
  assert.deepEqual(listUnfixed(), [110]);
  await until(11);
  assert.match((await type('status --verbose')).output, /Open problem of ct 110 \(dns1\): not patched/);
});

test('the timer skips the last name server in each night after an update has broken the other one', async () => {
  const { world, until, listUnfixed, program, publishFix } = await installNameServers();
  program.onRunEvent = (event) => {
    if (event.type === 'step.started' && event.step === 'guests/ct 110 (dns1)/prove') world.guests.halt(world.guest(110), 'crash');
  };
  await until(11);
  assert.ok(listUnfixed().includes(111));
  // The version that has broken the other server would be withheld anyway.
  publishFix();
  await until(12, '03:20');
  assert.ok(listUnfixed().includes(111));
  const problems = (await readOpenProblems(program.disk.open())).filter(({ vmid }) => vmid === 111);
  assert.deepEqual(
    problems.map(({ kind }) => kind),
    ['unpatched'],
  );
  assert.match(problems[0]?.summary ?? '', /no other name server answers/);
});
