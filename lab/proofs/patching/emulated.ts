/**
 * This file runs a real VM: Debian with its own kernel and `qemu-guest-agent`, in QEMU without hardware acceleration. proxroll
 * runs its commands through that agent, including the upgrade that replaces the agent.
 */
import type { ChildProcess } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { cp, mkdir, open, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { connect, type Socket } from 'node:net';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout as delay } from 'node:timers/promises';
import { run } from '../../command.ts';
import { buildQemuCommand, prepareEmulatorTools, downloadSuitePackages } from '../../vm/tools.ts';
import { spawnWithHighPriority } from '../../machine-load.ts';
import { bootstrap } from '../../rootfs.ts';
import { pollUntil } from '../../hosts/ssh.ts';
import { cacheFolder, exists, hashOf, keep } from '../../tools.ts';
import type { GuestOperatingSystem } from './operating-system.ts';
import type { SimGuest } from '../../../sim/guests/guest.ts';
import type { CommandCaller } from '../../cluster/command-socket.ts';
import type { LabAptRepository } from '../../packages/repository.ts';
import type { Suite } from '../../suite.ts';
import type { LabTools } from '../../tools.ts';

const agent = 'qemu-guest-agent';
const included = ['linux-image-cloud-amd64', 'initramfs-tools', agent, 'systemd-sysv', 'udev', 'dbus', 'iproute2', 'procps', 'apt-utils'];
const diskBytes = 1536 * 1024 * 1024;

/** Emulation is slow, so the VM skips work that the proof does not need, and its systemd waits longer before it gives up on a unit. */
const kernelCommandLine = [
  'root=/dev/vda rw console=ttyS0 quiet mitigations=off',
  'systemd.mask=ldconfig.service systemd.mask=systemd-journal-catalog-update.service',
  'systemd.default_device_timeout_sec=900 systemd.default_timeout_start_sec=900',
].join(' ');

/** Returns a cached folder with the VM's disk, kernel and initrd, and the agent's .deb file. The first call needs network access. */
export async function prepareEmulatedVmDisk(suite: Suite, tools: LabTools): Promise<string> {
  await prepareEmulatorTools(suite);
  const folder = join(cacheFolder, `vm-${suite}-${hashOf([suite, ...included, `${diskBytes}`])}`);
  if (await exists(folder)) return folder;
  const fresh = `${folder}.${randomBytes(4).toString('hex')}`;
  const root = join(fresh, 'root');
  await mkdir(fresh, { recursive: true });
  await bootstrap(suite, root, included, tools);
  for (const [name, to] of [
    ['vmlinuz', 'kernel'],
    ['initrd', 'initrd'],
  ] as const) {
    const file = (await readdir(join(root, 'boot'))).find((entry) => entry.startsWith(name));
    if (file === undefined) throw new Error(`the VM of the lab has no ${name}`);
    await cp(join(root, 'boot', file), join(fresh, to));
  }
  await writeFile(join(root, 'etc/fstab'), '/dev/vda / ext4 defaults 0 1\n');
  await writeFile(join(root, 'etc/systemd/network/lab.network'), '[Match]\nName=e*\n[Network]\nDHCP=ipv4\n');
  await run(['systemctl', `--root=${root}`, 'enable', 'systemd-networkd.service']);
  await run(['systemctl', `--root=${root}`, 'mask', 'apt-daily.timer', 'apt-daily-upgrade.timer', 'getty.target']);
  const archives = join(fresh, 'archives');
  await mkdir(archives);
  await downloadSuitePackages(archives, suite, [agent]);
  // Unlike the lab's hosts, this VM has no ssh key and is reached only through its agent.
  await rm(join(root, 'etc/apt/sources.list'), { force: true });
  await run(['mke2fs', '-q', '-t', 'ext4', '-d', root, join(fresh, 'disk'), `${diskBytes / 1024}`]);
  await rm(root, { recursive: true });
  await keep(fresh, folder);
  return folder;
}

/** Repacks Debian's guest agent with a higher version, publishes it, and returns that version. */
export async function publishNewerGuestAgent(disk: string, folder: string, repository: LabAptRepository): Promise<string> {
  const archives = join(disk, 'archives');
  const archive = (await readdir(archives)).find((name) => name.startsWith(`${agent}_`));
  if (archive === undefined) throw new Error('the lab has no archive of the agent');
  const unpacked = join(folder, agent);
  await run(['dpkg-deb', '--raw-extract', join(archives, archive), unpacked]);
  const control = join(unpacked, 'DEBIAN/control');
  const text = await readFile(control, 'utf8');
  const version = `${/^Version: (\S+)$/m.exec(text)?.[1] ?? '0'}+lab1`;
  await writeFile(control, text.replace(/^Version: .*$/m, `Version: ${version}`));
  const later = join(folder, `${agent}_${version.replace(':', '%3a')}_amd64.deb`);
  await run(['dpkg-deb', '--root-owner-group', '-Zgzip', '--build', unpacked, later]);
  await repository.take(later);
  return version;
}

export class EmulatedVm implements GuestOperatingSystem {
  boots = 0;
  #machine: ChildProcess | undefined;
  #power: Promise<void> = Promise.resolve();

  /**
   * @param folder The folder for this VM's copy of the disk.
   * @param socket The path of the guest agent's socket.
   */
  constructor(
    readonly guest: SimGuest,
    private readonly folder: string,
    private readonly socket: string,
    private readonly disk: string,
    private readonly suite: Suite,
  ) {}

