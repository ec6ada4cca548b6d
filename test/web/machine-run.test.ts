/** Starts a run from a machine's page: first the root helper's part, then the page's. */
import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import { SimulatedProgram } from '../cli/simulated-program.ts';
import { administrator, auditor, type Accounts } from './fake-proxmox-login.ts';
import { answering } from './page-fixture.ts';
import { getPageText, listActions } from './page-text.ts';

const container = (name: string, on: string) =>
  ({ kind: 'lxc', name, on, inside: { pending: [{ name: 'tzdata', from: '1', to: '2' }] } }) as const;
const accounts: Accounts = {
  'root@pam': { '/': administrator },
  'owner@pve': { '/vms/200': administrator },
  'operator@pve': { '/vms/200': { 'VM.Audit': 1, 'VM.PowerMgmt': 1, 'VM.Migrate': 1 } },
  'auditor@pve': { '/': auditor },
};

async function createProgram(): Promise<SimulatedProgram> {
  return SimulatedProgram.make({
    world: {
      name: 'prod',
      nodes: { pve1: {}, pve2: {}, pve3: {} },
      guests: { 200: container('web', 'pve2'), 300: container('db', 'pve3') },
    },
    ownNode: 'pve1',
    config: 'guests: { patch: { type:ct: { reboot: always } } }\n',
  });
}

async function planFor(program: SimulatedProgram, target: string): Promise<string> {
  const answer = await program.wishes({ wish: 'plan-machine', target });
  return ('said' in answer ? answer.plan : undefined) ?? assert.fail(JSON.stringify(answer));
}

test('patches only the machine whose plan is started, for a user who may patch only that guest', async () => {
  const program = await createProgram();
  const [own, other] = [await planFor(program, '200'), await planFor(program, '300')];
  const owner = { '/vms': { 'VM.Audit': 1 }, '/vms/200': administrator } as const;
  for (const action of [
    { wish: 'plan-machine', target: '300' },
    { wish: 'plan-machine', target: 'node:pve2' },
    { wish: 'start', plan: other },
  ] as const)
    assert.match(JSON.stringify(await program.wishes(action, owner, 'owner@pve')), /does not have permission/);
  assert.match(JSON.stringify(await program.wishes({ wish: 'plan-machine', target: '999' })), /"refused":".*999/);
  assert.match(JSON.stringify(await program.wishes({ wish: 'plan-machine', target: 'type:ct' })), /invalid request/);

  assert.deepEqual(await program.wishes({ wish: 'start', plan: own, reason: 'CHG-9' }, owner, 'owner@pve'), {
    said: 'The run is starting',
  });
  assert.equal(await program.ends(), 0);
  assert.deepEqual(
    [200, 300].map((vmid) => program.world.guest(vmid).inside?.apt.pending.length),
    [0, 1],
  );
  assert.match((await program.calls(['history'])).out, /only 200; started by owner@pve, reason: CHG-9\n$/);
});

async function servePage(context: TestContext) {
  const program = await createProgram();
  await program.calls(['updates', '--refresh']);
  const digest = await planFor(program, '200');
  const page = await answering([], { accounts, isServiceActive: false, answer: () => ({ said: 'Done', plan: digest }) });
  context.after(page.close);
  page.skip(program.clock.now() - page.now());
  for (const [path, text] of program.disk.files) await page.store.write(path, text);
  return { page, digest };
}

test("offers to plan a run on a machine's page, and then asks for confirmation and a reason", async (context) => {
  const { page, digest } = await servePage(context);
  const read = async (name: string, vmid = 200) => (await page.get(`/machines/guest/${vmid}`, name)).body;
  const press = async (name: string, fields: Record<string, string>) => {
    const token = /name="token" value="(\w+)"/.exec(await read(name))?.[1] ?? '';
    return (await page.press({ token, ...fields }, {}, name)).status;
  };
  assert.deepEqual([listActions(await read('root@pam')), listActions(await read('auditor@pve'))], [['plan-machine', 'hold-machine'], []]);

  assert.equal(await press('owner@pve', { wish: 'plan-machine', target: '300' }), 403);
  assert.equal(await press('owner@pve', { wish: 'plan-machine', target: '200' }), 200);
  for (const name of ['owner@pve', 'root@pam'])
    assert.match(
      getPageText(await read(name)),
      new RegExp(`Start the run now\\?.* Guest downtime: ct 200 \\(web\\) .* Reason, recorded with plan ${digest}`),
    );
  assert.deepEqual(listActions(await read('root@pam', 300)), ['plan-machine', 'hold-machine']);

  assert.equal(await press('operator@pve', { wish: 'start', plan: digest }), 403);
  assert.equal(await press('owner@pve', { wish: 'start', plan: digest, reason: '<b>CHG-9</b>' }), 200);
  assert.deepEqual(page.asked.at(-1)?.wish, { wish: 'start', plan: digest, reason: '<b>CHG-9</b>' });
});
