/** Tests what the daily refresh and `check` say about a node that gets worse days after a run on that node alone. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { NotificationMessage } from '../../src/model/notifications/message.ts';
import { assessInventoryRow } from '../../src/model/inventory/status.ts';
import { readInventory } from '../../src/engine/inventory/inventory-file.ts';
import { renderMachineFacts } from '../web/machine-page.ts';
import { SimulatedProgram } from './simulated-program.ts';

const kernel = '6.14.11-5-pve';

async function patchOneNode() {
  const due = { newKernel: kernel, pending: [{ name: 'pve-firmware', to: '3.17-2' }] };
  const program = await SimulatedProgram.make({
    world: { name: 'prod', nodes: { pve1: due, pve2: due, pve3: due } },
    ownNode: 'pve1',
    config: '',
  });
  const read = async (line: string) => (await program.calls(line.split(' '))).out.replaceAll(/\s+/g, ' ');
  await read('run pve3 --yes');
  assert.equal(program.world.node('pve3').runningKernel, kernel);
  const messages: NotificationMessage[] = [];
  program.onTold = (_receiver, message) => messages.push(message);
  /** Returns the notifications of the next morning's refresh. */
  const refreshNextDay = async () => {
    await program.clock.pass(86_400_000);
    await read('updates --refresh');
    return messages.splice(0);
  };
  return { program, read, refreshNextDay, pve3: program.world.node('pve3') };
}

const summarize = (messages: readonly NotificationMessage[]) =>
  messages.map(({ kind, severity, outcome }) => `${kind} ${severity}: ${outcome}`);

test('a reboot is not reported, one crash warns, and the second holds the kernel back, each with one notification', async () => {
  const { program, read, refreshNextDay, pve3 } = await patchOneNode();
  const crash = () => program.world.boot.cutPower(pve3, 'power', true);
  program.world.boot.reboot(pve3);
  assert.deepEqual(await refreshNextDay(), []);
  assert.doesNotMatch(await read('check'), /worse|has failed/);

  crash();
  assert.deepEqual(summarize(await refreshNextDay()), ['unhealthy warning: new: pve3, may have got worse']);
  assert.deepEqual(await refreshNextDay(), []);
  assert.match(await read('status --verbose'), /Updates: pve3 may have got worse on kernel 6\.14\.11-5-pve; /);
  assert.match(await read('check'), /gone down once without a shutdown/);
  assert.equal((await program.calls(['check'])).exit, 0);

  crash();
  assert.deepEqual(summarize(await refreshNextDay()), ['unhealthy error: new: pve3, got worse']);
  crash();
  assert.deepEqual(await refreshNextDay(), []);
  assert.match(await read('updates'), /pve3 has got worse .* It has gone down 3 times without a shutdown/);
  assert.match(await read('check'), /kernel 6\.14\.11-5-pve has failed on pve3/);
});

test('every view names a lost storage and the suspect packages, until the storage is back', async () => {
  const { program, read, refreshNextDay, pve3 } = await patchOneNode();
  pve3.missingStorages.add('shared');
  const [message] = await refreshNextDay();
  const finding = /storage shared is not available on pve3[;.] suspect: kernel 6\.14\.11-5-pve, pve-firmware 3\.17-2/i;
  assert.equal(message?.code, 'node-health');
  for (const part of [finding, /next: .*proxroll rollback pve3$/]) assert.match(String(message.facts[0]?.value), part);
  for (const line of ['status', 'updates', 'updates pve3', 'check']) assert.match(await read(line), finding, line);
  assert.match(await read('updates --json'), /"status": "got-worse".*"holdsKernel": true/);
  assert.match(await read('metrics'), /proxroll_update_status\{[^}]*machine="pve3"[^}]*status="got-worse"[^}]*\} 1/);
  const stored = await readInventory(program.disk.open());
  const row = stored.known ? stored.value.rows.find(({ name }) => name === 'pve3') : undefined;
  assert.ok(row !== undefined);
  const render = (isRestricted: boolean) => renderMachineFacts(assessInventoryRow(row, program.clock.now()), isRestricted, 0);
  assert.match(render(false), finding);
  assert.doesNotMatch(render(true), /pve-firmware|storage shared/);

  pve3.missingStorages.clear();
  assert.deepEqual(summarize(await refreshNextDay()), ['problems info: resolved: pve3, formerly "got worse"']);
  assert.doesNotMatch(await read('updates'), /worse|suspect/);
  pve3.missingStorages.add('shared');
  assert.equal((await refreshNextDay()).length, 1);
});
