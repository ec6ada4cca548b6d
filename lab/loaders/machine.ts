/** One emulated machine without a screen: it is switched on, says something on its serial port, and loses its power. */
import { readFile, rm } from 'node:fs/promises';
import { setTimeout } from 'node:timers/promises';
import { join } from 'node:path';
import { execa } from 'execa';
import type { EmulatorTools } from './tools.ts';

const bootTimeoutMs = 120_000;
const pollIntervalMs = 200;
/** What GRUB writes, it has written before it boots anything; a loader that would write later gets the chance. */
const powerOffDelayMs = 1500;

/**
 * Switches it on and waits until it says `LAB: …`, then pulls its plug.
 * @param folder holds its serial port's file
 * @returns what it said, and its complaints before
 * @throws Error when it says nothing
 */
export async function powerCycleEmulator(
  folder: string,
  disk: string,
  variables: string,
  tools: EmulatorTools,
): Promise<{ readonly said: string; readonly complaint?: string }> {
  return runEmulatorUntil(folder, [disk], variables, tools, bootTimeoutMs, (text) => {
    const [, said] = /^(?:.*[^"])?LAB: ([^\r\n\x1b"]+)/m.exec(text.replace(/echo LAB: .*/g, '')) ?? [];
    if (said === undefined) return undefined;
    const [, complaint] = /error: ([^\r\n\x1b]+)/.exec(text) ?? [];
    return { said: said.trim(), ...(complaint === undefined ? {} : { complaint }) };
  });
}

/**
 * Switches it on and pulls its plug when it has said enough.
 * @param disks it boots from the first
 * @param enough reads all that was on its serial port @returns nothing as long as more is to come
 * @throws Error when its time is up
 */
export async function runEmulatorUntil<T>(
  folder: string,
  disks: readonly string[],
  variables: string,
  { machine, env }: EmulatorTools,
  timeMs: number,
  enough: (text: string) => T | undefined,
): Promise<T> {
  const serial = join(folder, 'serial.txt');
  await rm(serial, { force: true });
  const flash = (unit: number, file: string, more = '') => ['-drive', `if=pflash,format=raw,unit=${unit}${more},file=${file}`];
  const argv = [
    ...['-L', join(machine, 'usr/share/qemu'), '-L', join(machine, 'usr/share/seabios')],
    // Without cx16: QEMU 7.2 now and then spoils the flags after cmpxchg16b, and a kernel dies of it.
    ...['-machine', 'q35', '-cpu', 'qemu64,-cx16', '-m', '512', '-display', 'none', '-nodefaults', '-serial', `file:${serial}`],
    ...flash(0, join(machine, 'usr/share/OVMF/OVMF_CODE_4M.fd'), ',readonly=on'),
    ...flash(1, variables),
    ...disks.flatMap((disk, at) => ['-drive', `file=${disk},format=raw,if=none,id=disk${at}`, '-device', `virtio-blk-pci,drive=disk${at}`]),
  ];
  const emulator = execa(join(machine, 'usr/bin/qemu-system-x86_64'), argv, { env, reject: false, stdin: 'ignore' });
  try {
    for (let waitedMs = 0; waitedMs < timeMs; waitedMs += pollIntervalMs) {
      await setTimeout(pollIntervalMs);
      const found = enough(await readFile(serial, 'latin1').catch(() => ''));
      if (found === undefined) continue;
      await setTimeout(powerOffDelayMs);
      return found;
    }
    throw new Error(
      `the machine did not say what it should: ${await readFile(serial, 'latin1').catch(() => 'nothing on its serial port')}`,
    );
  } finally {
    emulator.kill('SIGKILL');
    await emulator;
  }
}
