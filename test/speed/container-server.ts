/** A server with many containers, configured as `proxroll setup` does it, for the tests and benchmarks of how long things take. */

import { GiB, MiB, type GuestSpec } from '../../sim/world/spec.ts';
import type { SimNode } from '../../sim/hosts/node.ts';
import { SimulatedProgram } from '../cli/simulated-program.ts';
import { getDayNumber, toInstantMs } from '../year/local-time.ts';
import { Repositories } from '../year/repositories.ts';
import { SimSystemd, type ProcessResult } from '../year/systemd.ts';

export interface ServerOptions {
  /** Further lines of the configuration. */
  readonly config?: string;
  readonly guestSettings?: string;
  readonly memoryBytes?: number;

  readonly progressDelayMs?: number;
}

export interface ContainerServer {
  readonly program: SimulatedProgram;
  readonly repositories: Repositories;
  readonly systems: readonly SimNode[];
  /** The first command of each round trip to a guest. */
  readonly entries: readonly string[];
  /** Types a command, and returns its result with the simulated time that it took. */
  type(line: string): Promise<ProcessResult & { readonly tookMs: number }>;
  /** Lets the timer start the next night's run, and returns when the service has ended. */
  liveNight(): Promise<ProcessResult & { readonly tookMs: number }>;
}

/** Each container runs an application of its own, and these further services. Names that differ only in digits would look related. */
export function buildContainer(index: number, services: readonly string[] = []): GuestSpec {
  const name = `${[...index.toString(26)].map((digit) => String.fromCodePoint(97 + Number.parseInt(digit, 26))).join('')}app`;
  const inside = { services: [`${name}.service`, ...services] };
  return { kind: 'lxc', name, on: 'pve1', storage: 'local-lvm', memoryBytes: 256 * MiB, diskBytes: 4 * GiB, inside };
}

export function buildContainers(count: number, services: readonly string[] = []): readonly GuestSpec[] {
  return Array.from({ length: count }, (_, index) => buildContainer(index, services));
}

const buildNightlyConfig = (guestSettings: string): string => `time_zone: Europe/Berlin
restart_for_fixes: all
keep_snapshot_days: 3
guests.patch: { type:ct: ${guestSettings}, type:vm: ${guestSettings} }
schedules: { nightly: { schedule: [daily 03:00], stages: [guests] } }
`;

/** The guests get the VMIDs from 100 upwards. */
export async function installServer(guests: readonly GuestSpec[], options: ServerOptions = {}): Promise<ContainerServer> {
  const { config = '', guestSettings = '{ snapshot: if-possible }', memoryBytes = 128 * GiB, ...others } = options;
  const program = await SimulatedProgram.make({
    world: {
      nodes: { pve1: { memoryBytes } },
      storages: {
        local: { type: 'dir', content: 'iso,vztmpl,backup', totalBytes: 2048 * GiB },
        'local-lvm': { type: 'lvmthin', content: 'images,rootdir', totalBytes: 4096 * GiB },
      },
      guests: Object.fromEntries(guests.map((guest, index) => [100 + index, guest])),
      latencies: { guestEntryMs: 100 },
    },
    ownNode: 'pve1',
    config: `${buildNightlyConfig(guestSettings)}${config}`,
    ...others,
  });
  process.env['TZ'] = 'Europe/Berlin';
  program.caller = 'root';
  const { clock, world } = program;
  await clock.pass(toInstantMs(4, '23:00') - clock.now());
  const entries: string[] = [];
  const systemd = new SimSystemd(program, undefined, [
    { before: ({ host, commands }) => void (host !== 'pve1' && entries.push(commands[0]?.argv.join(' ') ?? '')) },
    { before: ({ host, commands }) => void program.commands.push(...commands.map((command) => ({ host, command }))) },
  ]);
  let areTimersEnabled = false;
  return {
    program,
    entries,
    repositories: new Repositories(world),
    systems: guests.flatMap((_, index) => world.guest(100 + index).inside ?? []),
    type: async (line) => {
      const beganMs = clock.now();
      return { ...(await program.drive(systemd.run(line.split(' ')))), tookMs: clock.now() - beganMs };
    },
    liveNight: async () => {
      const startMs = toInstantMs(getDayNumber(clock.now()) + 1, '03:00');
      const ended = new Promise<ProcessResult>((resolve) => (systemd.onServiceEnd = resolve));
      if (!areTimersEnabled) systemd.enableTimers();
      areTimersEnabled = true;
      return { ...(await program.drive(ended)), tookMs: clock.now() - startMs };
    },
  };
}
