/** A lock of a guest's package manager is reported as a lock, with its holder, and is no reason for a rollback. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SimulatedProgram } from '../../cli/simulated-program.ts';
import { buildContainer } from '../../engine/records/nightly-site.ts';

for (const [os, tool] of [
  ['debian', 'apt'],
  ['fedora', 'dnf'],
  ['alpine', 'apk'],
] as const)
  for (const moment of ['before the run', 'after the snapshot'])
    test(`names the process that has locked ${tool} ${moment}`, async () => {
      const mails: string[] = [];
      const pending = [{ name: 'curl', from: '1.0-r1', to: '1.0-r2' }];
      const program = await SimulatedProgram.make({
        world: {
          nodes: { pve1: {} },
          storages: { zfs: { type: 'zfspool', content: 'images,rootdir' } },
          guests: { 110: buildContainer('wiki', { system: os, pending }) },
        },
        ownNode: 'pve1',
        config: 'guests.patch: { wiki: { snapshot: true } }\n',
        mail: { send: ({ text }) => Promise.resolve(void mails.push(text)), probe: () => Promise.resolve() },
      });
      const guest = program.world.guest(110);
      const { apt } = guest.inside ?? assert.fail();
      const lock = (): void => void (apt.lockedBy = { pid: 4242, program: tool });
      if (moment === 'before the run') lock();
      else program.onRunEvent = (event) => void (event.type === 'step.done' && event.step.endsWith('/snapshot') && lock());
      await program.runs();
      const mail = mails.at(-1) ?? '';
      assert.match(mail, /wiki was not patched/);
      assert.match(mail, new RegExp(`on ct 110 \\(wiki\\) is locked \\(the lock is held by process 4242 \\(${tool}\\)\\)`));
      assert.deepEqual([guest.rolledBackTo, guest.snapshots.length], [undefined, 0]);
    });
