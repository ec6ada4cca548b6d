/** Tests the targets of `plan`, `check` and `run` from the command line to the service and the views. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseScenario } from '../../../sim/scenario/scenario.ts';
import { readNewestFullPlan } from '../../../src/engine/approval/saved-plans.ts';
import { SimulatedProgram } from '../simulated-program.ts';

const inside = "{ pending: [{ name: curl, from: '1', to: '2' }] }";
const { world } = parseScenario(
  `intent: A run must keep to its targets
world: three-nodes
due: [pve2, pve3]
guests:
  201: { kind: lxc, name: pihole, on: pve1, tags: [web], inside: ${inside} }
  202: { kind: lxc, name: wiki, on: pve1, inside: ${inside} }
  203: { kind: lxc, name: shop, on: pve1, tags: [web], inside: ${inside} }
  204: { kind: lxc, name: files, on: pve1, inside: ${inside} }
  205: { kind: lxc, name: current, on: pve1, inside: {} }
expect: { run: finished }
`,
  'targets.yaml',
);
const config = `guests: { patch: { 201: { name: pihole, snapshot: false }, 202: wiki, 205: current } }
machines:
  Büro files (2): { kind: linux, vmid: 204, name: files }
  network: { kind: unifi, host: 192.0.2.1, key: { env: UNIFI }, devices: { '74:ac:b9:00:00:10': ap } }
`;

function createCluster(more = ''): Promise<SimulatedProgram> {
  return SimulatedProgram.make({ world, ownNode: 'pve1', config: `${config}${more}` });
}

/** Lists the guests and nodes that still have updates. */
function listPending({ world: cluster }: SimulatedProgram): readonly (number | string)[] {
  return [
    ...[201, 202, 203, 204].filter((vmid) => cluster.guest(vmid).inside?.apt.pending.length !== 0),
    ...['pve2', 'pve3'].filter((name) => cluster.node(name).apt.upgradable.length > 0),
  ];
}

const toOneLine = (text: string) => text.replaceAll(/\s+/g, ' ');

async function planDigest(program: SimulatedProgram, ...targets: string[]): Promise<string> {
  return /--plan ([0-9a-f]{12})/.exec((await program.calls(['plan', ...targets])).out)?.[1] ?? assert.fail('no plan was offered');
}

test('plans a group, names whom it leaves out, and repeats the targets in the command to run', async () => {
  const program = await createCluster();
  const { out, exit } = await program.calls(['plan', 'tag:web']);
  assert.equal(exit, 0);
  assert.match(out, /^guests\n {2}ct 201 \(pihole\) /);
  assert.match(out, /^not planned\n {2}ct 203 \(shop\) +it matches a target, but guests\.patch does not select it$/m);
  assert.match(out, /^This plan covers only tag:web\. Other machines may have updates\.$/m);
  assert.match(out, /To run exactly this plan: proxroll run tag:web --plan [0-9a-f]{12}$/m);
  assert.doesNotMatch(out, /wiki|files|network|pve2/);
  assert.equal(await readNewestFullPlan(program.disk.open()), undefined);
});

test('hands the targets to the service, which changes no other machine, and says so in every view', async () => {
  const program = await createCluster();
  assert.equal((await program.calls(['run', '201', '--plan', await planDigest(program, 'pihole')])).exit, 0);
  assert.equal(await program.ends(), 0);
  assert.deepEqual(listPending(program), [202, 203, 204, 'pve2', 'pve3']);
  // Starting the service and taking the cluster lock are part of every run.
  const changed = program.commands.filter(
    ({ command }) => command.effect !== 'reads' && !/proxroll\.service|\/etc\/pve\//.test(command.argv.join(' ')),
  );
  assert.deepEqual([...new Set(changed.map(({ host }) => host))], ['ct 201 (pihole)']);
  assert.match(program.log, /began on pve1 \(cluster prod, proxroll 0\.1\.0, only 201\)/);
  assert.match((await program.calls(['status'])).out, /pihole was patched\. It covered only 201\./);
  assert.match((await program.calls(['report', '--verbose'])).out, /1 guest patched \(only 201\)/);
  assert.match((await program.calls(['history'])).out, /; only 201$/m);
  assert.deepEqual((JSON.parse((await program.calls(['status', '--json'])).out) as { targets: unknown }).targets, {
    requested: ['201'],
    nodes: [],
    machines: [{ stage: 'guests', name: 'ct 201 (pihole)', guest: { kind: 'lxc', vmid: 201, name: 'pihole' } }],
    unpatchedGuests: [],
  });
  assert.doesNotMatch((await program.calls(['metrics'])).out, /^proxroll_last_success_timestamp_seconds/m);
});

