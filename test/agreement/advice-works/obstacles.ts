/** Adds everyday obstacles to a cluster, several at a time, because advice tends to go wrong where they combine. */
import type { RandomStream } from '../../../sim/runtime/random.ts';
import { GiB, type GuestSpec, type MachineSpec, type NodeSpec, type StorageSpec } from '../../../sim/world/spec.ts';
import { parseConfigText } from '../../../src/config/load.ts';
import type { TestCluster } from '../clusters.ts';
import { addBridge, addFile, appendConfig, editGuests, editNodes, editWorld, listGuests, listNodeNames } from './site.ts';

interface Victim {
  readonly vmid: number;
  readonly guest: GuestSpec;
}

type GuestObstacle = (site: TestCluster, victim: Victim, random: RandomStream) => TestCluster;
type ClusterObstacle = (site: TestCluster, random: RandomStream) => TestCluster;

const withSpec =
  (changes: Partial<GuestSpec>): GuestObstacle =>
  (site, { vmid }) =>
    editGuests(site, [vmid], () => changes);

const withLines =
  (lines: Readonly<Record<string, string>>): GuestObstacle =>
  (site, { vmid }) =>
    editGuests(site, [vmid], ({ config }) => ({
      config: { ...config, ...Object.fromEntries(Object.entries(lines).map(([key, value]) => [key, value.replaceAll('VMID', `${vmid}`)])) },
    }));

const all =
  (...obstacles: readonly GuestObstacle[]): GuestObstacle =>
  (site, victim, random) =>
    obstacles.reduce((before, add) => add(before, victim, random), site);

const withOwnFile =
  (path: string, text?: string): GuestObstacle =>
  (site, { guest }) =>
    addFile(site, [guest.on], path, text);

const withOwnBridge: GuestObstacle = (site, { guest }) => addBridge(site, [guest.on], 'vmbr7');

const localDisk = withSpec({ storage: 'local' });
const detachedDisk = withLines({ unused0: 'local:VMID/vm-VMID-disk-7.raw' });
const localImage = withLines({ ide2: 'local:iso/installer.iso,media=cdrom,size=600M' });

const obstaclesOfAnyGuest: readonly GuestObstacle[] = [
  localDisk,
  localDisk,
  localDisk,
  detachedDisk,
  detachedDisk,
  withSpec({ storage: 'local', diskBytes: 200 * GiB }),
  withSpec({ snapshots: ['before-upgrade'] }),
  withSpec({ lock: 'backup' }),
  withSpec({ backup: 'none' }),
  all(withLines({ hookscript: 'local:snippets/mounts.sh' }), withOwnFile('/var/lib/vz/snippets/mounts.sh', '#!/bin/sh\n')),
  (site, { vmid }, random) => {
    const policy = random.pick(['migrate-with-disks', 'migrate-with-disks', 'restart', 'block']);
    // The advice for `block` is to stop the guest. No node can see that a guest behind a physical router carries the cluster's traffic.
    const isHiddenRouter = site.world.routes?.some(({ through, hidden }) => through === vmid && hidden === true) === true;
    const loaded = parseConfigText(site.config, 'config.yaml');
    const hasPolicy = 'config' in loaded && vmid in loaded.config.guests.policy;
    return hasPolicy || (policy === 'block' && isHiddenRouter) ? site : addSettings(site, `guests.policy.${vmid}: ${policy}`);
  },
  (site, { vmid, guest }) => {
    const storages = { ...site.world.storages, [`only-${guest.on}`]: { type: 'nfs', content: 'images,rootdir', nodes: [guest.on] } };
    return editGuests(editWorld(site, { storages }), [vmid], () => ({ storage: `only-${guest.on}` }));
  },
  (site, { vmid, guest }) => {
    const rule = { services: [`${guest.kind === 'lxc' ? 'ct' : 'vm'}:${vmid}`], nodes: [guest.on], strict: true };
    const others = (site.world.ha?.rules ?? []).filter(({ services }) => !services.includes(rule.services[0] ?? ''));
    return guest.ha === undefined ? site : editWorld(site, { ha: { ...site.world.ha, rules: [...others, rule] } });
  },
];

