/** Kills proxroll, or cuts the power, after each change that a restore makes. Invariant 49 checks that no disk is lost or left over. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runInlineScenario } from '../engine/harness.ts';

const guests = {
  container: "kind: lxc, storage: thin, config: { mp0: '/mnt/media,mp=/media', mp1: 'thin:vm-120-disk-1,mp=/cache,size=9G' }",
  VM: "storage: files, without-snapshots: true, config: { agent: '1', scsi1: 'files:120/vm-120-disk-1.raw,backup=0,size=9G' }",
};
const faults = { 'a kill': 'kill: agent, restart-after: 90s', 'a power cut': 'node: pve1, does: power-cycles' };

/** The files change twelve times. The guest does not start with its node, so each run has to complete the restore. */
const moments = [
  ...'1st 2nd 3rd 4th 5th 6th 7th 8th 9th 10th 11th 12th'.split(' ').map((nth) => `a file of guest 120 changes, only: ${nth}`),
  ...['+1s', '+20s', '+41s'].map((delay) => `${delay} after restore of guest 120 begins`),
  'a disk of guest 120 is removed',
];

for (const [kind, guest] of Object.entries(guests))
  for (const [title, fault] of Object.entries(faults))
    test(`a ${kind} is restored after ${title} at each step`, async () => {
      for (const moment of moments) {
        const { log } = await runInlineScenario(`
intent: An interrupted restore must be completed
world: empty
nodes: { pve1: {} }
storages: { thin: { type: lvmthin, content: 'images,rootdir' }, files: { type: dir, content: images }, usb: { type: dir, content: backup } }
guests:
  120:
    { name: shop, on: pve1, backup: none, on-boot: false, ${guest},
      inside: { services: [nginx.service], pending: [{ name: app, from: '1', to: '2' }] } }
config: { guests: { patch: { 120: { name: shop, snapshot: if-possible, backup: usb } } } }
do:
  - { when: +1h after run finished, person: rolls-back, guest: 120 }
  - { when: ${moment}, ${fault} }
expect: { run: finished, guests: { 120: { running: true, lock: none } } }
`);
        assert.match(log.join('\n'), /run finished: .* is rolled back to its backup/, `${moment}\n${log.join('\n')}`);
      }
    });
