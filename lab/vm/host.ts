/**
 * This file runs a host with a real kernel in QEMU, without KVM. The host has no network unless a proof adds a device, because its commands
 * travel over a serial port. QEMU exits when the host reboots, and is killed when the lab dies.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, readFile, rm, truncate, writeFile } from 'node:fs/promises';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { getStdoutOrThrow, run, type CommandOutcome } from '../command.ts';
import { pollUntil } from '../hosts/ssh.ts';
import { spawnWithHighPriority, stretchTimeoutMs } from '../machine-load.ts';
import { AgentConnection } from './agent.ts';
import { describeHungHost } from './diagnosis.ts';
import type { VmImage } from './image.ts';
import { buildQemuCommand, prepareEmulatorTools } from './tools.ts';

const commandTimeoutMs = 300_000;
const bootTimeoutMs = 600_000;

export interface VmHostOptions {
  readonly image: VmImage;
  /** The host keeps its files in a new subfolder of this one. */
  readonly folder: string;
  /** The sizes of blank disks, which the host sees as /dev/vdb, /dev/vdc and so on. */
  readonly blankDisksMib?: readonly number[];
  /** The default is 1024. */
  readonly memoryMib?: number;
  /** Additional options for QEMU. */
  readonly devices?: readonly string[];
  /** Whether QEMU gets CPU time in preference to other processes. proxroll's timeouts need that on a busy machine. */
  readonly hasHighPriority?: boolean;
}

export interface VmCommandOptions {
  readonly input?: string | Buffer;
  /** The default is five minutes. The timeout is stretched on a busy machine. */
  readonly timeoutMs?: number;
}

interface QemuProcess {
  readonly kill: () => void;
  readonly tellMonitor: (command: string) => void;
  /** Resolves with QEMU's error output when it has exited. */
  readonly exited: Promise<string>;
}

export class VmHost {
  #qemu: QemuProcess | undefined;
  #agent: AgentConnection | undefined;

  private constructor(
    private readonly options: VmHostOptions,
    private readonly folder: string,
    /** The files of the host's disks, starting with its copy of the image. */
    readonly disks: readonly [string, ...string[]],
  ) {}

  /** Boots a throwaway copy of the image, and resolves when the host runs commands. */
  static async start(options: VmHostOptions): Promise<VmHost> {
    const folder = await mkdtemp(join(options.folder, 'vm-'));
    const blankDisks = (options.blankDisksMib ?? []).map((mib, position) => ({ mib, path: join(folder, `blank-${position}`) }));
    const host = new VmHost(options, folder, [join(folder, 'disk'), ...blankDisks.map(({ path }) => path)]);
    try {
      await run(['cp', '--reflink=auto', options.image.disk, host.disks[0]]);
      for (const { mib, path } of blankDisks) {
        await writeFile(path, '');
        await truncate(path, mib * 1024 * 1024);
      }
      await host.boot();
    } catch (error) {
      await host.stop();
      throw error;
    }
    return host;
  }

  get isOn(): boolean {
    return this.#qemu !== undefined;
  }

  /**
   * Powers the host on, and resolves when it runs commands.
   *
   * @throws Error with the console's output if it does not boot.
   */
  async boot(): Promise<void> {
    if (this.isOn) throw new Error('the emulated host is already on');
    const { exited } = await this.#startQemu();
    try {
      await pollUntil('an answer from its agent', bootTimeoutMs, async () => {
        if (!this.isOn) throw new Error(`QEMU has exited. ${await exited}`);
        return this.#agent?.isReady === true ? true : undefined;
      });
    } catch (error) {
      throw new Error(`the emulated host did not boot: ${String(error)}\n${await this.describeHang()}`, { cause: error });
    }
  }

