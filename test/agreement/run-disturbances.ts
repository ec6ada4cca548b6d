/** The things that can go wrong in a run on any cluster, each at a moment that a seed chooses. */
import type { RandomStream } from '../../sim/runtime/random.ts';
import type { WorldEvent } from '../../sim/world/events.ts';
import { sendControlRequest } from '../../src/engine/requests/control-requests.ts';
import type { SimulatedProgram } from '../cli/simulated-program.ts';

interface RunDisturbance {
  /** These settings replace the owner's. */
  readonly settings?: Readonly<Record<string, unknown>>;
  arrange(program: SimulatedProgram, random: RandomStream): void;
}

type Moment = (event: WorldEvent) => boolean;

const beginsUpgrade: Moment = (event) => event.type === 'apt.started' && event.what === 'upgrade';

const moments: readonly Moment[] = [
  ({ type }) => type === 'ha.maintenance' || type === 'migration.started' || type === 'guest.stopped',
  ({ type }) => type === 'ha.move' || type === 'guest.stopped',
  beginsUpgrade,
  (event) => event.type === 'apt.ended' && event.what === 'upgrade',
  ({ type }) => type === 'node.up' || type === 'machine',
];

/** Acts once, up to ten seconds after one of the first three events of a kind. */
function actAtRandomMoment({ world }: SimulatedProgram, random: RandomStream, act: () => void): void {
  const matches = random.pick(moments);
  const delayMs = random.int(10_000);
  let remaining = 1 + random.int(3);
  world.log.listen(({ event }) => {
    if (matches(event) && --remaining === 0) world.timers.after(delayMs, act);
  });
}

function request(kind: 'pause' | 'stop'): RunDisturbance['arrange'] {
  return (program, random) => actAtRandomMoment(program, random, () => void sendControlRequest(program.disk.open(), kind));
}

function kill(program: SimulatedProgram): void {
  program.killedAtWrite = program.disk.writes + 1;
}

const disturbances = {
  none: { arrange: () => undefined },
  cancel: { arrange: request('stop') },
  pause: { arrange: request('pause') },
  kill: { arrange: (program, random) => actAtRandomMoment(program, random, () => kill(program)) },
  'kill and cancel': {
    arrange: (program, random) =>
      actAtRandomMoment(program, random, () => void sendControlRequest(program.disk.open(), 'stop').then(() => kill(program))),
  },
  'failing node upgrade': {
    arrange: ({ world }, random) => {
      const { apt } = random.pick(world.nodes);
      if (apt.upgradable.length > 0) apt.failing.add(random.pick(apt.upgradable).name);
    },
  },
  // A guest with a snapshot is rolled back.
  'failing guest upgrades': {
    arrange: ({ world }, random) => {
      for (const { apt } of world.allMachines.filter((machine) => !world.nodes.includes(machine)))
        if (apt.upgradable.length > 0 && random.chance(0.5)) apt.failing.add(random.pick(apt.upgradable).name);
    },
  },
  'refused migration': {
    arrange: ({ world }, random) => {
      for (const guest of world.guests.all) if (random.chance(0.3)) guest.refusal = 'the target refuses';
    },
  },
  // The run begins at 04:00, and expects a node's turn to take half an hour. After a slow boot, the window has no time for another.
  'closing window': {
    settings: { windows: ['daily 03:00-04:33'], time_zone: 'UTC' },
    arrange: ({ world }) => {
      for (const node of world.nodes) node.nextBoot = { afterMs: 15 * 60_000 };
    },
  },
} satisfies Readonly<Record<string, RunDisturbance>>;

export type RunDisturbanceName = keyof typeof disturbances;

export const runDisturbances: Readonly<Record<RunDisturbanceName, RunDisturbance>> = disturbances;
