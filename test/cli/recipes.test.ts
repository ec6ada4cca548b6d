/** Names a recipe in the configuration of the whole program. */
import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import { Exit } from '../../src/cli/errors/exit-codes.ts';
import { sendControlRequest } from '../../src/engine/requests/control-requests.ts';
import { shippedRecipes } from '../../src/model/recipes/shipped-recipes.mjs';
import { approvePlan, readReport, runTimer } from './approved-versions/program.ts';
import type { SimulatedProgram } from './simulated-program.ts';

const world = `
nodes: { pve1: {} }
guests:
  110: { kind: lxc, name: dns, on: pve1, inside: { pending: [{ name: nano, from: '1', to: '2' }] } }
  111: { kind: qemu, name: apps, on: pve1, config: { agent: '1' }, inside: {} }
machines: { 192.0.2.6: { name: media } }`;
const config = `
guests: { patch: { dns: { update: 'recipe:pihole' }, apps: { update: "recipe:docker-compose '/opt/my app'" } } }
machines: { media: { kind: linux, host: 192.0.2.6, update: 'recipe:community-scripts' } }`;

const listUpdateCommands = ({ world: { log } }: SimulatedProgram) =>
  log.entries.flatMap(({ event }) => (event.type === 'update-command' ? [`${event.machine}: ${event.command}`] : [])).sort();

/** Gives the program another script for the rest of the test, as a new version of proxroll would. */
function upgradeRecipe(context: TestContext, name: string): void {
  const recipes = shippedRecipes as Map<string, string>;
  const script = recipes.get(name) ?? assert.fail(`there is no recipe ${name}`);
  recipes.set(name, `${script}echo done\n`);
  context.after(() => recipes.set(name, script));
}

test('recipes reach a container, a VM and another machine, after a rehearsal that changes nothing', async () => {
  const program = await approvePlan(world, config);
  assert.match((await program.calls(['plan'])).out, /recipe:docker-compose\s+'\/opt\/my\s+app'/);
  assert.match((await program.calls(['rehearse'])).out, /A run would finish/);
  assert.deepEqual(listUpdateCommands(program), []);
  assert.equal(await runTimer(program), Exit.ok, program.log);
  assert.deepEqual(listUpdateCommands(program), [
    'ct 110 (dns): recipe:pihole',
    'media: recipe:community-scripts',
    "vm 111 (apps): recipe:docker-compose '/opt/my app'",
  ]);
});

for (const exitCode of [1, 75])
  test(`the advice after a recipe has exited with ${exitCode} is another run, because the guest no longer has the script`, async () => {
    const program = await approvePlan(world, "guests: { patch: { dns: { update: 'recipe:pihole' } } }");
    const system = program.world.guest(110).inside ?? assert.fail('the guest has no system');
    system.updateCommand = { exitCode };
    await runTimer(program);
    assert.match(await readReport(program), /update-ct-110-dns\.log and fix the cause, then: proxroll run\b/);
    system.updateCommand = {};
    assert.equal(await program.runs(), Exit.ok, program.log);
    assert.equal(listUpdateCommands(program).length, 2);
  });

test('an unknown recipe is a configuration error that lists the names', async () => {
  const program = await approvePlan(world, config);
  program.config = config.replace('recipe:pihole', 'recipe:pi-hole');
  const { exit, out, err } = await program.calls(['config', 'check']);
  assert.notEqual(exit, Exit.ok);
  assert.match(`${out}${err}`.replaceAll(/\s+/g, ' '), /dns\.update.* must name one of the shipped recipes: .*recipe:pihole/);
});

test('a changed recipe needs a new approval', async (context) => {
  const program = await approvePlan(world, config);
  upgradeRecipe(context, 'pihole');
  assert.equal(await runTimer(program), Exit.ok, program.log);
  assert.match(program.log, /ct 110 \(dns\): its plan has changed since the approval: runs the update command/);
  assert.deepEqual(listUpdateCommands(program), ['media: recipe:community-scripts', "vm 111 (apps): recipe:docker-compose '/opt/my app'"]);
  await program.calls(['approve', '--yes']);
  assert.equal(await runTimer(program), Exit.ok, program.log);
  assert.ok(listUpdateCommands(program).includes('ct 110 (dns): recipe:pihole'));
});