  /**
   * Runs a program as root, without a shell. The exit code is 255 if the host is or goes down.
   *
   * @throws Error with the host's processes, console and blocked tasks after the timeout.
   */
  async try(argv: readonly [string, ...string[]], options: VmCommandOptions = {}): Promise<CommandOutcome> {
    if (this.#agent === undefined) throw new Error('the emulated host is still booting');
    const timeoutMs = stretchTimeoutMs(options.timeoutMs ?? commandTimeoutMs);
    const outcome = await this.#agent.execute(argv, options.input ?? '', timeoutMs);
    if (outcome !== undefined) return outcome;
    throw new Error(`no result after ${Math.round(timeoutMs / 1_000)} s: ${argv.join(' ')}\n${await this.describeHang()}`);
  }

  /** Returns the host's processes, and its console with the stacks of the blocked tasks. */
  describeHang(): Promise<string> {
    const tellMonitor = (command: string): void => this.#qemu?.tellMonitor(command);
    return describeHungHost({ agent: this.#agent, tellMonitor, readConsole: () => this.readConsole() });
  }

  /**
   * Runs a program as root and returns its stdout.
   *
   * @throws Error with the last lines of output if the program fails.
   */
  async run(argv: readonly [string, ...string[]], options: VmCommandOptions = {}): Promise<string> {
    return getStdoutOrThrow(argv, await this.try(argv, options));
  }

  /** Creates a file and its folders in the host. Like any other write, it survives a power cut only after a sync. */
  async writeFile(path: string, contents: string | Buffer, mode = 0o644): Promise<void> {
    await this.run(['install', '-D', '-m', mode.toString(8), '/proc/self/fd/0', path], { input: contents });
  }

  /** Returns what the latest boot has printed on the serial console. */
  readConsole(): Promise<string> {
    return readFile(join(this.folder, 'console'), 'latin1');
  }

  /** Resolves when the host is off, which it also is after a reboot or a panic. */
  async waitUntilOff(): Promise<void> {
    await this.#qemu?.exited;
  }

  /** Kills QEMU. The disks keep what has reached them, and the host's page cache is lost. */
  async cutPower(): Promise<void> {
    this.#qemu?.kill();
    await this.waitUntilOff();
  }

  /** Cuts the power and deletes the disks. */
  async stop(): Promise<void> {
    await this.cutPower();
    await rm(this.folder, { recursive: true, force: true });
  }

  async #startQemu(): Promise<QemuProcess> {
    const { image, memoryMib = 1024, devices = [] } = this.options;
    const tools = await prepareEmulatorTools('trixie');
    const socketPath = join(this.folder, 'agent');
    await writeFile(join(this.folder, 'console'), '');
    const server = createServer((socket) => (this.#agent = new AgentConnection(socket))).listen(socketPath);
    await once(server, 'listening');
    const { linux } = image;
    const argv = [
      ...buildQemuCommand(tools, memoryMib, join(this.folder, 'console')),
      ...['-no-reboot', '-monitor', 'stdio'],
      ...(linux === undefined ? [] : ['-kernel', linux.kernel, '-initrd', linux.initrd, '-append', linux.commandLine]),
      // The machine's page cache outlives QEMU, so a power cut loses nothing more if flushes are ignored.
      ...this.disks.flatMap((disk) => ['-drive', `file=${disk},format=raw,if=virtio,cache=unsafe,discard=unmap`]),
      ...['-device', 'virtio-rng-pci', '-device', 'virtio-serial-pci,max_ports=2'],
      ...['-chardev', `socket,id=agent,path=${socketPath}`, '-device', 'virtserialport,chardev=agent,nr=1'],
      ...devices,
    ];
    const start = this.options.hasHighPriority === true ? spawnWithHighPriority : spawn;
    const child = start('/usr/bin/setpriv', ['--pdeathsig', 'KILL', ...argv], { env: tools.env, stdio: ['pipe', 'ignore', 'pipe'] });
    // A write fails only if QEMU has exited, which `exited` reports.
    child.stdin?.on('error', () => child.stdin?.destroy());
    let stderr = '';
    child.stderr?.on('data', (part: Buffer) => (stderr += part.toString()));
    const exited = once(child, 'close').then(async () => {
      await once(server.close(), 'close');
      this.#qemu = undefined;
      return stderr;
    });
    this.#qemu = { kill: () => child.kill('SIGKILL'), tellMonitor: (command) => child.stdin?.write(`${command}\n`), exited };
    return this.#qemu;
  }
}
