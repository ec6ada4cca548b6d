import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { HostShell } from '../../../src/clients/core/command.ts';
import { listSharesMissedAtStart, mountMissedShares, type ShareClient } from '../../../src/engine/health/missed-shares.ts';
import type { ShellCommand } from '../../../src/ports/shell.ts';
import { EngineHarness } from '../harness.ts';

const fstab = ['films', 'music', 'new'].map((name) => `//10.98.0.112/${name} /mnt/${name} cifs nofail 0 0\n`).join('');

function createHost(answer: (line: string) => string): HostShell {
  const run = ({ argv }: ShellCommand) => ({ exitCode: 0, stdout: answer(argv.join(' ')), stderr: '', tookMs: 1 });
  return {
    host: { name: 'media', own: false },
    shell: {
      run: (_host, command) => Promise.resolve(run(command)),
      runAll: (_host, commands) => Promise.resolve(commands.map(run)),
      disconnect: () => Promise.resolve(),
    },
  };
}

interface Situation extends Partial<ShareClient> {
  readonly isBooting?: true;
  /** So many calls of `mount` succeed without mounting anything. */
  readonly emptyMounts?: number;
}

/** The machine has `/mnt/music` mounted, and has missed the other shares of its fstab. */
async function mountShares({ isBooting, emptyMounts = 0, ...more }: Situation) {
  const harness = await EngineHarness.create();
  const attempts: string[] = [];
  const answer = (line: string): string => {
    if (line.startsWith('mount ')) attempts.push(line.slice('mount '.length));
    if (line.includes('is-system-running')) return isBooting ? 'starting\n' : 'running\n';
    if (line.includes('/etc/fstab')) return fstab;
    const mounted = ['/mnt/music', ...attempts.slice(emptyMounts)];
    return ['/dev/sda1 / ext4 rw 0 0\n', ...mounted.map((path) => `//10.98.0.112/share ${path} cifs rw 0 0\n`)].join('');
  };
  const host = createHost(answer);
  const client = { title: 'media', shares: ['/mnt/films', '/mnt/music', '/mnt/by-hand'], connect: () => Promise.resolve(host), ...more };
  await harness.drive(mountMissedShares('pve1', [client], harness.context));
  const warnings = harness.context.state().warnings.filter(({ subject }) => subject === 'media');
  return { attempts, warnings, minutes: Math.round(harness.elapsedMs / 60_000), state: harness.context.state() };
}

test('mounts only the shares of fstab that were mounted before, and remembers them', async () => {
  const { attempts, minutes, state } = await mountShares({});
  assert.deepEqual([attempts, minutes], [['/mnt/films'], 0]);
  assert.deepEqual([listSharesMissedAtStart('media', state), listSharesMissedAtStart('other', state)], [['/mnt/films'], []]);
});

test('does not mount, warn or wait if no share is missing', async () => {
  const { attempts, warnings, minutes } = await mountShares({ shares: ['/mnt/music'], awaitsBoot: true, isBooting: true });
  assert.deepEqual([attempts, warnings, minutes], [[], [], 0]);
});

test('repeats a mount that has had no effect, and warns once', async () => {
  const { attempts, warnings } = await mountShares({ emptyMounts: 2 });
  assert.deepEqual([attempts.length, warnings.length], [3, 1]);
});

test('leaves a share to a boot that may still mount it, and gives up after five minutes', async () => {
  const { attempts, minutes } = await mountShares({ awaitsBoot: true, isBooting: true });
  assert.deepEqual([attempts, minutes], [[], 5]);
  assert.deepEqual((await mountShares({ awaitsBoot: true })).attempts, ['/mnt/films']);
  assert.deepEqual((await mountShares({ isBooting: true })).attempts, ['/mnt/films']);
});

test('advises a start order only if a guest serves the share', async () => {
  const readAdvice = async (hasGuestServer: boolean) => String((await mountShares({ hasGuestServer })).warnings[0]?.advice);
  assert.match(await readAdvice(true), /proxroll check/);
  assert.doesNotMatch(await readAdvice(false), /proxroll check/);
});