test('a changed recipe that the plan does not use leaves the approval valid', async (context) => {
  const program = await approvePlan(world, "guests: { patch: { dns: { update: 'recipe:pihole' } } }");
  upgradeRecipe(context, 'docker-compose');
  assert.equal(await runTimer(program), Exit.ok, program.log);
});

test('a paused run does not start a recipe that has changed', async (context) => {
  const program = await approvePlan(world, config);
  program.onRunEvent = (event) => {
    if (event.type === 'step.started' && event.step === 'guests/ct 110 (dns)/upgrade')
      void sendControlRequest(program.disk.open(), 'pause');
  };
  await runTimer(program);
  assert.equal((await program.calls(['status'])).exit, Exit.paused);
  program.onRunEvent = () => undefined;
  upgradeRecipe(context, 'pihole');
  upgradeRecipe(context, 'community-scripts');
  assert.equal(await program.runs(), Exit.ok, program.log);
  assert.deepEqual(listUpdateCommands(program), ["vm 111 (apps): recipe:docker-compose '/opt/my app'"]);
  assert.match(await readReport(program), /update command was not run, because .* a new version of proxroll changed its recipe/);
});

test('the journal says which update command has changed nothing', async () => {
  const program = await approvePlan(world.replace('inside: {}', 'inside: { update-command: { unchanged: true } }'), config);
  const results: Record<string, string | undefined> = {};
  program.onRunEvent = (event) => {
    if (event.type === 'step.done') results[event.step] = event.detail;
  };
  assert.equal(await runTimer(program), Exit.ok, program.log);
  assert.equal(results['guests/vm 111 (apps)/update-app'], 'unchanged');
  assert.equal(results['guests/ct 110 (dns)/update-app'], 'exit code 0; no output');
});

const failingWorld = (command: string) => world.replace('inside: {}', `inside: { update-command: { ${command} } }`);

test('the folder that a recipe cannot find is named', async () => {
  const program = await approvePlan(failingWorld('exit-code: 75, prints: [Deleted, "summary:", cannot cd to /opt/my app]'), config);
  await runTimer(program);
  assert.match(await readReport(program), /last output: cannot cd to \/opt\/my app/);
});

test('advice names the unmasked copy of masked output', async () => {
  const program = await approvePlan(
    failingWorld('exit-code: 1, prints: [cannot cd to /opt/wiki]'),
    'guests.patch: { apps: { update: cd /opt/wiki } }',
  );
  await runTimer(program);
  const path = /cannot cd to \[secret\].*unmasked, for root: (\S+) on the machine/.exec(await readReport(program))?.[1];
  assert.equal(program.world.guest(111).inside?.files.get(path ?? ''), 'cannot cd to /opt/wiki\n');
});

test('a recipe that has declined only some projects is not journaled as declined', async () => {
  const program = await approvePlan(failingWorld('exit-code: 75, prints: [the rest was updated]'), config);
  await runTimer(program);
  assert.match(program.log, /\(apps\): finished running its update command \(partial\)[^]*\(apps\): work remaining/);
});

for (const [name, expected] of [
  ['containerd', ['installing', 'restarting', 'running']],
  ['musl', ['installing', 'running', 'restarting']],
] as const)
  test(`an update of ${name} under Compose has the steps ${expected.join(', ')}`, async () => {
    const inside = `inside: { system: alpine, pending: [{ name: ${name}, from: 1.2-r0, to: 1.3-r0 }] }`;
    const program = await approvePlan(world.replace('inside: {}', inside), config);
    assert.equal(await runTimer(program), Exit.ok, program.log);
    assert.deepEqual(program.log.match(/(?<=\(apps\): )(installing|restarting|running)/g), expected);
  });
