/** An approval works together with the settings that select updates. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Exit } from '../../../src/cli/errors/exit-codes.ts';
import { approvePlan, publish, readVersions, runTimer } from './program.ts';

const [security, ordinary] = ['Debian-Security:13/stable-security', 'Debian:13.1/stable'];
const updates = Object.entries({ lib: security, curl: security, nano: ordinary }).map(
  ([name, origin]) => `{ name: ${name}, from: '1', to: '2', origin: '${origin}' }`,
);
const pending = `pending: [${updates.join(', ')}]`;
const world = `nodes: { pve1: { ${pending} } }\nguests: { 110: { kind: lxc, name: shop, on: pve1, inside: { ${pending} } } }`;
const shop = 'ct 110 (shop)';
const patchShop = 'guests.patch: { 110: shop }\n';

test('installs the approved security updates on nodes and guests, except a rejected one', async () => {
  const program = await approvePlan(world, `${patchShop}upgrade: security`);
  await program.calls(['reject', 'curl', '2']);
  assert.equal(await runTimer(program), Exit.ok, program.log);
  for (const machine of ['pve1', shop]) assert.deepEqual(readVersions(program, machine, 'lib', 'curl', 'nano'), ['2', '1', '1']);
});

test("installs a guest's approved security updates that ordinary ones have superseded", async () => {
  const program = await approvePlan(world, 'guests.patch: { 110: { name: shop, upgrade: security } }');
  for (const name of ['lib', 'curl']) publish(program, shop, [{ name, to: '3', origin: ordinary, older: ['2'] }]);
  assert.equal(await runTimer(program), Exit.ok, program.log);
  assert.deepEqual(readVersions(program, shop, 'lib', 'curl', 'nano'), ['2', '2', '1'], program.log);
});

test('does not install all approved updates on a guest once upgrade is set to security during a pause', async () => {
  const program = await approvePlan(world, patchShop);
  program.onRunEvent = ({ type }) => void (type === 'plan.made' && program.disk.files.set('control', 'pause\n'));
  await runTimer(program);
  assert.match(program.log, /run paused/);
  program.onRunEvent = () => undefined;
  program.config = program.config.replace('110: shop', '110: { name: shop, upgrade: security }');
  await program.runs();
  assert.deepEqual(readVersions(program, shop, 'nano'), ['1']);
  assert.match(program.log, /it was planned with all updates, but upgrade is now set to security/);
});

test('installs nothing that was approved before upgrade was set to none', async () => {
  const program = await approvePlan(world, patchShop);
  program.config += 'upgrade: none';
  await runTimer(program);
  for (const machine of ['pve1', shop]) assert.deepEqual(readVersions(program, machine, 'lib', 'nano'), ['1', '1']);
});