const obstaclesOfVms: readonly GuestObstacle[] = [
  localImage,
  localImage,
  withLines({ ide0: 'shared:iso/drivers.iso,media=cdrom,size=700M' }),
  withLines({ sata0: 'cdrom,media=cdrom' }),
  withLines({ hostpci0: '0000:01:00.0' }),
  withLines({ usb0: 'host=1a86:7523' }),
  all(withLines({ net1: 'virtio=BC:24:11:77:00:01,bridge=vmbr7' }), withOwnBridge),
  all(withLines({ cpu: 'host' }), (site, { guest }) => editNodes(site, [guest.on], () => ({ cpuModel: 'Intel(R) Core(TM) i5-12500' }))),
  all(withLines({ hostpci1: 'mapping=gpu' }), (site, { guest }) =>
    editWorld(site, { mappings: { ...site.world.mappings, gpu: { kind: 'pci', nodes: [guest.on] } } }),
  ),
  all(withSpec({ cores: 64 }), (site, { guest }) => editNodes(site, [guest.on], () => ({ cpus: 64 }))),
  withSpec({ status: 'paused' }),
];

const bindMount = all(withLines({ mp3: '/srv/photos,mp=/photos' }), withOwnFile('/srv/photos/index'));

const obstaclesOfContainers: readonly GuestObstacle[] = [
  bindMount,
  all(bindMount, withLines({ mp4: '/srv/music,mp=/music' }), withOwnFile('/srv/music/index')),
  all(withLines({ dev1: '/dev/ttyACM0' }), withOwnFile('/dev/ttyACM0')),
  all(withLines({ 'lxc.mount.entry': '/srv/films films none bind,create=dir' }), withOwnFile('/srv/films/index')),
  all(withLines({ net1: 'name=eth1,bridge=vmbr7,hwaddr=BC:24:11:77:00:02,type=veth' }), withOwnBridge),
];

/** Picks a node other than the one that runs proxroll, if there is one. */
function pickPeer(site: TestCluster, random: RandomStream): readonly string[] {
  return random.shuffled(listNodeNames(site).filter((name) => name !== site.ownNode)).slice(0, 1);
}

const unequalVotes: ClusterObstacle = (site, random) => {
  const names = listNodeNames(site);
  // Corosync refuses `two_node` with unequal votes.
  if (names.length < 2 || site.world.quorum?.twoNode === true) return site;
  return editNodes(site, [random.pick(names)], () => ({ votes: random.pick([2, names.length]) }));
};

const noQuorumDevice: ClusterObstacle = (site) =>
  editWorld(site, { quorum: {}, routes: (site.world.routes ?? []).filter(({ to }) => to !== 'qdevice') });

const clusterObstacles: readonly ClusterObstacle[] = [
  unequalVotes,
  noQuorumDevice,
  (site, random) => unequalVotes(noQuorumDevice(site, random), random),
  (site) => {
    const { qdevice } = site.world.quorum ?? {};
    return qdevice === undefined ? site : editWorld(site, { quorum: { qdevice: { ...qdevice, connected: false } } });
  },
  (site, random) => editNodes(site, pickPeer(site, random), () => ({ off: true })),
  (site, random) => editNodes(site, pickPeer(site, random), () => ({ hold: 'waiting for a new disk' })),
  (site, random) => editNodes(site, [random.pick(listNodeNames(site))], () => ({ missingStorages: ['shared'] })),
  (site, random) => editNodes(site, [random.pick(listNodeNames(site))], () => ({ held: [random.pick(['pve-manager', 'libc6'])] })),
  (site, random) => pickPeer(site, random).reduce((before, node) => addSettings(before, `nodes.${node}.receive_guests: false`), site),
  (site) => addSettings(site, 'backups.newest: 2d'),
  (site) => addSettings(site, 'backups.newest: 4h'),
  // Each node has little more memory than its own guests need.
  (site, random) =>
    listNodeNames(site).reduce((before, name) => {
      const usedBytes = listGuests(site).reduce((sum, [, { on, memoryBytes = 2 * GiB }]) => sum + (on === name ? memoryBytes : 0), 0);
      return editNodes(before, [name], () => ({ memoryBytes: Math.ceil((usedBytes * (1.2 + random.next() / 2)) / GiB + 4) * GiB }));
    }, site),
];

const pending = [{ name: 'tzdata', from: '2026a-0+deb13u1', to: '2026b-0+deb13u1' }];

/** These keep a guest from being patched. Each is added to a new container that the configuration names. */
const obstaclesOfPatching: readonly GuestObstacle[] = [
  withSpec({ status: 'stopped' }),
  all(withSpec({ backup: 'none' }), (site) => addSettings(site, 'backups.newest: 2d')),
  all(withSpec({ backup: { deleted: true } }), (site) => addSettings(site, 'backups.newest: 2d')),
  withSpec({ name: 'renamed' }),
  bindMount,
  withSpec({ inside: { pending, files: { '/etc/proxroll/hold': 'year-end closing' } } }),
  withSpec({ inside: { pending, product: 'pbs' } }),
  withSpec({ inside: { pending, files: { '/usr/bin/pmgconfig': '' } } }),
];

