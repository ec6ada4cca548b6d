/** Turns guests of a random world into backup, storage and name servers. Any guest can be one: a VM or a container, with or without HA. */
import { getGuestIpAddress, listGuestAddresses } from '../../sim/guests/guest.ts';
import type { RandomStream } from '../../sim/runtime/random.ts';
import type { ClientWorkSpec, GuestSpec, OsSpec } from '../../sim/world/spec.ts';
import type { SeedWorld } from './world.ts';

type GuestEntry = readonly [vmid: string, guest: GuestSpec];
type Settings = Readonly<Record<string, unknown>>;

export function addBackupServer(drawn: SeedWorld, stream: RandomStream): SeedWorld {
  const [server] = pickServers(drawn, stream, 1);
  if (server === undefined) return drawn;
  const [vmid, guest] = server;
  const inside = drawBackupServer(stream, guest);
  const guests = getSection(drawn.config, 'guests');
  // A guest may be patched only once, so the backup server is removed from `guests.patch`.
  const { [vmid]: _patched, ...patch } = getSection(guests, 'patch');
  const { world, ...rest } = replaceGuests(drawn, [[vmid, { ...guest, config: { ...guest.config, agent: '1' }, inside }]]);
  return {
    ...rest,
    world: { ...world, storages: { ...world.storages, nightly: { type: 'pbs', server: getGuestIpAddress(Number(vmid)) } } },
    config: {
      ...drawn.config,
      guests: { ...guests, patch },
      machines: { ...getSection(drawn.config, 'machines'), backup: { kind: 'pbs', vmid: Number(vmid), name: guest.name ?? '' } },
    },
  };
}

/** The consumers are on any node. They may be shut down, because otherwise the run would just be refused. */
export function addStorageServer(drawn: SeedWorld, stream: RandomStream): SeedWorld {
  const [server] = pickServers(drawn, stream, 1);
  if (server === undefined) return drawn;
  const consumers = listRunningGuests(drawn).filter(([vmid]) => vmid !== server[0] && stream.chance(0.6));
  const stopped = [...(server[1].storage !== 'local' && stream.chance(0.4) ? [] : [server]), ...consumers];
  const guests = getSection(drawn.config, 'guests');
  const policies = { ...getSection(guests, 'policy'), ...Object.fromEntries(stopped.map(([vmid]) => [vmid, 'shutdown'])) };
  const { world } = replaceGuests(drawn, [server, ...consumers.map(([vmid, guest]): GuestEntry => [vmid, { ...guest, storage: 'nas' }])]);
  const type = stream.pick(['nfs', 'nfs', 'nvmeof', 'truenasplugin', 'custom']);
  const named = type === 'custom' ? { storage_servers: { nas: listGuestAddresses(Number(server[0]), server[1])[0] } } : {};
  return {
    ...drawn,
    world: { ...world, storages: { ...world.storages, nas: { type, shared: true, servedBy: Number(server[0]) } } },
    config: { ...drawn.config, ...named, guests: { ...guests, policy: policies } },
  };
}

/** Lists the guest that serves the storage `nas` under `machines`, so that its consumers are shut down while it is patched. */
export function patchStorageGuest(drawn: SeedWorld, stream: RandomStream, nas: OsSpec): SeedWorld {
  const vmid = drawn.world.storages?.['nas']?.servedBy;
  const guest = vmid === undefined ? undefined : drawn.world.guests?.[vmid];
  if (vmid === undefined || guest === undefined) return drawn;
  // A container has no kernel of its own.
  const pending = (nas.pending ?? []).filter(({ name }) => guest.kind !== 'lxc' || !name.startsWith('linux-image'));
  const inside = { ...guest.inside, ...nas, pending, services: [...(guest.inside?.services ?? []), ...(nas.services ?? [])] };
  // A consumer that HA manages keeps the server from being patched, so only a few stay under HA.
  const consumers = listRunningGuests(drawn)
    .filter(([, { storage }]) => storage === 'nas' && stream.chance(0.9))
    .map(([id, { ha: _ha, ...consumer }]): GuestEntry => [id, consumer]);
  const guests = getSection(drawn.config, 'guests');
  const { [vmid]: _patched, ...patch } = getSection(guests, 'patch');
  return {
    ...replaceGuests(drawn, [...consumers, [`${vmid}`, { ...guest, config: { ...guest.config, agent: '1' }, inside }]]),
    config: {
      ...drawn.config,
      guests: { ...guests, patch },
      machines: { ...getSection(drawn.config, 'machines'), files: { kind: 'omv', vmid, name: guest.name ?? '' } },
    },
  };
}

/** Moves the disks of some guests to the physical NAS at this address, and allows these guests to be shut down. */
export function addNasConsumers(drawn: SeedWorld, stream: RandomStream, address: string): SeedWorld {
  const consumers = listRunningGuests(drawn).filter(([, { ha, storage }]) => ha === undefined && storage !== 'nas' && stream.chance(0.6));
  const guests = getSection(drawn.config, 'guests');
  const policies = Object.fromEntries(consumers.map(([vmid]) => [vmid, 'shutdown']));
  const { world } = replaceGuests(
    drawn,
    consumers.map(([vmid, guest]): GuestEntry => [vmid, { ...guest, storage: 'filer' }]),
  );
  return {
    ...drawn,
    world: { ...world, storages: { ...world.storages, filer: { type: 'nfs', server: address } } },
    config: { ...drawn.config, guests: { ...guests, policy: { ...getSection(guests, 'policy'), ...policies } } },
  };
}