test('combines --node with a machine whose name has spaces', async () => {
  const program = await createCluster();
  await program.calls(['run', 'Büro files (2)', '--node', 'pve2', '--yes']);
  assert.equal(await program.ends(), 0);
  assert.deepEqual(listPending(program), [201, 202, 203, 'pve3']);
});

test('keeps the targets across proxroll resume', async () => {
  const program = await createCluster('after_first_node: wait');
  await program.calls(['run', 'pve2', 'pve3', 'wiki', '--yes']);
  assert.equal(await program.ends(), 4);
  await program.calls(['resume']);
  assert.equal(await program.ends(), 0);
  assert.deepEqual(listPending(program), [201, 203, 204]);
});

test('limits "nothing to do" to the target', async () => {
  const program = await createCluster();
  assert.match((await program.calls(['check', 'current'])).out, /^Nothing to do: ct 205 \(current\)\.\nThis plan covers only current\./);
  assert.equal(await program.runs(['run', '--service', 'current']), 0);
  for (const argv of [['check', 'current'], ['plan', 'current'], ['history'], ['report']])
    assert.match(toOneLine((await program.calls([...argv, '--json'])).out), /"requested": ?\[ ?"current" ?\]/);
  assert.match((await program.calls(['status', '--verbose'])).out, /nothing to do \(only current\)/i);
});

test('plans the devices of a controller only if it is a target', async () => {
  const { out } = await (await createCluster()).calls(['run', 'network', '--dry-run']);
  assert.match(out, /^not planned\n {2}network +it cannot be reached.*\n +next: [^]+\nNothing is planned\./);
});

test('plans a group once the advised line is added', async () => {
  const program = await createCluster();
  program.config = 'guests: { patch: { 202: wiki } }\n';
  assert.match(toOneLine((await program.calls(['plan', 'tag:web'])).err), /the line that enrols it: proxroll updates 201/);
  program.config += /^guests:\n[^]*/m.exec((await program.calls(['updates', '201'])).out)?.[0];
  assert.match((await program.calls(['plan', 'tag:web'])).out, /^guests\n {2}ct 201 \(pihole\) /);
});

test('starts nothing for a target that cannot be used', async () => {
  const program = await createCluster();
  const cases: readonly (readonly [readonly string[], RegExp])[] = [
    [['run', 'shop', '--yes'], /does not select ct 203 \(shop\) for patching.*proxroll updates 203/],
    [['plan', 'pihole', 'pihloe'], /no node, guest or machine matches pihloe.*did you mean pihole\?/],
    [['check', 'tag:db'], /no guest matches the target tag:db/],
    [['plan', 'pve2', 'pihole', '--stage', 'guests'], /the target pve2 is not in the stage guests.*add the stage nodes/],
    [['check', 'pve2', '--release', '9'], /takes no targets/],
    [['run', 'pihole'], /requires an interactive terminal.*proxroll run pihole --yes/],
  ];
  for (const [argv, message] of cases) {
    const { exit, err } = await program.calls(argv);
    assert.match(toOneLine(err), message);
    assert.equal(exit, 2);
  }
  assert.equal(program.log, '');
  assert.equal(await program.runs(['run', '--service', 'shop']), 3);
  assert.equal(listPending(program).length, 6);
});

test('does not run a plan with targets as a full run, nor the reverse', async () => {
  const program = await createCluster();
  assert.equal((await program.calls(['run', '--plan', await planDigest(program, 'pihole')])).exit, 3);
  const { exit, err } = await program.calls(['run', 'pihole', '--plan', await planDigest(program)]);
  assert.equal(exit, 3);
  assert.match(toOneLine(err), /proxroll run pihole --plan/);
  assert.equal(program.log, '');
});

test('refuses to approve targets for a timer that would ignore them', async () => {
  const program = await createCluster();
  const { exit, err } = await program.calls(['approve', await planDigest(program, 'pihole')]);
  assert.equal(exit, 2);
  assert.match(toOneLine(err), /covers only pihole.*set timer: approved-plans.*proxroll run pihole --plan/);
  assert.equal(program.disk.files.has('approved.json'), false);
});

test('limits one scheduled run to the approved targets, and lets no other run with targets use up the approval', async () => {
  const program = await createCluster('timer: approved-plans');
  assert.match((await program.calls(['approve', await planDigest(program, 'pihole')])).out, /which will cover only pihole\./);
  await program.calls(['run', 'wiki', '--plan', await planDigest(program, 'wiki')]);
  assert.equal(await program.ends(), 0);
  program.startedByTimer = true;
  assert.equal(await program.runs(), 0);
  assert.deepEqual(listPending(program), [203, 204, 'pve2', 'pve3']);
  assert.equal(program.disk.files.has('approved.json'), false);
});

