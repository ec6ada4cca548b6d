import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ShellHooks, ShellHookVerdict } from '../../../../sim/runtime/shell.ts';
import { NightlySite } from '../../../engine/records/nightly-site.ts';
import { buildThinGuest } from './pool-site.ts';

// Linux 6.12 has logged these lines.
const queues = 'device-mapper: thin: 253:2: switching pool to out-of-data-space (queue IO) mode\n';
const fails = `${queues}device-mapper: thin: 253:2: switching pool to out-of-data-space (error IO) mode\n`;

/** @param earlierMs - How long before the change of the package the kernel has logged its lines. */
async function breakGuest(kernelLog: string, deviceName: string, earlierMs: number): Promise<NightlySite['program']> {
  let loggedAtMs = 0;
  const answer = (stdout: string): ShellHookVerdict => ({ do: 'answer', answers: [{ exitCode: 0, stdout, stderr: '' }] });
  const before: ShellHooks['before'] = ({ host, commands }) => {
    const line = `${host}: ${commands[0]?.argv.join(' ')}`;
    if (line === 'pve1: cat /sys/dev/block/253:2/dm/name') return answer(`${deviceName}\n`);
    const lastS = /^pve1: journalctl --dmesg --since=-(\d+)s /.exec(line)?.[1];
    return lastS !== undefined && world.timers.now() - Number(lastS) * 1000 <= loggedAtMs ? answer(kernelLog) : undefined;
  };
  const site: NightlySite = await NightlySite.create(
    { 101: buildThinGuest('web', { storage: 'fast-ssd' }) },
    'guests.patch: { all: { snapshot: true } }',
    'targets: type:ct',
    [{ before }],
    { storages: { 'fast-ssd': { type: 'lvmthin', content: 'rootdir' } } },
  );
  const { world } = site.program;
  world.log.listen(({ event }) => {
    if (event.type === 'package.changed') loggedAtMs = world.timers.now() - earlierMs;
  });
  site.breakAtNextUpgrade(101);
  await site.passNights();
  return site.program;
}

test('does not blame the update if its thin pool has refused writes, although it has room again', async () => {
  const program = await breakGuest(fails, 'pve-fast--ssd-tpool', 0);
  assert.match(program.log, /storage fast-ssd on pve1 was full for a while, which is no fault of the update/);
  assert.equal(program.world.guest(101).snapshots.length, 1);
  assert.doesNotMatch((await program.calls(['reject'])).out, /libexpat1/);
});

for (const [title, kernelLog, deviceName, earlierMs] of [
  ['its pool has only delayed writes', queues, 'pve-fast--ssd-tpool', 0],
  ['another pool has refused writes', fails, 'pve--fast-ssd-tpool', 0],
  ['its pool was full before the upgrade', fails, 'pve-fast--ssd-tpool', 300_000],
] as const)
  test(`rolls a broken guest back if ${title}`, async () => {
    assert.match((await breakGuest(kernelLog, deviceName, earlierMs)).log, /was rolled back to its snapshot and works again/);
  });