/** Gives each guest under `machines` a snapshot, and most of them an upgrade that has to be rolled back. */
export function breakServerUpgrades(drawn: SeedWorld, stream: RandomStream): SeedWorld {
  return Object.entries(getSection(drawn.config, 'machines') as Readonly<Record<string, { readonly vmid?: number }>>).reduce(
    (current, [name, entry]) => {
      const guest = entry.vmid === undefined ? undefined : current.world.guests?.[entry.vmid];
      if (guest?.inside === undefined) return current;
      const { pending = [], services = [] } = guest.inside;
      const damage = stream.pick<OsSpec>([
        { failing: pending.slice(0, 1).map((update) => update.name) },
        { losesServices: services.slice(-1) },
        { hangsOnceUpgraded: true },
        {},
      ]);
      const machines = { ...getSection(current.config, 'machines'), [name]: { ...entry, snapshot: stream.pick([true, true, 'keep']) } };
      return {
        ...replaceGuests(current, [[`${entry.vmid}`, { ...guest, inside: { ...guest.inside, ...damage } }]]),
        config: { ...current.config, machines },
      };
    },
    drawn,
  );
}

/** Two guests are the name servers of every node. They may share a node. */
export function addNameServers(drawn: SeedWorld, stream: RandomStream): SeedWorld {
  const servers = pickServers(drawn, stream, 2).map(([vmid, guest], index): GuestEntry => {
    const pending = stream.chance(0.7) ? [{ name: 'dbus', from: '1.16.2-1', to: '1.16.2-2' }] : [];
    const inside = { address: `10.97.0.${53 + index}`, pending, services: ['unbound.service'] };
    return [vmid, { ...guest, config: { ...guest.config, agent: '1' }, inside }];
  });
  if (servers.length < 2) return drawn;
  const resolvConf = servers.map(([, { inside }]) => `nameserver ${inside?.address ?? ''}\n`).join('');
  const { world } = replaceGuests(drawn, servers);
  const nodes = Object.entries(world.nodes).map(
    ([name, node]) => [name, { ...node, files: { ...node.files, '/etc/resolv.conf': resolvConf } }] as const,
  );
  const guests = getSection(drawn.config, 'guests');
  const patch = { ...getSection(guests, 'patch'), ...Object.fromEntries(servers.map(([vmid, { name = '' }]) => [vmid, { name }])) };
  return { ...drawn, world: { ...world, nodes: Object.fromEntries(nodes) }, config: { ...drawn.config, guests: { ...guests, patch } } };
}

export function drawClientWork(stream: RandomStream, what: Pick<ClientWorkSpec, 'task' | 'writer' | 'of'>): readonly ClientWorkSpec[] {
  // Half of the work begins within the first quarter of an hour, which is as long as a run without faults takes.
  return Array.from({ length: stream.int(4) }, () => ({
    ...what,
    afterMs: 60_000 * stream.int(stream.pick([15, 90])),
    forMs: 60_000 * (1 + stream.int(20)),
  }));
}

/** Servers are containers and HA guests more often than other guests, because those are restarted in more ways. */
function pickServers(drawn: SeedWorld, stream: RandomStream, count: number): readonly GuestEntry[] {
  const candidates = listRunningGuests(drawn).filter(
    ([, { inside, tags = [] }]) => inside?.product === undefined && tags.every((tag) => tag === 'odd'),
  );
  const mayUseHa = Object.keys(drawn.world.nodes).length > 2;
  return stream
    .shuffled(candidates)
    .slice(0, count)
    .map(([vmid, guest]) => {
      // Guests that HA manages support only some of the policies that tags select.
      const isHa = mayUseHa && guest.storage === undefined && guest.tags === undefined && stream.chance(0.5);
      return [vmid, { ...guest, kind: stream.pick(['qemu', 'lxc'] as const), ...(isHa ? { ha: {} } : {}) }];
    });
}

function listRunningGuests({ world }: SeedWorld): readonly GuestEntry[] {
  return Object.entries(world.guests ?? {}).filter(([, { status, storage }]) => status === 'running' && storage !== 'tank');
}

function drawBackupServer(stream: RandomStream, { kind }: GuestSpec): OsSpec {
  const all = [
    { name: 'proxmox-backup-server', from: '4.0.20-1', to: '4.1.0-1' },
    ...(kind === 'lxc' ? [] : [{ name: 'proxmox-kernel-6.17.4-1-pve-signed', to: '6.17.4-1' }]),
  ];
  return {
    product: 'pbs',
    pending: all.filter(() => stream.chance(0.7)),
    services: ['proxmox-backup.service', 'proxmox-backup-proxy.service'],
    stores: { tank: '', usb: stream.chance(0.3) ? 'type=read-only,message=disk is away' : '' },
    work: drawClientWork(stream, { task: 'backup', of: 'tank:vm/105' }),
  };
}

function replaceGuests(drawn: SeedWorld, guests: readonly GuestEntry[]): SeedWorld {
  return { ...drawn, world: { ...drawn.world, guests: { ...drawn.world.guests, ...Object.fromEntries(guests) } } };
}

function getSection(settings: Settings, key: string): Settings {
  return (settings[key] ?? {}) as Settings;
}
