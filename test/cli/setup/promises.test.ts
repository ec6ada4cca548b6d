/** Compares what `proxroll setup` promises with the plan that follows it. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { GiB, type GuestSpec, type WorldSpec } from '../../../sim/world/spec.ts';
import { container, SetupSite } from './setup-site.ts';

const pending = [{ name: 'nano', from: '8.4-1', to: '8.4-2' }];
const thin = { type: 'lvmthin', content: 'images,rootdir' } as const;
const others = { usb: { type: 'dir', content: 'backup' }, local: { content: 'iso' }, shared: { nodes: [] } } as const;

async function setUpAndPlan(guests: readonly GuestSpec[], world: Partial<WorldSpec> = {}): Promise<{ text: string; plan: string }> {
  const site = await SetupSite.create(guests, '', { storages: { thin, ...others }, ...world });
  const { text } = await site.setUp(undefined, '--guests', 'yes', '--nodes', 'manual');
  return { text, plan: (await site.program.calls(['plan', guests[0]?.name ?? ''])).out.replaceAll(/\s+/g, ' ') };
}

test('promises no snapshot that LVM would refuse, and names the storage of the backup', async () => {
  const storages = { thin: { ...thin, totalBytes: 165 * GiB, usedBytes: 147 * GiB }, ...others };
  const { text, plan } = await setUpAndPlan([container('web', { pending })], { nodes: { pve1: { thinThreshold: 80 } }, storages });
  assert.match(text, /A backup to usb first, which is restored only when you ask: web\. No snapshot of web: .*threshold/);
  assert.doesNotMatch(text, /automatic rollback|Snapshots are kept/);
  assert.match(plan, /backup to usb first/);
});

test("promises a backup to a guest that borrows another guest's volume", async () => {
  const config = { mp0: 'thin:vm-111-disk-1,mp=/data,size=8G' };
  const { text, plan } = await setUpAndPlan([container('borrower', { pending }, { config }), container('lender', {}, { config })]);
  assert.match(text, /rolled back only when you ask: lender\. A backup to usb first, which is restored only when you ask: borrower\./);
  assert.match(plan, /backup to usb first/);
});

test('names the storage that stands in for a snapshot', async () => {
  const { text, plan } = await setUpAndPlan([container('web', { pending })]);
  assert.match(text, /an automatic rollback if the update breaks the guest: web\..* a backup goes to usb\./);
  assert.match(plan, /automatic rollback/);
});

test('names a guest that it cannot patch with the remedy, even if it is the only one', async () => {
  const { text } = await setUpAndPlan([container('monitoring', { system: 'fedora' }, { kind: 'qemu', config: { agent: '1' } })]);
  assert.match(text, /Not patching monitoring: SELinux .* add an SSH login/);
});

test('ends with a check, so that the status of the updates is known', async () => {
  const site = await SetupSite.create([container('web', { pending })]);
  await site.setUp(undefined, '--guests', 'yes', '--nodes', 'manual');
  assert.match((await site.program.calls(['status'])).out, /^1 machine (has updates|needs attention)/);
});