test('keeps showing that the timer was refused after a run with targets', async () => {
  const program = await createCluster('timer: approved-plans');
  program.startedByTimer = true;
  assert.equal(await program.runs(), 3);
  program.startedByTimer = false;
  assert.equal(await program.runs(['run', '--service', 'pihole']), 0);
  assert.match((await program.calls(['status'])).out, /The start by the timer on .* was refused/);
});

test('keeps a scheduled run to what was approved if its targets have changed', async () => {
  const program = await createCluster('timer: approved-plans');
  await program.calls(['approve', await planDigest(program, 'tag:web')]);
  program.startedByTimer = true;
  const withShop = program.config.replace('202: wiki', '203: shop');
  program.config = 'timer: approved-plans';
  assert.equal(await program.runs(), 3);
  assert.match(program.log, /this target is part of the approved plan; approve a new plan/);
  assert.equal(listPending(program).length, 6);
  program.config = withShop;
  assert.equal(await program.runs(), 0);
  assert.match(program.log, /ct 203 \(shop\)[^;\n]*approv/);
  assert.deepEqual(listPending(program), [202, 203, 204, 'pve2', 'pve3']);
});

for (const argv of [
  ['type:ct', '--stage', 'guests'],
  ['--schedule', 'nightly'],
])
  test(`run ${argv.join(' ')} patches the targets that are in the stage`, async () => {
    const program = await createCluster('schedules: { nightly: { schedule: [daily 03:00], stages: [guests], targets: [type:ct] } }\n');
    assert.equal((await program.calls(['run', ...argv, '--yes'])).exit, 0);
    assert.deepEqual(listPending(program), [203, 204, 'pve2', 'pve3']);
  });

test("a schedule's plan names a target that its stages leave out", async () => {
  const program = await createCluster('schedules: { nightly: { schedule: [daily 03:00], stages: [guests], targets: [wiki, pve2] } }\n');
  const { out } = await program.calls(['plan', '--schedule', 'nightly']);
  assert.match(out, /^guests\n {2}ct 202 \(wiki\) [^]*^not planned\n {2}target pve2 +the target pve2 is not in the stage guests/m);
});

test('a plan for an excluded node says how to patch it by hand', async () => {
  const program = await createCluster('nodes: { pve3: { patch: false } }\n');
  const plan = async (...argv: readonly string[]) => (await program.calls(['plan', ...argv])).out.replaceAll(/\s+/g, ' ');
  assert.match(await plan('pve3'), /excluded by patch: false next: remove nodes\.pve3\.patch.* To patch a node only by hand, /);
  assert.doesNotMatch(await plan('--stage', 'nodes'), /by hand/);
});

test('a plan without work does not warn of a closed window', async () => {
  const program = await createCluster('windows: [first monday 04:00-04:30]\n');
  assert.match((await program.calls(['plan', 'wiki'])).out, /no maintenance window is open/);
  assert.doesNotMatch((await program.calls(['plan', 'current'])).out, /no maintenance window is open/);
});

test('an empty plan with a warning says only once that nothing is planned', async () => {
  const program = await createCluster('nodes: { pve3: { patch: false } }\nhooks: { a: { for: run, after: /usr/local/bin/missing } }\n');
  assert.match((await program.calls(['plan', 'pve3'])).out, /^Nothing is planned\.$[^]*^Ready: nothing blocks a run, /m);
});

test('plan says where a hook runs, and warns with check that its program is missing', async () => {
  const program = await createCluster('hooks: { a-hook-with-a-long-name: { for: guests, after: /usr/local/bin/missing } }\n');
  assert.match(
    (await program.calls(['plan', 'wiki'])).out,
    /^ {2}ct 202 \(wiki\) {12}1 package[^]*^ {2}a-hook-with-a-long-name {2}on pve1, around ct 202 \(wiki\)/m,
  );
  for (const argv of [['plan', 'wiki'], ['check']]) {
    const { exit, out } = await program.calls(argv);
    assert.equal(exit, 0);
    assert.match(
      out.replaceAll(/\s+/g, ' '),
      /warning the after command of hook a-hook-with-a-long-name cannot be run on pve1 \[hook-program\] seen: \/usr\/local\/bin\/missing cannot be found/,
    );
  }
});