const otherMachines: readonly MachineSpec[] = [
  { pending, files: { '/usr/bin/pveversion': '' } },
  { pending, files: { '/usr/bin/pmgconfig': '' } },
  { pending, product: 'omv' },
  { pending, off: true },
];

/** A setting that the owner's configuration contradicts is left out. */
function addSettings(site: TestCluster, ...lines: readonly string[]): TestCluster {
  const changed = appendConfig(site, lines);
  return 'config' in parseConfigText(changed.config, 'config.yaml') ? changed : site;
}

function addSome(site: TestCluster, victim: Victim, obstacles: readonly GuestObstacle[], most: number, random: RandomStream): TestCluster {
  return all(...random.shuffled(obstacles).slice(0, 1 + random.int(most)))(site, victim, random);
}

/** Adds a container whose backup storage is full, offline, unsuitable or unknown. */
function addGuestWithUnusableBackupStorage(site: TestCluster, random: RandomStream): TestCluster {
  const vault = { type: 'nfs', content: 'backup' };
  const withVault = (spec: StorageSpec) => editWorld(site, { storages: { ...site.world.storages, vault: { ...vault, ...spec } } });
  const isOffline = ({ missingStorages = [] }: NodeSpec) => ({ missingStorages: [...missingStorages, 'vault'] });
  const changed = random.pick([
    withVault({ totalBytes: 100 * GiB, usedBytes: 100 * GiB }),
    editNodes(withVault({}), [site.ownNode], isOffline),
    withVault({ content: 'iso' }),
    site,
  ]);
  const guest: GuestSpec = { kind: 'lxc', name: 'photos', on: site.ownNode, memoryBytes: GiB / 4, inside: { pending } };
  return editWorld(addSettings(changed, 'guests.patch.872: { name: photos, snapshot: false, backup: vault }'), {
    guests: { ...site.world.guests, 872: guest },
  });
}

export function addObstacles(start: TestCluster, random: RandomStream): TestCluster {
  let site = start;
  const running = listGuests(site).filter(([, { status = 'running', template }]) => status === 'running' && template !== true);
  for (const [vmid, guest] of random.shuffled(running).slice(0, 1 + random.int(4))) {
    const obstacles = [...obstaclesOfAnyGuest, ...(guest.kind === 'lxc' ? obstaclesOfContainers : obstaclesOfVms)];
    site = addSome(site, { vmid, guest }, obstacles, 3, random);
  }
  if (random.chance(0.6)) {
    const guest: GuestSpec = { kind: 'lxc', name: 'notes', on: site.ownNode, memoryBytes: GiB / 4, inside: { pending } };
    site = editWorld(addSettings(site, 'guests.patch.870: { name: notes, snapshot: true }'), {
      guests: { ...site.world.guests, 870: guest },
    });
    site = addSome(site, { vmid: 870, guest }, obstaclesOfPatching, 2, random);
  }
  if (random.chance(0.4)) {
    const machines = { ...site.world.machines, '192.0.2.87': { name: 'annex', ...random.pick(otherMachines) } };
    site = editWorld(addSettings(site, 'machines.annex: { kind: linux, host: 192.0.2.87 }'), { machines });
  }
  for (const add of random.shuffled(clusterObstacles).slice(0, random.int(3))) site = add(site, random);
  if (random.chance(0.3)) site = addGuestWithOwnUpdates(site, random);
  return random.chance(0.3) ? addGuestWithUnusableBackupStorage(site, random) : site;
}

/** Adds a guest that only an `update` command can update, and whose entry lacks a setting for that. */
function addGuestWithOwnUpdates(site: TestCluster, random: RandomStream): TestCluster {
  const entry = random.pick(['rolling', '{ name: rolling, update: update }', '{ name: rolling, upgrade: command }']);
  const inside = { system: random.pick(['arch', 'suse', 'haos'] as const), pending };
  const guest: GuestSpec = { kind: 'lxc', name: 'rolling', on: site.ownNode, memoryBytes: GiB / 4, inside };
  return editWorld(addSettings(site, `guests.patch.871: ${entry}`), { guests: { ...site.world.guests, 871: guest } });
}
