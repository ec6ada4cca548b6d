/** This file starts a machine in QEMU, reads its serial port, and then cuts its power. */
import { readFile, rm } from 'node:fs/promises';
import { setTimeout } from 'node:timers/promises';
import { join } from 'node:path';
import { execa } from 'execa';
import { stretchTimeoutMs } from '../../machine-load.ts';
import { buildQemuCommand, type EmulatorTools } from '../../vm/tools.ts';

const bootTimeoutMs = 120_000;
const pollIntervalMs = 200;
/** GRUB writes to the disk before it boots anything. This delay gives a loader that writes later a chance to do so. */
const powerOffDelayMs = 1500;

interface BootMessage {
  readonly said: string;
  readonly complaint?: string;
}

/**
 * Starts the machine, waits until it prints `LAB: …`, and cuts its power.
 *
 * @param folder The folder for the serial port's log file.
 * @returns The message, and the first error that the machine printed.
 * @throws Error if the machine prints no such message.
 */
export async function powerCycleEmulator(folder: string, disk: string, variables: string, tools: EmulatorTools): Promise<BootMessage> {
  return runEmulatorUntil(folder, [disk], variables, tools, bootTimeoutMs, parseBootMessage);
}

/** Returns `undefined` until the whole `LAB: …` line is there, because the serial port delivers it character by character. */
export function parseBootMessage(text: string): BootMessage | undefined {
  const [, output] = /^(?:.*[^"])?LAB: ([^\r\n\x1b"]+)[\r\n\x1b"]/m.exec(text.replace(/echo LAB: .*/g, '')) ?? [];
  if (output === undefined) return undefined;
  const [, complaint] = /error: ([^\r\n\x1b]+)/.exec(text) ?? [];
  return { said: output.trim(), ...(complaint === undefined ? {} : { complaint }) };
}

/**
 * Starts the machine and cuts its power as soon as `readResult` returns a value.
 *
 * @param disks The disk images. The machine boots from the first.
 * @param readResult Receives all serial output so far, and returns `undefined` to keep waiting.
 * @throws Error if the timeout expires.
 */
export async function runEmulatorUntil<T>(
  folder: string,
  disks: readonly string[],
  variables: string,
  tools: EmulatorTools,
  timeMs: number,
  readResult: (text: string) => T | undefined,
): Promise<T> {
  const serial = join(folder, 'serial.txt');
  await rm(serial, { force: true });
  const flash = (unit: number, file: string, more = '') => ['-drive', `if=pflash,format=raw,unit=${unit}${more},file=${file}`];
  const [program, ...argv] = [
    ...buildQemuCommand(tools, 512, serial),
    ...flash(0, join(tools.machine, 'usr/share/OVMF/OVMF_CODE_4M.fd'), ',readonly=on'),
    ...flash(1, variables),
    ...disks.flatMap((disk, position) => [
      '-drive',
      `file=${disk},format=raw,if=none,id=disk${position}`,
      '-device',
      `virtio-blk-pci,drive=disk${position}`,
    ]),
  ];
  const emulator = execa(program, argv, { env: tools.env, reject: false, stdin: 'ignore' });
  try {
    for (let waitedMs = 0; waitedMs < stretchTimeoutMs(timeMs); waitedMs += pollIntervalMs) {
      await setTimeout(pollIntervalMs);
      const found = readResult(await readFile(serial, 'latin1').catch(() => ''));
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