  async prepare({ path, text }: LabAptRepository['sources']): Promise<void> {
    await mkdir(this.folder, { recursive: true });
    await run(['cp', '--sparse=always', join(this.disk, 'disk'), join(this.folder, 'disk')]);
    const sources = join(this.folder, 'sources');
    await writeFile(sources, text);
    const script = join(this.folder, 'debugfs');
    await writeFile(script, `write ${sources} ${path}\n`);
    await run(['debugfs', '-w', '-f', script, join(this.folder, 'disk')]);
  }

  /** Starts the VM and resolves when its agent answers. */
  switchOn(): Promise<void> {
    return this.#next(async () => {
      this.boots++;
      const tools = await prepareEmulatorTools(this.suite);
      const [program, ...argv] = [
        ...buildQemuCommand(tools, 512, join(this.folder, 'serial')),
        ...['-kernel', join(this.disk, 'kernel'), '-initrd', join(this.disk, 'initrd'), '-append', kernelCommandLine],
        ...['-drive', `file=${join(this.folder, 'disk')},format=raw,if=virtio`],
        ...['-netdev', 'user,id=net', '-device', 'virtio-net-pci,netdev=net,romfile=', '-device', 'virtio-serial'],
        ...['-chardev', `socket,id=agent,path=${this.socket},server=on,wait=off`],
        ...['-device', 'virtserialport,chardev=agent,name=org.qemu.guest_agent.0'],
      ];
      const outputFile = await open(join(this.folder, 'screen'), 'a');
      // proxroll's timeouts for a guest agent assume a VM that runs at a normal speed, which a small share of a core cannot provide.
      this.#machine = spawnWithHighPriority(program, argv, {
        env: tools.env,
        stdio: ['ignore', outputFile.fd, outputFile.fd],
      });
      this.#machine.once('exit', () => void outputFile.close());
      await pollUntil(`an answer from the agent of ${this.guest.title}`, 300_000, async () =>
        (await this.#ask('guest-ping')) === undefined ? undefined : true,
      );
    });
  }

  /** Shuts the VM down and resolves when it is off. */
  switchOff(): Promise<void> {
    return this.#next(async () => {
      const machine = this.#machine;
      if (machine === undefined || machine.exitCode !== null) return;
      const ended = new Promise((resolve) => machine.once('exit', resolve));
      // The VM is killed if it does not shut down by itself.
      const killTimer = globalThis.setTimeout(() => machine.kill('SIGKILL'), 120_000);
      await this.#ask('guest-shutdown');
      await ended;
      clearTimeout(killTimer);
    });
  }

  async run([path = '', ...arg]: readonly string[], { stdin, print }: CommandCaller): Promise<number | undefined> {
    const input = Buffer.from(stdin).toString('base64');
    const begun = (await this.#ask('guest-exec', { path, arg, 'input-data': input, 'capture-output': true })) as
      | GuestExecStarted
      | undefined;
    if (begun === undefined) return undefined;
    for (;;) {
      const status = (await this.#ask('guest-exec-status', begun)) as GuestExecStatus | undefined;
      if (status === undefined) return undefined;
      if (status.exited) {
        await print('stdout', Buffer.from(status['out-data'] ?? '', 'base64'));
        await print('stderr', Buffer.from(status['err-data'] ?? '', 'base64'));
        return status.exitcode ?? 1;
      }
      await delay(50);
    }
  }

  /** Returns the agent's reply, or `undefined` if it does not answer within the time that Proxmox VE allows. */
  async #ask(execute: string, more?: Readonly<Record<string, unknown>>): Promise<unknown> {
    const socket = connect(this.socket);
    try {
      return await queryGuestAgent(socket, { execute, ...(more === undefined ? {} : { arguments: more }) });
    } catch {
      return undefined;
    } finally {
      socket.destroy();
    }
  }

  #next(work: () => Promise<void>): Promise<void> {
    this.#power = this.#power.then(work);
    return this.#power;
  }
}

interface GuestExecStarted extends Record<string, unknown> {
  readonly pid: number;
}

interface GuestExecStatus {
  readonly exited: boolean;
  readonly exitcode?: number;
  readonly 'out-data'?: string;
  readonly 'err-data'?: string;
}

/** Sends a request to the agent. Unread replies to earlier requests are skipped until `guest-sync` echoes this request's id. */
async function queryGuestAgent(socket: Socket, question: object): Promise<unknown> {
  const id = randomBytes(4).readUInt32BE() >>> 1;
  const timeout = destroySocketAfter(socket, 10_000);
  try {
    socket.write(`${JSON.stringify({ execute: 'guest-sync', arguments: { id } })}\n`);
    let synced = false;
    for await (const line of createInterface({ input: socket })) {
      const reply = JSON.parse(line.replace(/^[^{]*/, '')) as { readonly return?: unknown; readonly error?: unknown };
      if (synced) return reply.return;
      if (reply.return !== id) continue;
      synced = true;
      socket.write(`${JSON.stringify(question)}\n`);
    }
    throw new Error('the agent hung up');
  } finally {
    clearTimeout(timeout);
  }
}

function destroySocketAfter(socket: Socket, ms: number): NodeJS.Timeout {
  return globalThis.setTimeout(() => void socket.destroy(new Error('too late')), ms);
}
