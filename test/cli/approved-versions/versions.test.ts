/** The timer installs the approved versions, whatever the repositories offer by then. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { buildKernelPackageSpec } from '../../../sim/packages/apt-state.ts';
import { Exit } from '../../../src/cli/errors/exit-codes.ts';
import { approvePlan, publish, readReport, readVersions, runTimer, sendNotice } from './program.ts';

const security = 'Debian-Security:13/stable-security';
const updates = `[{ name: lib, from: '1', to: '2', origin: '${security}' }, { name: tool, from: '1', to: '2', needs: [lib] }, { name: nano, from: '1', to: '2', origin: 'Proxmox:stable' }]`;
const shop = 'ct 110 (shop)';
const world = `
nodes: { pve1: {}, pve2: { pending: ${updates} } }
guests: { 110: { kind: lxc, name: shop, on: pve1, inside: { pending: ${updates} } } }`;
const patchShop = 'guests.patch: { 110: shop }\n';
const tzdata = { name: 'tzdata', from: '1', to: '2' };

test('installs the approved versions on nodes and guests, and reports newer ones', async () => {
  const program = await approvePlan(world, patchShop);
  for (const machine of ['pve2', shop])
    publish(program, machine, [
      { name: 'nano', to: '3' },
      { name: 'new', to: '1' },
    ]);
  publish(program, 'pve1', [tzdata, buildKernelPackageSpec('6.14.11-9-pve')]);
  const notice = await sendNotice(program);
  assert.match(notice.outcome, /^approved for /);
  assert.deepEqual(
    notice.facts.filter(({ name }) => ['reboots', 'not approved'].includes(name)).map(({ value }) => value),
    ['none expected', `updates on pve2, ${shop}, pve1`],
  );
  assert.equal(await runTimer(program), Exit.ok, program.log);
  for (const machine of ['pve2', shop])
    assert.deepEqual(readVersions(program, machine, 'lib', 'tool', 'nano', 'new'), ['2', '2', '2', undefined]);
  assert.equal(program.world.node('pve1').apt.pending.length, 2);
  const report = await readReport(program);
  for (const line of ['pve2 not approved: nano 3', `${shop} not approved: nano 3`, 'pve1 not approved: tzdata 2'])
    assert.ok(report.includes(line), report);
});

for (const moment of ['before the run', 'during the run'])
  test(`leaves a version that has gone ${moment} and what needs it, and warns of the security update`, async () => {
    const program = await approvePlan(world, patchShop);
    const replace = () => ['pve2', shop].forEach((machine) => publish(program, machine, [{ name: 'lib', to: '3', origin: security }]));
    if (moment === 'before the run') replace();
    else program.onRunEvent = ({ type }) => (type === 'plan.made' ? replace() : undefined);
    assert.equal(await runTimer(program), Exit.ok, program.log);
    const report = await readReport(program);
    for (const machine of ['pve2', shop]) {
      assert.deepEqual(readVersions(program, machine, 'lib', 'tool', 'nano'), ['1', '1', '2']);
      assert.ok(
        ['lib 2 and tool 2', 'tool 2 and lib 2'].some((list) => report.includes(`${machine} approved, but no longer available: ${list}`)),
        report,
      );
      assert.ok(program.log.includes(`${machine}: an approved security update can no longer be installed: lib 2`), program.log);
    }
  });

test('announces and reports a run of which nothing is left', async () => {
  const program = await approvePlan(`nodes: { pve1: { pending: [{ name: lib, from: '1', to: '2', origin: '${security}' }] } }`);
  publish(program, 'pve1', [{ name: 'lib', to: '3', origin: security }]);
  const notice = await sendNotice(program);
  assert.equal(notice.severity, 'warning');
  assert.equal(notice.facts.find(({ name }) => name === 'no longer available')?.value, 'approved updates on pve1');
  await runTimer(program);
  assert.deepEqual(readVersions(program, 'pve1', 'lib'), ['1']);
  assert.match(program.log, /pve1: an approved security update can no longer be installed: lib 2/);
});

test('a rejection after the approval wins', async () => {
  const program = await approvePlan(world, patchShop);
  await program.calls(['reject', 'nano', '2']);
  publish(program, 'pve2', [{ name: 'nano', to: '3' }]);
  assert.equal(await runTimer(program), Exit.ok, program.log);
  for (const machine of ['pve2', shop]) assert.deepEqual(readVersions(program, machine, 'lib', 'nano'), ['2', '1']);
  assert.match(await readReport(program), /pve2 rejected: nano 2/);
});

test('keeps to the approved versions with upgrade: security', async () => {
  const pending = `[{ name: lib, from: '1', to: '2' }, { name: nano, from: '1', to: '2', origin: 'Debian:13.1/stable' }]`;
  const program = await approvePlan(`nodes: { pve1: { pending: ${pending} } }`, 'upgrade: security');
  publish(program, 'pve1', [{ name: 'lib', to: '3' }]);
  assert.equal(await runTimer(program), Exit.ok, program.log);
  assert.deepEqual(readVersions(program, 'pve1', 'lib', 'nano'), ['2', '1']);
  assert.doesNotMatch(await readReport(program), /not approved: [^;]*nano/);
});

test('an update command does not install unapproved updates', async () => {
  const program = await approvePlan(
    'nodes: { pve1: {} }\nguests: { 110: { kind: lxc, name: shop, on: pve1, inside: { update-command: { upgrades: all } } } }',
    'guests.patch: { 110: { name: shop, update: update } }',
  );
  publish(program, shop, [{ name: 'bash', to: '9' }]);
  assert.equal(await runTimer(program), Exit.ok, program.log);
  assert.ok(program.world.log.entries.some(({ event }) => event.type === 'update-command.upgraded'));
  assert.notDeepEqual(readVersions(program, shop, 'bash'), ['9']);
});

test('on_repository_change: continue installs the newer versions', async () => {
  const program = await approvePlan(world, 'on_repository_change: continue');
  publish(program, 'pve2', [{ name: 'nano', to: '3' }]);
  assert.equal(await runTimer(program), Exit.ok, program.log);
  assert.deepEqual(readVersions(program, 'pve2', 'nano'), ['3']);
});

test('a newer version voids the approval on a machine without pins', async () => {
  const inside = `{ system: alpine, pending: [{ name: curl, from: 8.1-r0, to: 8.2-r0 }] }`;
  const program = await approvePlan(
    `nodes: { pve1: {} }\nguests: { 110: { kind: lxc, name: shop, on: pve1, inside: ${inside} } }`,
    patchShop,
  );
  publish(program, shop, [{ name: 'curl', to: '8.3-r0' }]);
  assert.equal(await runTimer(program), Exit.blocked, program.log);
  assert.match(program.log, /ct 110 \(shop\): added: curl=8.3-r0/);
});
