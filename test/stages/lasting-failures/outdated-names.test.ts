import assert from 'node:assert/strict';
import { test } from 'node:test';
import { publishPackages } from '../../../sim/packages/apt.ts';
import { updateNamedGuests } from '../../../src/model/records/named-guests.ts';
import { buildContainer, NightlySite, securityFix } from '../../engine/records/nightly-site.ts';

/** After the first night, container 111 is deleted or renamed, and a fix appears. */
async function changeProxy(change: 'delete' | 'rename', config: string, schedule?: string) {
  const site = await NightlySite.create({ 110: buildContainer('wiki'), 111: buildContainer('proxy') }, config, schedule);
  const { program } = site;
  const { guests } = program.world;
  const proxy = program.world.guest(111);
  await site.passNights();
  if (change === 'delete') guests.delete(proxy);
  else Object.assign(proxy, { name: 'edge' });
  await site.passNights();
  const { length } = site.messages;
  for (const { inside } of guests.all) publishPackages(inside ?? assert.fail(), [securityFix]);
  await site.passNights();
  assert.deepEqual(
    site.messages.slice(length).filter(({ severity }) => severity === 'warning' || severity === 'error'),
    [],
  );
  const patched = guests.all.flatMap(({ vmid, inside }) => (inside?.apt.installed.get(securityFix.name) === securityFix.to ? vmid : []));
  const print = async (...argv: string[]): Promise<string> => (await program.calls(argv)).out.replaceAll(/\s+/g, ' ');
  return { program, proxy, patched, print };
}

for (const [config, targets, expected] of [
  ['guests: { patch: { all: true, proxy: { snapshot: true } }, policy: { 111: shutdown } }', 'pve1, type:ct', [110]],
  ['guests.patch: { wiki: true, proxy: true }', 'wiki, proxy', [110]],
  ['guests.patch: { all: true }', 'proxy', []],
] as const)
  test(`only warns about a deleted guest with the targets ${targets}`, async () => {
    const { patched, print } = await changeProxy('delete', config, `targets: [${targets}]`);
    assert.deepEqual(patched, expected);
    assert.doesNotMatch(await print('status', '--verbose'), /Open problem|not started|stale/);
    assert.match(await print('check'), /names guest proxy, which no longer exists/);
  });

test('a renamed guest stays excluded, also in a rehearsal', async () => {
  const { program, patched, print } = await changeProxy('rename', 'guests.patch: { all: true, proxy: never }');
  assert.deepEqual(patched, [110]);
  assert.match(await print('check'), /names guest proxy, which is now ct 111 \(edge\)/);
  publishPackages(program.world.guest(110).inside ?? assert.fail(), [{ name: 'app', from: '1', to: '2' }]);
  await print('updates', '--refresh');
  const rehearsal = await print('rehearse');
  assert.match(rehearsal, /A run would finish/);
  assert.doesNotMatch(rehearsal, /differ/);
});

test('a renamed guest keeps its snapshot and its schedule', async () => {
  const { patched, proxy } = await changeProxy('rename', 'guests.patch: { all: true, proxy: { snapshot: true } }', 'targets: proxy');
  assert.deepEqual([patched, proxy.snapshotTakenAtMs.size], [[111], 1]);
});

const db = { kind: 'lxc', vmid: 110, name: 'db', macs: ['a'] } as const;
const [renamed, successor] = [
  { ...db, name: 'old' },
  { ...db, vmid: 111, macs: ['b'] },
];

for (const [title, selectors, guests, expected] of [
  ['does not pass to a new guest with the same VMID', ['db'], [{ ...renamed, macs: ['b'] }], ['db gone']],
  ['is unknown again if its guest cannot be identified', ['db'], [{ ...renamed, macs: undefined }], []],
  ['still protects its guest when another takes it', ['db'], [renamed, successor], ['db 111', 'db 110']],
  ['then releases a guest with its own entry', ['db', 'old'], [renamed, successor], ['old 110', 'db 111']],
  ['is forgotten with its entry', [], [renamed], []],
] as const)
  test(`a name ${title}`, () => {
    const named = updateNamedGuests([{ selector: 'db', guest: db }], new Set(selectors), guests);
    assert.deepEqual(
      named.map(({ selector, guest, isGone }) => `${selector} ${isGone === true ? 'gone' : guest.vmid}`),
      expected,
    );
  });
