/**
 * Puts a real pool under a simulated server. The storage commands of proxroll, of Proxmox VE and of the operator run in the emulated
 * host, and so do the writes of upgrades. The simulator only follows what has happened there. Simulated time stands still meanwhile.
 */
import { listGuestVolumes } from '../../../sim/cluster/pools.ts';
import { simulatedPrograms } from '../../../sim/commands/index.ts';
import { simulatedZfsSaveScripts } from '../../../sim/commands/storage/zfs-save.ts';
import { SimProcess, type SimProgram } from '../../../sim/hosts/process.ts';
import { VirtualClock } from '../../../sim/runtime/virtual-clock.ts';
import type { World } from '../../../sim/world/world.ts';
import type { Argv } from '../../../src/ports/shell.ts';
import type { CommandOutcome } from '../../command.ts';
import { chunkBytes, type RealPool } from './real-pool.ts';
import { poolName } from './setup.ts';

const programsByType = { lvmthin: ['lvs', 'lvmconfig', 'lvcreate', 'lvremove'], zfspool: ['zfs', 'zpool'] } as const;
const changePattern = /^(lvcreate|lvremove|zfs (snapshot|destroy|release|rollback)) /;

export class AttachedPool {
  /** The volumes whose writes have failed, or have taken the pool's last block. */
  readonly failedWrites = new Set<string>();
  /** The changes that only the real storage has accepted. */
  readonly disagreements: string[] = [];
  /** A guest that is not patched, and writes a little after each write of an upgrade. */
  bystander: string | undefined;
  /** Surrounds each command that runs in the emulated host. */
  intercept: (argv: Argv, run: () => Promise<CommandOutcome>) => Promise<CommandOutcome> = (_argv, run) => run();
  readonly clock: VirtualClock;
  readonly #replaced = new Map<string, SimProgram | undefined>();
  /** A run may poll for half an hour of simulated time, and the real pool's answers last until it is changed. */
  readonly #answers = new Map<string, CommandOutcome>();
  #queue: Promise<unknown> = Promise.resolve();

  /** @param writesUpgrades - False if the volumes have a file system, which raw writes would destroy. */
  constructor(
    readonly world: World,
    readonly real: RealPool,
    writesUpgrades = true,
  ) {
    if (!(world.timers instanceof VirtualClock)) throw new Error('a real pool needs a world with a virtual clock');
    this.clock = world.timers;
    for (const name of programsByType[real.setup.type]) {
      const simulated = simulatedPrograms[name];
      this.#replaced.set(name, simulated);
      Object.assign(simulatedPrograms, { [name]: (process: SimProcess) => this.#enqueue(() => this.#run(process, simulated)) });
    }
    const shell = simulatedPrograms['sh'];
    this.#replaced.set('sh', shell);
    Object.assign(simulatedPrograms, {
      sh: (process: SimProcess) => {
        const simulated = simulatedZfsSaveScripts.get(process.argv[2] ?? '');
        return simulated === undefined ? shell?.(process) : this.#runScript(process, simulated);
      },
    });
    if (!writesUpgrades) return;
    for (const { volume } of world.guests.all.flatMap((guest) => listGuestVolumes(world, guest))) {
      const write = volume.write.bind(volume);
      volume.write = (bytes, replaces) => {
        write(bytes, replaces);
        if (bytes > 0) void this.#enqueue(() => this.#write(volume.name, bytes, replaces));
      };
    }
  }

  detach(): void {
    Object.assign(simulatedPrograms, Object.fromEntries(this.#replaced));
  }

  /** Lets somebody else change the real pool. */
  disturb(change: (pool: RealPool) => Promise<unknown>): Promise<void> {
    return this.#enqueue(async () => {
      await change(this.real);
      await this.#followUsage();
      this.world.storages.getPool(poolName, this.world.node('pve1')).disturbedAtMs = this.clock.now();
    });
  }

  #enqueue<T>(work: () => Promise<T>): Promise<T> {
    const result = this.#queue.then(work);
    this.#queue = result;
    this.clock.holdFor(result);
    return result;
  }

  async #run(process: SimProcess, simulated: SimProgram | undefined): Promise<number> {
    const { argv, node } = process;
    const command = argv.join(' ');
    const exitCode = await this.#forward(process);
    if (!changePattern.test(command)) return exitCode;
    if (exitCode === 0 && (await simulated?.(new SimProcess(this.world, node, argv, ''))) !== 0) this.disagreements.push(command);
    await this.#followUsage();
    return exitCode;
  }

  /** The simulated script takes time, so it cannot follow while the real one keeps the clock still. */
  async #runScript(process: SimProcess, simulated: SimProgram): Promise<number> {
    const exitCode = await this.#enqueue(() => this.#forward(process));
    if (exitCode === 0 && (await simulated(process)) !== 0) this.disagreements.push(process.argv.slice(3).join(' '));
    await this.#enqueue(() => this.#followUsage());
    return exitCode;
  }

  async #forward(process: SimProcess): Promise<number> {
    const { argv } = process;
    const command = argv.join(' ');
    const answer = this.#answers.get(command) ?? (await this.intercept(argv, () => this.real.host.try(argv, { timeoutMs: 120_000 })));
    this.#answers.set(command, answer);
    process.write(answer.stdout);
    process.err(...answer.stderr.split('\n').slice(0, -1));
    return answer.exitCode;
  }

  async #write(volume: string, bytes: number, isUpgrade: boolean): Promise<void> {
    if (!(await this.real.append(volume, bytes, isUpgrade))) this.failedWrites.add(volume);
    if (this.bystander !== undefined && !(await this.real.append(this.bystander, chunkBytes))) this.failedWrites.add(this.bystander);
    if ((await this.#followUsage()) === 0) this.failedWrites.add(volume);
  }

  /** Must follow every change. Resolves to the free bytes. */
  async #followUsage(): Promise<number> {
    this.#answers.clear();
    const { storages } = this.world;
    const node = this.world.node('pve1');
    const { totalBytes, usedBytes } = await this.real.readUsage();
    const freeBytes = totalBytes - usedBytes;
    // The simulator remembers what did not fit, so it may take several steps to free that.
    while (storages.getFreeBytes(poolName, node) !== freeBytes)
      storages.write(poolName, node, storages.getFreeBytes(poolName, node) - freeBytes, 'volume');
    return freeBytes;
  }
}
