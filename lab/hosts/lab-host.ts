/**
 * This file runs one host in systemd-nspawn and boots it again whenever it reboots. It can also cut the host's power or link,
 * freeze it, and delay or prevent its return from a reboot.
 */
import { execFileSync, spawn } from 'node:child_process';
import { mkdir, open, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { setTimeout as delay } from 'node:timers/promises';
import { run } from '../command.ts';
import { connectHostToSwitch, setLinkState } from './network.ts';
import type { LabRun } from '../isolation/lab-run.ts';
import type { LabTools } from '../tools.ts';

export interface LabHostOptions {
  readonly name: string;
  /** The host's number, starting at 1. It determines the IP and MAC addresses. */
  readonly index: number;
  /** The lower overlay layers of the root file system, from top to bottom. */
  readonly layers: readonly string[];
  /** The folders to bind-mount into the host. A mount point must be listed before anything that is mounted inside it. */
  readonly binds: readonly (readonly [outside: string, onHost: string])[];
  readonly secondLink?: true;
  /** The size of the host's disk. By default the host shares the disk of the lab's machine. */
  readonly diskMiB?: number;
}

/** What happens after the host went down for a reboot. */
export type RebootBehavior = { readonly kind: 'after'; readonly ms: number } | { readonly kind: 'never' };

export type HostEvent =
  | { readonly type: 'powered-on'; readonly host: string }
  | { readonly type: 'went-down'; readonly host: string; readonly how: 'reboot' | 'power-off' | 'cut-short' };

export class LabHost {
  /** This is read at each reboot, so a proof can change it while the host is running. */
  returns: RebootBehavior;
  readonly root: string;
  /**
   * Each boot gets a new cgroup, because in a cgroup that was killed before, the kernel keeps killing the processes that
   * systemd starts.
   */
  #cgroup = '';
  #boots = 0;
  #kept = 0;
  #linkUp = true;
  #plugged = false;
  #loop: Promise<void> | undefined;
  #failure: Error | undefined;

  constructor(
    readonly plan: LabHostOptions,
    private readonly labRun: LabRun,
    private readonly tools: LabTools,
    private readonly onEvent: (event: HostEvent) => void,
    firmwareMs: number,
  ) {
    this.returns = { kind: 'after', ms: firmwareMs };
    this.root = join(this.#own, 'root');
  }

  get name(): string {
    return this.plan.name;
  }

  get isOn(): boolean {
    return this.#loop !== undefined;
  }

  /** Whether the host has power. This turns false as soon as the power is cut, before any of its processes have exited. */
  get isPlugged(): boolean {
    return this.#plugged;
  }

  /** Mounts the host's file systems. Files can be written below `root` before the host is powered on. */
  async prepare(): Promise<void> {
    const { diskMiB } = this.plan;
    if (diskMiB !== undefined) {
      await mkdir(this.#disk, { recursive: true });
      await run(['mount', '-t', 'tmpfs', '-o', `size=${diskMiB}M`, 'tmpfs', this.#disk]);
    }
    await this.#mount();
  }

  /** Copies the current contents of the disk, even while the host is running. Pass the returned path to `goBackTo`. */
  keepDisk(): string {
    const kept = join(this.#own, `kept-${++this.#kept}`);
    execFileSync('cp', ['-a', join(this.#disk, 'upper'), kept]);
    return kept;
  }

  /** Restores a copy made by `keepDisk`. The host must be off. */
  async goBackTo(kept: string): Promise<void> {
    await run(['umount', this.root]);
    for (const folder of ['upper', 'work']) await rm(join(this.#disk, folder), { recursive: true });
    await run(['cp', '-a', kept, join(this.#disk, 'upper')]);
    await this.#mount();
  }

  async #mount(): Promise<void> {
    const upper = join(this.#disk, 'upper');
    const work = join(this.#disk, 'work');
    for (const folder of [upper, work, this.root]) await mkdir(folder, { recursive: true });
    const layers = `lowerdir=${this.plan.layers.join(':')},upperdir=${upper},workdir=${work}`;
    await run(['mount', '-t', 'overlay', '-o', layers, 'overlay', this.root]);
  }

  /**
   * Powers the host on without waiting for it to boot.
   *
   * @throws Error if the host is already on.
   */
  powerOn(): void {
    if (this.#loop !== undefined) throw new Error(`${this.name} is on`);
    this.#plugged = true;
    this.#loop = this.#supervise()
      .catch((error: unknown) => {
        this.#failure = new Error(`${this.name} cannot be booted`, { cause: error });
        console.error('lab:', this.#failure);
      })
      .finally(() => {
        this.#loop = undefined;
      });
  }

  /**
   * Resolves when the host is off and will stay off.
   *
   * @throws The error that prevented the host from booting, if there was one.
   */
  async off(): Promise<void> {
    await this.#loop;
    if (this.#failure !== undefined) throw this.#failure;
  }

  /** Kills all of the host's processes at once, like a power cut. Sending SIGKILL only to nspawn would leave the host running. */
  async pullPlug(): Promise<void> {
    this.#plugged = false;
    await writeFile(join(this.#cgroup, 'cgroup.kill'), '1');
    await this.off();
  }

  /** Cuts the power for good, and frees the memory of a disk with a size of its own. */
  async discard(): Promise<void> {
    await this.pullPlug();
    await run(['umount', '--lazy', this.root]);
    await rm(join(this.#disk, 'upper'), { recursive: true });
  }

  /** Freezes or thaws all of the host's processes. A frozen host still answers ping and accepts TCP connections. */
  async freeze(frozen: boolean): Promise<void> {
    await writeFile(join(this.#cgroup, 'cgroup.freeze'), frozen ? '1' : '0');
  }

  /** The cgroup that the running host sees as its root. */
  get rootCgroup(): string {
    return join(this.#cgroup, 'payload');
  }

  /** Returns the ID of the host's init process outside the host, or `undefined` if systemd is not running. */
  async findInitPid(): Promise<string | undefined> {
    const readIfPresent = (path: string): Promise<string> => readFile(path, 'utf8').catch(() => '');
    for (const pid of (await readIfPresent(join(this.rootCgroup, 'init.scope/cgroup.procs'))).match(/\d+/g) ?? [])
      if (/^NSpid:.*\s1$/m.test(await readIfPresent(`/proc/${pid}/status`))) return pid;
    return undefined;
  }

  /** Cuts or restores the host's link at the switch. A cut link stays cut across reboots. */
  async link(up: boolean): Promise<void> {
    this.#linkUp = up;
    await setLinkState(this.name, up);
  }

  get #disk(): string {
    return join(this.#own, 'disk');
  }

  get #own(): string {
    return join(this.labRun.folder, 'hosts', this.plan.name);
  }

  async #supervise(): Promise<void> {
    for (;;) {
      await connectHostToSwitch(this.name, this.plan.index, this.#linkUp, this.plan.secondLink);
      this.#cgroup = join(this.labRun.cgroup, `${this.name}-${++this.#boots}`);
      await mkdir(this.#cgroup);
      this.onEvent({ type: 'powered-on', host: this.name });
      const how = await this.#boot();
      this.onEvent({ type: 'went-down', host: this.name, how });
      if (how !== 'reboot' || this.returns.kind === 'never') return;
      await delay(this.returns.ms);
      if (!this.#plugged) return;
    }
  }

  async #boot(): Promise<'reboot' | 'power-off' | 'cut-short'> {
    const nspawn = ['systemd-nspawn', '--boot', `--directory=${this.root}`, `--machine=${this.name}`, '--register=no', '--keep-unit'];
    const isolation = ['--resolv-conf=off', '--timezone=off', '--link-journal=no', '--console=pipe', '--quiet'];
    const capabilities = ['--capability=CAP_NET_ADMIN,CAP_IPC_LOCK,CAP_SYS_RESOURCE'];
    const binds = this.plan.binds.map(([outside, onHost]) => `--bind=${outside}:${onHost}`);
    const script = fileURLToPath(new URL('boot.sh', import.meta.url));
    const env = {
      PATH: this.tools.path,
      LD_LIBRARY_PATH: this.tools.nspawnLibraries,
      SYSTEMD_NSPAWN_UNIFIED_HIERARCHY: '1',
      SYSTEMD_NSPAWN_API_VFS_WRITABLE: 'network',
    };
    const argv = [script, this.name, this.#cgroup, ...nspawn, ...isolation, ...capabilities, ...binds];
    const outputFile = await open(join(this.#own, 'console.log'), 'a');
    return new Promise((resolve, reject) => {
      const child = spawn('sh', argv, { env, stdio: ['ignore', outputFile.fd, outputFile.fd] });
      child.once('error', reject);
      child.once('exit', (code) => {
        void outputFile.close();
        resolve(code === 133 ? 'reboot' : code === 0 ? 'power-off' : 'cut-short');
      });
    });
  }
}
