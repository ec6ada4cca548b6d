/** Adds a guest that its update breaks, with what makes its save hard: a volume without a backup, a shared one, or no backup storage. */
import { SeededRandom, type RandomStream } from '../../sim/runtime/random.ts';
import { GiB, type GuestSpec, type WorldSpec } from '../../sim/world/spec.ts';
import type { SeedWorld } from './world.ts';

type Action = Readonly<Record<string, unknown>>;

const [brokenVmid, neighbourVmid] = [770, 771];
const fix = { name: 'nginx', from: '1.26.3-3', to: '1.26.3-3+deb13u1', origin: 'Debian-Security:13/stable-security' };

export function addGuestToSave(drawn: SeedWorld, stream: RandomStream): SeedWorld {
  const { world, config } = drawn;
  const on = stream.pick(Object.keys(world.nodes));
  const type = stream.pick(['zfspool', 'zfspool', 'lvmthin']);
  const kind = stream.pick(['lxc', 'lxc', 'qemu'] as const);
  const volume = `${kind === 'lxc' && type === 'zfspool' ? 'subvol' : 'vm'}-${brokenVmid}-disk-1`;
  const line = `pool:${volume}${kind === 'lxc' ? ',mp=/data' : ''},backup=${stream.pick([0, 0, 1])},size=4G`;
  const common = { on, storage: 'pool', onBoot: true, memoryBytes: GiB / 2 };
  const guests: Record<number, GuestSpec> = {
    [brokenVmid]: {
      ...common,
      kind,
      name: 'shop',
      config: kind === 'lxc' ? { mp0: line } : { scsi1: line, agent: '1' },
      inside: { services: ['nginx.service'], pending: [fix], failing: ['nginx'] },
    },
  };
  if (kind === 'lxc' && stream.chance(0.35)) {
    const mp0 = type === 'zfspool' && stream.chance(0.5) ? `/pool/${volume}/srv,mp=/data` : `pool:${volume},mp=/data,size=4G`;
    guests[neighbourVmid] = {
      ...common,
      kind,
      name: 'sorter',
      status: stream.pick(['running', 'running', 'stopped'] as const),
      config: { mp0 },
    };
  }
  const written = config['guests'] as { readonly patch?: object; readonly policy?: object };
  const entry = { name: 'shop', snapshot: stream.pick([true, 'if-possible']), ...(stream.chance(0.6) ? { backup: 'vault' } : {}) };
  return {
    ...drawn,
    world: {
      ...world,
      storages: { ...world.storages, pool: { type, content: 'images,rootdir' }, vault: { type: 'nfs', content: 'backup' } },
      guests: { ...world.guests, ...guests },
    },
    config: {
      ...config,
      guests: {
        ...written,
        policy: { ...written.policy, ...Object.fromEntries(Object.keys(guests).map((vmid) => [vmid, 'shutdown'])) },
        patch: { ...written.patch, [brokenVmid]: entry },
      },
    },
  };
}

/** A save takes too little of a run for faults at random times to meet it often. */
export function drawSaveFaults(seed: number, { guests = {} }: WorldSpec): readonly Action[] {
  const guest = guests[brokenVmid];
  if (guest === undefined) return [];
  const stream = new SeededRandom(seed).stream('save faults');
  const { on: node, kind } = guest;
  const step = (name: string): string => `guests/${kind === 'lxc' ? 'ct' : 'vm'} ${brokenVmid} (shop)/${name}`;
  const when = stream.pick([step('shut-down done'), `+${1 + stream.int(5)}s after ${step('save-state started')}`, step('save-state done')]);
  return stream.pick<readonly Action[]>([
    [],
    [{ when: step('upgrade started'), node, 'loses-storage': 'vault' }],
    [{ when, node, 'loses-storage': 'vault' }],
    [{ when, node, does: 'power-cycles' }],
    [{ when, kill: 'agent', 'restart-after': stream.pick(['10s', '20m']) }],
    [{ when: '+1h after run finished', person: 'rolls-back', guest: brokenVmid }],
  ]);
}
