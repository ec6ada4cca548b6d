/** Each of Proxmox VE's Perl tools costs a second of CPU, so a night on one server starts them only to change something. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ShellCall, ShellHooks } from '../../sim/runtime/shell.ts';
import { SimulatedProgram } from '../cli/simulated-program.ts';
import { buildServer, container } from '../docs/manual/sites.ts';
import { toInstantMs } from '../year/local-time.ts';
import { SimSystemd } from '../year/systemd.ts';

const config = `time_zone: Europe/Berlin
keep_snapshot_days: 1
guests.patch: { type:ct: { snapshot: if-possible, backup: usb-backup } }
schedules: { nightly: { schedule: [daily 03:00], stages: [guests] } }
`;

test('a night on a server with a backup job needs no pvesh, and pct only for snapshots and restarts', async () => {
  const calls: ShellCall[] = [];
  const hooks: readonly ShellHooks[] = [{ before: (call) => void calls.push(call) }];
  const world = { ...buildServer(), guests: { 101: container('wiki') } };
  const program = await SimulatedProgram.make({ world, ownNode: 'pve1', config, hooks });
  process.env['TZ'] = 'Europe/Berlin';
  const waitUntil = (day: number): Promise<void> => program.clock.pass(toInstantMs(day, '12:00') - program.clock.now());
  await waitUntil(4);
  new SimSystemd(program, undefined, hooks).enableTimers();
  await waitUntil(7);
  // The small Perl script that reads a running guest's state names `pct status` only as its fallback.
  const local = calls.flatMap(({ host, commands }) => (host === 'pve1' ? commands : [])).filter(({ argv }) => argv[0] !== 'perl');
  const lines = local.map(({ argv }) => argv.join(' '));
  assert.deepEqual(
    lines.flatMap((line) => line.match(/(?<=^|\s)(pct|qm|pvesh|pvesm|pveversion|vzdump)( [a-z]+|$)/g) ?? []),
    ['pct snapshot', 'pct shutdown', 'pct start', 'pct delsnapshot'],
  );
  // One look takes the baseline, and each refresh has another.
  const looks = calls.filter(({ host, commands }) => host !== 'pve1' && commands.some(({ argv }) => argv[0] === 'netstat'));
  assert.ok(looks.length <= 10, `the guest was looked at ${looks.length} times`);
});
