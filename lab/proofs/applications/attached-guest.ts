/** A container that is entered through its namespaces, as `lxc-attach` does. A login over ssh would start units of its own in it. */
import { randomBytes } from 'node:crypto';
import { symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { SimGuest } from '../../../sim/guests/guest.ts';
import type { CommandCaller } from '../../cluster/command-socket.ts';
import { tryCommand, type CommandOutcome } from '../../command.ts';
import { configureDockerEngine } from '../compose/docker-guest.ts';
import { LabHost } from '../../hosts/lab-host.ts';
import { maskedUnits } from '../../hosts/overlay-layer.ts';
import { pollUntil } from '../../hosts/ssh.ts';
import type { LabRun } from '../../isolation/lab-run.ts';
import { stretchTimeoutMs } from '../../machine-load.ts';
import type { GuestOperatingSystem } from '../patching/operating-system.ts';
import { exists, prepareTools } from '../../tools.ts';

const environment = ['PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin', 'HOME=/root'];

/** LXC puts an attached process into this cgroup. logind refuses a caller whose cgroup is outside the container. */
const joinCgroupScript = '[ -d "$0/.lxc" ] || mkdir -p "$0/.lxc"; echo $$ >"$0/.lxc/cgroup.procs"; exec "$@"';

/** A command of proxroll, with the guest's answer. */
export interface Exchange extends CommandOutcome {
  readonly argv: readonly string[];
  readonly atMs: number;
}

export class AttachedGuest implements GuestOperatingSystem {
  boots = 0;
  isRolledBack = false;
  readonly exchanges: Exchange[] = [];
  /** Resolves when the last power operation has ended. */
  power: Promise<void> = Promise.resolve();
  #initPid: string | undefined;
  #diskToRestore: string | undefined;

  private constructor(
    readonly guest: SimGuest,
    readonly host: LabHost,
  ) {
    guest.keepSystem = () => {
      const kept = host.keepDisk();
      return () => void (this.#diskToRestore = kept);
    };
  }

  /** Creates a powered-off guest whose only apt source is this flat repository. */
  static async create(guest: SimGuest, layers: readonly string[], repositoryUrl: string, labRun: LabRun): Promise<AttachedGuest> {
    const plan = { name: `ct${guest.vmid}`, index: guest.vmid, layers, binds: [], diskMiB: 4096 };
    const host = new LabHost(plan, labRun, await prepareTools(), () => undefined, 1_000);
    await host.prepare();
    const etc = join(host.root, 'etc');
    await writeFile(join(etc, 'machine-id'), `${randomBytes(16).toString('hex')}\n`);
    await writeFile(join(etc, 'apt/sources.list'), `deb [trusted=yes] ${repositoryUrl} ./\n`);
    for (const unit of [...maskedUnits, 'corosync.service']) await symlink('/dev/null', join(etc, 'systemd/system', unit));
    if (await exists(join(etc, 'docker'))) await configureDockerEngine(host.root);
    return new AttachedGuest(guest, host);
  }

  /** Like `pct start`, this does not wait for the boot. */
  switchOn(): Promise<void> {
    return (this.power = this.power.then(async () => {
      this.boots++;
      if (this.#diskToRestore !== undefined) {
        await this.host.goBackTo(this.#diskToRestore);
        this.isRolledBack = true;
      }
      this.#diskToRestore = undefined;
      this.host.powerOn();
      this.#initPid = await pollUntil(`systemd in ${this.guest.title}`, 60_000, () => this.host.findInitPid());
    }));
  }

  switchOff(): Promise<void> {
    return (this.power = this.power.then(async () => {
      await this.tryScript('systemctl poweroff');
      this.#initPid = undefined;
      await this.host.off();
    }));
  }

  async run(argv: readonly string[], caller: CommandCaller): Promise<number> {
    await this.power;
    // proxroll tests with this before each command. Answering it here saves half of the processes.
    if (argv.join(' ') === '/bin/sh -c :' && this.#initPid !== undefined) return 0;
    const outcome = await this.#attach(argv, caller.stdin);
    this.exchanges.push({ ...outcome, argv, atMs: Date.now() });
    for (const stream of ['stdout', 'stderr'] as const) await caller.print(stream, Buffer.from(outcome[stream]));
    return outcome.exitCode;
  }

  tryScript(script: string): Promise<CommandOutcome> {
    return this.#attach(['sh', '-e', '-c', script], '');
  }

  /** @throws Error with the script's output if it fails. */
  async runScript(script: string): Promise<string> {
    const { exitCode, stdout, stderr } = await this.tryScript(script);
    if (exitCode !== 0) throw new Error(`in ${this.guest.title}: ${script}\nexit code ${exitCode}\n${stdout}${stderr}`);
    return stdout;
  }

  async #attach(argv: readonly string[], input: string): Promise<CommandOutcome> {
    if (this.#initPid === undefined) return { exitCode: 255, stdout: '', stderr: 'the container is not running\n' };
    const timeoutMs = stretchTimeoutMs(300_000);
    const enter = ['nsenter', `--target=${this.#initPid}`, '--all', 'env', '-i', ...environment];
    return tryCommand(['sh', '-c', joinCgroupScript, this.host.rootCgroup, ...enter, ...argv], { input, timeoutMs });
  }
}
