import assert from 'node:assert/strict';
import { test } from 'node:test';
import { publishPackages } from '../../../../sim/packages/apt.ts';
import type { HostShell } from '../../../../src/clients/core/command.ts';
import { readOpenProblems } from '../../../../src/engine/records/record-store.ts';
import { observeWorseReplies } from '../../../../src/stages/os-patching/health/server-replies.ts';
import { buildContainer, NightlySite } from '../../../engine/records/nightly-site.ts';
import { app } from '../../lasting-failures/site.ts';

function compare(before: string, program: string, stdout: string, exitCode = 0): Promise<readonly string[]> {
  const result = { stdout, stderr: '', exitCode, tookMs: 0 };
  const shell: HostShell['shell'] = {
    run: () => Promise.resolve(result),
    runAll: () => Promise.resolve([result]),
    disconnect: () => Promise.resolve(),
  };
  const now = { ports: [`*:${before.split(' ')[1]}`], programs: [program], addresses: ['192.0.2.5'] };
  return observeWorseReplies({ host: { name: 'ct 110', own: false }, shell }, { replies: [before] }, now);
}

for (const [before, program, output, expected] of [
  ['http 80 200', 'nginx', 'HTTP/1.1 302', ''],
  ['http 80 403', 'nginx', 'HTTP/1.1 404', ''],
  ['http 80 404', 'nginx', 'HTTP/1.1 200', ''],
  ['http 80 200', 'p910nd', '', ''],
  ['http 80 200', 'nginx', 'HTTP/1.1 404', 'nginx on port 80 answers with HTTP status 404 instead of 200'],
  ['http 80 401', 'nginx', 'HTTP/1.1 403', 'nginx on port 80 answers with HTTP status 403 instead of 401'],
  ['https 443 404', 'nginx', 'HTTP/1.1 000', 'nginx on port 443 no longer answers'],
  ['mail 25 220', 'exim4', '421 Too busy', 'exim4 on port 25 answers with 421 instead of 220'],
  ['mail 143 OK', 'dovecot', '* BYE Auth p', 'dovecot on port 143 answers with BYE instead of OK'],
  ['dns 53 NOERROR', 'named', ' 112 114 129 131', ''],
  ['dns 53 REFUSED', 'named', ' 112 114 129   2', 'named on port 53 answers with SERVFAIL instead of REFUSED'],
] as const)
  test(`"${output}" from ${program} is ${expected === '' ? 'no ' : ''}worse than ${before}`, async () =>
    assert.equal((await compare(before, program, output)).join(), expected));

test('a question that can no longer be put is a doubt', async () =>
  assert.deepEqual(await compare('https 443 200', 'nginx', '', 127), ['nginx on port 443 can no longer be probed']));

async function patchWebServer(statuses: { before: number; after: number }, settings = '', config = '') {
  const guests = { 110: buildContainer('web', { services: ['nginx.service'], pending: [app] }) };
  const site = await NightlySite.create(
    guests,
    `guests.patch: { type:ct: { snapshot: true, ${settings} } }\nkeep_snapshot_days: 0\n${config}`,
  );
  const guest = site.program.world.guest(110);
  const system = guest.inside ?? assert.fail('the guest has no system');
  let questions = 0;
  system.wrongReplies.set(80, () => {
    questions++;
    return system.apt.installed.get('app') === '4' ? statuses.after : statuses.before;
  });
  await site.passNights();
  const refresh = async (): Promise<string> => {
    await site.program.clock.pass(2 * 3_600_000);
    await site.program.calls(['updates', '--refresh']);
    return (await readOpenProblems(site.program.disk.open())).map(({ kind }) => kind).join();
  };
  return { site, system, refresh, outcome: { questions, snapshots: guest.snapshots.length, version: system.apt.installed.get('app') } };
}

for (const [title, before, after, settings, questions] of [
  ['a sound server is asked once before and once after its update', 200, 200, '', 2],
  ['a server that already fails is not asked again', 500, 502, '', 1],
  ['probes: false asks nothing', 200, 502, 'probes: false', 0],
] as const)
  test(title, async () =>
    assert.deepEqual((await patchWebServer({ before, after }, settings)).outcome, { questions, snapshots: 0, version: '4' }),
  );

test('a wrong reply causes no rollback if the deadline ends its retries', async () => {
  const { outcome } = await patchWebServer({ before: 200, after: 502 }, '', 'deadlines.rejoin: 1');
  assert.deepEqual([outcome.snapshots, outcome.version], [1, '4']);
});

test('the doubt about a wrong reply outlasts the next update, and ends when the server answers again', async () => {
  const statuses = { before: 200, after: 502 };
  const { site, system, refresh, outcome } = await patchWebServer(statuses);
  assert.deepEqual([outcome.snapshots, outcome.version, await refresh()], [1, '4', 'doubt']);
  site.skipNight();
  publishPackages(system, [{ ...app, name: 'other' }]);
  await site.passNights();
  assert.deepEqual([system.apt.installed.get('other'), await refresh()], ['4', 'doubt']);
  statuses.after = 200;
  assert.equal(await refresh(), '');
});
