/**
 * The less common settings that a seed may enable, each with the changes to the world that make it relevant. Every setting has two random
 * streams of its own, one for whether it is enabled and one for its details, so adding a setting does not change the others.
 */
import { formatMinuteOfDay, minutesPerDay } from '../../src/model/maintenance-windows/maintenance-window.ts';
import type { SeededRandom, RandomStream } from '../../sim/runtime/random.ts';
import { randomAlertName } from '../../sim/swarm/fault-draws.ts';
import {
  addBackupServer,
  addNameServers,
  addNasConsumers,
  addStorageServer,
  breakServerUpgrades,
  drawClientWork,
  patchStorageGuest,
} from './servers.ts';
import { addBackupSettings } from './backups.ts';
import { addGuestToSave } from './saves.ts';
import { useSelectors } from './selectors.ts';
import { addNegativeHaRules, offerPve93 } from './proxmox.ts';
import { addFstabShare, addFullPools, addQdeviceRouter, addStorageRouter, addTightPools } from './underneath.ts';
import type { SeedWorld } from './world.ts';
import type { UnifiDeviceSpec, GuestSpec, OsSpec, NodeSpec, PackageSpec, UpdateCommandSpec } from '../../sim/world/spec.ts';
import { addUpdatesThatMayNeedRestart, chooseFixRestarts, restartAfterEveryUpgrade } from './restarts.ts';
import { letUpdateCommandsUpgrade } from './update-commands.ts';
import { leaveToUpdateCommands } from './command-only.ts';
import { addNodeSettings } from './node-settings.ts';

interface Setting {
  /** The probability that a suitable world gets this setting. */
  readonly chance: number;
  readonly suits?: (drawn: SeedWorld) => boolean;
  readonly set: (drawn: SeedWorld, stream: RandomStream) => SeedWorld;
}

const settings: Readonly<Record<string, Setting>> = {
  'Proxmox VE 9.3': { chance: 0.25, suits: ({ world }) => Object.values(world.nodes).every(({ pve }) => pve === 9), set: offerPve93 },
  new_kernel: {
    chance: 0.35,
    set: (drawn, stream) => {
      const how = stream.pick(['try', 'try', 'try-or-block', 'boot']);
      return withConfig(
        withNodes(drawn, (node) => ({ ...node, ...drawLoader(stream, how === 'try-or-block') })),
        { new_kernel: how },
      );
    },
  },
  reboot_by: {
    chance: 0.25,
    set: (drawn, stream) =>
      withConfig(
        withNodes(drawn, (node) => {
          const quickBoots = stream.chance(0.2) ? undefined : stream.pick(['earned', 'earned', 'lost'] as const);
          const installed = { ...node.installed, 'kexec-tools': '1:2.0.29' };
          return { ...node, installed, zfs: stream.pick(['absent', 'healthy']), ...(quickBoots === undefined ? {} : { quickBoots }) };
        }),
        { reboot_by: stream.pick(['auto', 'auto', 'soft', 'quick']) },
      ),
  },
  kernel_errors: { chance: 0.2, set: (drawn, stream) => withConfig(drawn, { kernel_errors: stream.pick(['pause', 'warn', 'warn']) }) },
  excluded_nodes: {
    chance: 0.1,
    suits: ({ world }) => Object.keys(world.nodes).length > 2,
    set: (drawn, stream) => withNodeSettings(drawn, stream.pick(Object.keys(drawn.world.nodes)), { patch: false }),
  },
  deactivate_proxlb: {
    chance: 0.1,
    set: (drawn, stream) => {
      const on = stream.pick(Object.keys(drawn.world.nodes));
      return withConfig(
        withNodes(drawn, (node, name) => (name === on ? { ...node, proxlb: true } : node)),
        { deactivate_proxlb: true },
      );
    },
  },
  deactivate_rebalance: {
    chance: 0.3,
    suits: (drawn) => usesHa(drawn) && Object.values(drawn.world.nodes).every(({ pve }) => pve === 9),
    set: (drawn) =>
      withConfig({ ...drawn, world: { ...drawn.world, crs: 'ha=dynamic,ha-auto-rebalance=1' } }, { deactivate_rebalance: true }),
  },
  crs: {
    chance: 0.2,
    suits: usesHa,
    set: (drawn) => ({ ...drawn, world: { ...drawn.world, crs: drawn.world.crs ?? 'ha=static' } }),
  },
  upgrade: {
    chance: 0.15,
    set: (drawn, stream) =>
      withConfig(
        drawn,
        stream.pick([
          { upgrade: 'security' },
          { upgrade: 'security', upgrade_also: ['pve-*', 'proxmox-*'] },
          { upgrade: 'none', reboot: 'when-needed' },
        ]),
      ),
  },
  reboot: { chance: 0.1, set: (drawn) => withConfig(drawn, { reboot: 'always' }) },
  allow_removals: {
    chance: 0.1,
    set: (drawn, stream) =>
      withConfig(
        withNodes(drawn, (node) => (stream.chance(0.5) ? { ...node, installed: { libold1: '1.0-1' }, removals: ['libold1'] } : node)),
        { allow_removals: ['libold*'] },
      ),
  },
  on_repository_change: { chance: 0.3, set: (drawn) => withConfig(drawn, { on_repository_change: 'continue' }) },
  repair_dpkg: { chance: 0.3, set: (drawn, stream) => withConfig(drawn, { repair_dpkg: stream.pick(['always', 'never']) }) },
  clean_up: {
    chance: 0.25,
    set: (drawn, stream) =>
      withConfig(
        withNodes(drawn, (node) => (stream.chance(0.6) ? { ...node, unused: ['libunused1'] } : node)),
        { clean_up: stream.pick(['none', 'autoclean', 'autoremove', 'autoremove']) },
      ),
  },
  accept_quorum_loss: {
    chance: 0.3,
    suits: ({ world }) => Object.keys(world.nodes).length === 2,
    set: (drawn) => {
      const { quorum: _none, ...world } = drawn.world;
      return withConfig({ ...drawn, world }, { accept_quorum_loss: true });
    },
  },
  guests: {
    chance: 0.3,
    suits: ({ world }) => Object.keys(world.nodes).length > 1,
    set: (drawn, stream) => {
      // Guests that HA manages support neither the `restart` nor the `leave` policy.
      const odd = stream.pick(['shutdown', 'restart', 'leave', 'migrate', 'migrate-with-disks', 'block']);
      const tagged = withGuests(drawn, (guest) =>
        stream.chance(0.3) && (guest.ha === undefined || odd === 'shutdown' || odd === 'migrate') ? { ...guest, tags: ['odd'] } : guest,
      );
      const { all, ...own } = (drawn.config['guests'] as { readonly policy: Readonly<Record<string, string>> }).policy;
      const local = stream.pick(['shutdown', 'migrate-with-disks', 'leave']);
      return withConfig(tagged, {
        guests: {
          policy: {
            all: stream.chance(0.2) ? 'restart' : all,
            'tag:odd': odd,
            ...Object.fromEntries(Object.keys(own).map((vmid) => [vmid, local])),
          },
        },
      });
    },
  },
  patched_guests: {
    chance: 0.3,
    set: (drawn, stream) => {
      const open = withGuests(drawn, (guest) =>
        stream.chance(0.5) ? { ...guest, config: { ...guest.config, agent: '1' }, inside: drawOperatingSystem(stream) } : guest,
      );
      const named = Object.entries(open.world.guests ?? {}).filter(([, { inside }]) => inside !== undefined);
      const { guests } = drawn.config as { readonly guests: object };
      const patch = Object.fromEntries(named.map(([vmid, { name = '' }]) => [vmid, { name, snapshot: stream.chance(0.3) }]));
      return withConfig(open, { guests: { ...guests, patch } });
    },
  },
  'upgrades that break guests with a snapshot': {
    chance: 0.4,
    suits: ({ world }) => Object.values(world.guests ?? {}).some(({ inside }) => inside !== undefined),
    set: (drawn, stream) => {
      const damages: readonly OsSpec[] = [{ failing: ['nginx'] }, { losesServices: ['nginx.service'] }, { hangsOnceUpgraded: true }, {}];
      const broken = withGuests(drawn, (guest) =>
        guest.inside === undefined ? guest : { ...guest, inside: { ...guest.inside, ...stream.pick(damages) } },
      );
      const guests = drawn.config['guests'] as { readonly patch: Readonly<Record<string, object>> };
      const patch = Object.fromEntries(
        Object.entries(guests.patch).map(([vmid, named]) => [vmid, { ...named, snapshot: stream.pick([true, true, true, 'keep']) }]),
      );
      return withConfig(broken, { guests: { ...guests, patch } });
    },
  },
  'guests selected by tag': {
    chance: 0.3,
    suits: ({ config }) => Object.keys(getPatchedGuests(config)).length > 0,
    set: (drawn, stream) => {
      const tagged = withGuests(drawn, (guest) =>
        guest.inside === undefined ? guest : { ...guest, tags: [...(guest.tags ?? []), stream.pick(['patch', 'patch', 'frozen'])] },
      );
      const selection = stream.pick(['all', 'tag:patch']);
      return withConfig(tagged, {
        guests: { ...(drawn.config['guests'] as object), patch: { [selection]: true, 'tag:frozen': 'never' } },
      });
    },
  },
  machines: {
    chance: 0.3,
    set: (drawn, stream) => {
      const machines = { '192.0.2.5': { name: 'nas', ...drawNas(stream) }, '192.0.2.6': { name: 'media', ...drawOperatingSystem(stream) } };
      return withConfig(
        { ...drawn, world: { ...drawn.world, machines } },
        { machines: { nas: { kind: 'omv', host: '192.0.2.5', wave: stream.int(2) }, media: { kind: 'linux', host: '192.0.2.6' } } },
      );
    },
  },
  'name servers': { chance: 0.15, set: addNameServers },
  'backup server': { chance: 0.3, set: addBackupServer },
  'update commands': {
    chance: 0.25,
    suits: ({ config }) => Object.keys(getPatchedGuests(config)).length > 0,
    set: (drawn, stream) => {
      const behaviours: readonly UpdateCommandSpec[] = [
        {},
        {},
        { breaks: ['cron.service'] },
        { exitCode: 1 },
        { exitCode: 114 },
        { forMs: 7_200_000 },
      ];
      const changed = withGuests(drawn, (guest) =>
        guest.inside === undefined ? guest : { ...guest, inside: { ...guest.inside, updateCommand: stream.pick(behaviours) } },
      );
      const entries = Object.entries(getPatchedGuests(drawn.config));
      const patch = Object.fromEntries(entries.map(([vmid, entry]) => [vmid, stream.chance(0.6) ? { ...entry, update: 'update' } : entry]));
      return withPatchEntries(changed, patch);
    },
  },
  'update commands that upgrade packages': {
    chance: 0.3,
    suits: ({ config }) => Object.keys(getPatchedGuests(config)).length > 0,
    set: (drawn, stream) => {
      const entries = Object.entries(getPatchedGuests(drawn.config));
      const patch = Object.fromEntries(entries.map(([vmid, entry]) => [vmid, { ...entry, update: 'update' }]));
      return withPatchEntries(letUpdateCommandsUpgrade(drawn, stream), patch);
    },
  },
  'a guest that serves storage': { chance: 0.3, set: addStorageServer },
  'guest agents that start late': {
    chance: 0.3,
    set: (drawn, stream) =>
      withGuests(drawn, (guest) => {
        if (guest.kind !== 'qemu' || guest.inside !== undefined || !stream.chance(0.5)) return guest;
        return { ...guest, config: { ...guest.config, agent: '1' }, inside: { answersAfterMs: 60_000 * stream.pick([1, 2, 5, 30]) } };
      }),
  },
  // The quorum device is a Raspberry Pi that is patched like any other machine.
  'a patched quorum device': {
    chance: 0.5,
    set: (drawn, stream) =>
      drawn.world.quorum?.qdevice === undefined
        ? drawn
        : withConfig(
            {
              ...drawn,
              world: {
                ...drawn.world,
                machines: { ...drawn.world.machines, '10.99.0.250': { name: 'pi', ...drawOperatingSystem(stream) } },
              },
            },
            { machines: { ...(drawn.config['machines'] as object | undefined), pi: { kind: 'linux', host: '10.99.0.250' } } },
          ),
  },
  // These shutdowns take longer than the default timeouts of `qm` and `pct`.
  'slow shutdowns': {
    chance: 0.4,
    set: (drawn, stream) =>
      withGuests(drawn, (guest) =>
        stream.chance(0.3) ? { ...guest, shutdownMs: guest.shutdownMs ?? 60_000 * (4 + stream.int(5)) } : guest,
      ),
  },
  // These are pending changes that only take effect at the next boot.
  'a next boot that brings more': {
    chance: 0.4,
    set: (drawn, stream) =>
      withNodes(drawn, (node) => {
        const { files, ...more } = drawNextBoot(stream, node);
        return stream.chance(0.6) ? { ...node, ...more, ...(files === undefined ? {} : { files: { ...node.files, ...files } }) } : node;
      }),
  },
  replicas: {
    chance: 0.15,
    suits: ({ world }) => Object.keys(world.nodes).length > 1,
    set: (drawn, stream) => {
      const names = Object.keys(drawn.world.nodes);
      const replicated = withGuests(drawn, (guest) => {
        const others = names.filter((name) => name !== guest.on);
        if (guest.ha !== undefined || guest.storage !== undefined || !stream.chance(0.4)) return guest;
        return {
          ...guest,
          storage: 'tank',
          diskBytes: 8 * 2 ** 30,
          replicas: { [stream.pick(others)]: { ageMs: 60_000 * stream.int(90) } },
        };
      });
      const storages = { ...replicated.world.storages, tank: { type: 'zfspool', content: 'images,rootdir' } };
      return withConfig(
        { ...replicated, world: { ...replicated.world, storages } },
        {
          limits: { ...getLimits(drawn), replica_age_minutes: stream.pick([30, 60, 180]) },
        },
      );
    },
  },
  'redundant storage': {
    chance: 0.1,
    set: (drawn, stream) => {
      const system = stream.pick(['drbd', 'multipath', 'glusterfs'] as const);
      return withNodes(drawn, (node) => ({ ...node, redundantStorage: [system], resyncMs: 60_000 * stream.pick([1, 4, 12]) }));
    },
  },
  limits: {
    chance: 0.3,
    set: (drawn, stream) =>
      withConfig(drawn, {
        limits: {
          ...getLimits(drawn),
          moves_per_target: 1 + stream.int(4),
          memory_reserve_percent: stream.pick([0, 5, 20]),
          failed_nodes: stream.int(3),
        },
      }),
  },
  extra_moves: {
    chance: 0.2,
    set: (drawn, stream) => withConfig(drawn, { limits: { ...getLimits(drawn), extra_moves: 1 + stream.int(3) } }),
  },
  max_workers: { chance: 0.15, set: (drawn, stream) => ({ ...drawn, world: { ...drawn.world, maxWorkers: 1 + stream.int(4) } }) },
  attempts: {
    chance: 0.25,
    set: (drawn, stream) => {
      const times = (): number => 1 + stream.int(4);
      return withConfig(drawn, {
        attempts: { refresh: times(), fetch: times(), guest: times(), upgrade: times(), reboot: times(), other: times() },
      });
    },
  },
  // Every world starts on a Sunday at 04:00 UTC. Two short windows fall into the time with faults, and the third is long enough for any run.
  windows: {
    chance: 0.4,
    set: (drawn, stream) => {
      const [timeZone, offsetMinutes] = stream.pick([['UTC', 0] as const, ['Europe/Berlin', 60] as const]);
      const at = (minutes: number): string => formatMinuteOfDay((240 + offsetMinutes + minutes) % minutesPerDay);
      // Without earlier runs, a node is started only if half an hour is left.
      const drawLength = (): number => 32 + stream.int(stream.pick([4, 30]));
      const first = `${stream.chance(0.2) ? 'sat 22:00' : `sun ${at(0)}`}-${at(drawLength())}`;
      return withConfig(drawn, {
        windows: [first, `sun ${at(75)}-${at(75 + drawLength())}`, `daily ${at(180)}-${at(1320)}`],
        time_zone: timeZone,
      });
    },
  },
  alertmanager: {
    chance: 0.2,
    set: (drawn) =>
      withConfig(
        { ...drawn, world: { ...drawn.world, alertmanager: '192.0.2.9:9093' } },
        { alertmanager: { server: 'http://192.0.2.9:9093', wait_for: [randomAlertName] } },
      ),
  },
  after_first_node: {
    chance: 0.1,
    set: (drawn, stream) => withConfig(drawn, { after_first_node: stream.pick(['wait', 'wait-for-new-kernel']) }),
  },
  never_migrate_to: {
    chance: 0.15,
    suits: ({ world }) => Object.keys(world.nodes).length > 3,
    set: (drawn, stream) => withNodeSettings(drawn, stream.pick(Object.keys(drawn.world.nodes)), { receive_guests: false }),
  },
  vm_memory: { chance: 0.1, set: (drawn) => withConfig(drawn, { vm_memory: 'used' }) },
  backups: { chance: 0.1, set: (drawn) => withConfig(drawn, { backups: { newest: '3d' } }) },
  guests_at_once: {
    chance: 0.2,
    set: (drawn, stream) => withConfig(drawn, { limits: { ...getLimits(drawn), guests_at_once: 1 + stream.int(3) } }),
  },
  reboot_by_node: {
    chance: 0.3,
    suits: ({ config }) => 'reboot_by' in config,
    set: (drawn, stream) =>
      withNodeSettings(drawn, stream.pick(Object.keys(drawn.world.nodes)), { reboot_by: stream.pick(['normal', 'auto', 'soft', 'quick']) }),
  },
  'deadlines.run': {
    chance: 0.1,
    set: (drawn, stream) => withConfig(drawn, { deadlines: { ...(drawn.config['deadlines'] as object), run: stream.pick([60, 240]) } }),
  },
  harmless_ceph_checks: {
    chance: 0.4,
    suits: ({ world }) => Object.values(world.nodes).some(({ osds = [] }) => osds.length > 0),
    set: (drawn) =>
      withConfig(
        { ...drawn, world: { ...drawn.world, ceph: { ...drawn.world.ceph, checks: { POOL_NO_REDUNDANCY: { severity: 'HEALTH_WARN' } } } } },
        { harmless_ceph_checks: ['POOL_NO_REDUNDANCY'] },
      ),
  },
  hold_paths: { chance: 0.2, set: (drawn) => withConfig(drawn, { hold_paths: ['/etc/proxroll/hold', '/run/leave-me-alone'] }) },
  'corosync links': { chance: 0.15, set: (drawn) => withNodes(drawn, (node) => ({ ...node, corosyncLinks: 2 })) },
  'held packages': {
    chance: 0.1,
    set: (drawn, stream) =>
      withNodes(drawn, (node) => {
        const names = (node.pending ?? []).map(({ name }: PackageSpec) => name);
        return names.length === 0 || !stream.chance(0.4) ? node : { ...node, held: [stream.pick(names)] };
      }),
  },
  network: {
    chance: 0.25,
    set: (drawn, stream) => {
      const devices = drawDevices(stream);
      const switches = Object.keys(devices).filter((mac) => devices[mac]?.type !== 'uap');
      const hasSecond = stream.chance(0.4);
      const cables = Object.fromEntries(
        Object.keys(drawn.world.nodes).map((name) => [
          name,
          [stream.pick(switches), ...(hasSecond ? [stream.pick([...switches, '-'])] : [])],
        ]),
      );
      const second = withNodes(drawn, (node, name) =>
        hasSecond ? { ...node, secondAddress: `10.99.1.${name.replace(/\D/g, '')}` } : node,
      );
      const network = {
        kind: 'unifi',
        host: '192.0.2.1',
        key: { env: 'KEY' },
        action: stream.pick(['upgrade', 'restart', 'both']),
        devices: Object.fromEntries(Object.keys(devices).map((mac, at) => [mac, `device${at}`])),
        ...(stream.chance(0.5) ? { ssh: { user: 'admin' } } : {}),
      };
      const harder = Object.entries(devices).map(([mac, device]): readonly [string, UnifiDeviceSpec] => [
        mac,
        {
          ...device,
          ...(device.type === 'uap' && stream.chance(0.15) ? { isDeaf: true } : {}),
          ...(stream.chance(0.1) ? { withoutSsh: true } : {}),
        },
      ]);
      return withConfig(
        { ...second, world: { ...second.world, controllers: { '192.0.2.1': { devices: Object.fromEntries(harder), cables } } } },
        { machines: { ...(drawn.config['machines'] as object | undefined), network } },
      );
    },
  },
  'a NAS guest': { chance: 0.25, set: (drawn, stream) => patchStorageGuest(drawn, stream, drawNas(stream)) },
  'guests with disks on the NAS': {
    chance: 0.25,
    suits: ({ world }) => world.machines?.['192.0.2.5'] !== undefined,
    set: (drawn, stream) => addNasConsumers(drawn, stream, '192.0.2.5'),
  },
  'servers with a snapshot': { chance: 0.3, set: breakServerUpgrades },
  'NVMe over Fabrics': {
    chance: 0.06,
    suits: (drawn) => listRedundantStorage(drawn).length === 0,
    set: (drawn, stream) =>
      withNodes(drawn, (node) => ({ ...node, redundantStorage: ['nvme'], resyncMs: 60_000 * stream.pick([1, 4, 12]) })),
  },
  'unchecked storage systems': {
    chance: 0.3,
    suits: (drawn) => listRedundantStorage(drawn).length > 0,
    // A system that the nodes do not use must not turn off the checks of the one that they do.
    set: (drawn, stream) => withConfig(drawn, { unchecked_storage: [stream.pick([...listRedundantStorage(drawn), 'drbd', 'multipath'])] }),
  },
  checks: {
    chance: 0.12,
    set: (drawn, stream) =>
      withMachineEntries(drawn, (os) =>
        os.services?.includes('nginx.service') === true ? { checks: [stream.pick(['tcp://:80', 'http://:80/'])] } : {},
      ),
  },
  'HA rules that avoid nodes': { chance: 0.4, suits: usesHa, set: addNegativeHaRules },
  'hold files on machines': {
    chance: 0.1,
    set: (drawn, stream) => {
      const path = '/srv/do-not-patch';
      const hold = <Os extends OsSpec>(os: Os): Os => (stream.chance(0.4) ? { ...os, files: { ...os.files, [path]: 'busy\n' } } : os);
      const listed = withMachineEntries(drawn, () => ({ hold_paths: [path] }));
      if (listed === drawn) return drawn;
      const held = withGuests(listed, (guest) => (guest.inside === undefined ? guest : { ...guest, inside: hold(guest.inside) }));
      const machines = Object.entries(held.world.machines ?? {}).map(([address, machine]) => [address, hold(machine)] as const);
      return { ...held, world: { ...held.world, machines: Object.fromEntries(machines) } };
    },
  },
  'a router to the quorum device': { chance: 0.4, suits: ({ world }) => world.quorum?.qdevice !== undefined, set: addQdeviceRouter },
  'a router to a storage': { chance: 0.12, set: addStorageRouter },
  'a share from fstab': { chance: 0.2, set: addFstabShare },
  'full pools': { chance: 0.15, set: addFullPools },
  'tight pools': {
    chance: 0.4,
    suits: ({ world }) => Object.values(world.guests ?? {}).some(({ inside }) => inside !== undefined),
    set: addTightPools,
  },
  new_kernel_series_days: {
    chance: 0.2,
    set: (drawn, stream) =>
      withConfig(
        withNodes(drawn, (node) =>
          node.newKernel === undefined ? node : { ...node, newSeries: node.pve === 8 ? '6.14.8-2-pve' : '7.0.14-30-pve' },
        ),
        { new_kernel_series_days: stream.pick([60, 60, 0]) },
      ),
  },
  lead_node: {
    chance: 0.15,
    set: (drawn, stream) => {
      const lead = stream.pick(Object.keys(drawn.world.nodes));
      const hasPassed = stream.chance(0.5);
      const runNewKernel = (node: NodeSpec, name: string): NodeSpec =>
        name === lead && hasPassed && node.newKernel !== undefined && node.installed?.['dkms'] === undefined
          ? { ...node, kernel: node.newKernel }
          : node;
      return withConfig(withNodes(drawn, runNewKernel), { lead_node: lead, lead_days: stream.pick([5, 14]) });
    },
  },
  nodes: { chance: 0.25, set: addNodeSettings },
  'updates that may need a restart': { chance: 0.6, set: addUpdatesThatMayNeedRestart },
  restart_for_fixes: { chance: 0.15, set: chooseFixRestarts },
  'reboot: always for guests and machines': { chance: 0.15, set: restartAfterEveryUpgrade },
  'upgrade: command': { chance: 0.15, set: leaveToUpdateCommands },
  backup: { chance: 0.15, set: (drawn, stream) => addBackupSettings(drawn, stream, drawOperatingSystem) },
  saves: { chance: 0.2, set: addGuestToSave },
  // This comes last, because the other settings write the keys that it translates.
  selectors: { chance: 0.35, set: useSelectors },
};

/** Applies the optional settings that this seed selects to the world. */
export function applyRandomSettings(drawn: SeedWorld, random: SeededRandom): SeedWorld {
  return Object.entries(settings).reduce(
    (current, [name, { chance, suits, set }]) =>
      random.stream(`has ${name}`).chance(chance) && (suits?.(current) ?? true) ? set(current, random.stream(`setting ${name}`)) : current,
    drawn,
  );
}

/**
 * Selects a node's boot loader.
 * @param needsOneShot Whether the loader must support booting an entry once.
 */
function drawLoader(stream: RandomStream, needsOneShot: boolean): Partial<NodeSpec> {
  const once: readonly Partial<NodeSpec>[] = [{ esps: ['5C1A-93F0', '5C1B-2D77'], loader: 'systemd-boot' }, { grubOn: '/dev/sda2' }];
  const never: readonly Partial<NodeSpec>[] = [{ esps: ['5C1A-93F0'], loader: 'grub' }, { grubOn: '/dev/mapper/pve-root' }];
  const spec = stream.pick(needsOneShot || stream.chance(0.8) ? once : never);
  if (spec.loader === 'systemd-boot' && stream.chance(0.05)) return { ...spec, readOnlyFirmware: true };
  return spec;
}

function drawNextBoot(stream: RandomStream, { pve }: NodeSpec): Partial<NodeSpec> {
  const network = (card: string, bridges: readonly string[]): string =>
    ['auto lo\niface lo inet loopback', `iface ${card} inet manual`]
      .concat(bridges.map((name, at) => `auto ${name}\niface ${name} inet manual\n\tbridge-ports ${at === 0 ? card : 'none'}`))
      .join('\n\n');
  const all: readonly Partial<NodeSpec>[] = [
    // These are a new bridge that has not been applied yet, and a renamed network card.
    { files: { '/etc/network/interfaces.new': network('eno1', ['vmbr0', 'vmbr1']) } },
    { files: { '/etc/network/interfaces.new': network('nic0', ['vmbr0']) } },
    { files: { '/etc/fstab': 'UUID=0e3c7f1e-8f5d-4b43-a1a5-1f2f3c1f8f10 /mnt/usb ext4 defaults,nofail 0 2\n' } },
    { kernels: [pve === 8 ? '6.8.12-14-pve' : '6.14.11-5-pve'] },
    { installedAfterBoot: ['libc6'] },
    { rebootRequired: ['libc6'] },
  ];
  return stream.pick(all);
}

function usesHa({ world }: SeedWorld): boolean {
  return Object.values(world.guests ?? {}).some(({ ha }) => ha !== undefined);
}

function withConfig(drawn: SeedWorld, keys: Readonly<Record<string, unknown>>): SeedWorld {
  return { ...drawn, config: { ...drawn.config, ...keys } };
}

function withPatchEntries(drawn: SeedWorld, entries: object): SeedWorld {
  const guests = drawn.config['guests'] as { readonly patch?: object };
  return withConfig(drawn, { guests: { ...guests, patch: { ...guests.patch, ...entries } } });
}

function withNodeSettings(drawn: SeedWorld, node: string, settings: object): SeedWorld {
  const nodes = (drawn.config['nodes'] ?? {}) as Readonly<Record<string, object>>;
  return withConfig(drawn, { nodes: { ...nodes, [node]: { ...nodes[node], ...settings } } });
}

function listRedundantStorage({ world }: SeedWorld): readonly string[] {
  return [...new Set(Object.values(world.nodes).flatMap(({ redundantStorage = [] }) => redundantStorage))];
}

/** Adds keys to each entry of `guests.patch` and `machines` that has an operating system. Without any entries, it returns `drawn`. */
function withMachineEntries(drawn: SeedWorld, getKeys: (os: OsSpec) => object): SeedWorld {
  const { world, config } = drawn;
  const extend = (entry: object, os: OsSpec | undefined): object => (os === undefined ? entry : { ...entry, ...getKeys(os) });
  const patch = Object.entries(getPatchedGuests(config)).map(
    ([vmid, entry]) => [vmid, extend(entry, world.guests?.[Number(vmid)]?.inside)] as const,
  );
  const machines = Object.entries((config['machines'] ?? {}) as Readonly<Record<string, { vmid?: number; host?: string }>>).map(
    ([name, entry]) =>
      [name, extend(entry, entry.vmid === undefined ? world.machines?.[entry.host ?? ''] : world.guests?.[entry.vmid]?.inside)] as const,
  );
  if (patch.length + machines.length === 0) return drawn;
  return withConfig(drawn, {
    ...(patch.length === 0 ? {} : { guests: withPatchEntries(drawn, Object.fromEntries(patch)).config['guests'] }),
    ...(machines.length === 0 ? {} : { machines: Object.fromEntries(machines) }),
  });
}

function getLimits({ config }: SeedWorld): object {
  return config['limits'] as object;
}

function withNodes(drawn: SeedWorld, change: (node: NodeSpec, name: string) => NodeSpec): SeedWorld {
  const nodes = Object.fromEntries(Object.entries(drawn.world.nodes).map(([name, node]) => [name, change(node, name)]));
  return { ...drawn, world: { ...drawn.world, nodes } };
}

function drawOperatingSystem(stream: RandomStream): OsSpec {
  const all = [
    { name: 'nginx', from: '1.26.3-3', to: '1.26.3-3+deb13u1' },
    { name: 'dbus', from: '1.16.2-1', to: '1.16.2-2' },
    { name: 'linux-image-6.12.57+deb13-amd64', to: '6.12.57-1' },
  ];
  return {
    pending: all.filter(() => stream.chance(0.6)),
    services: ['nginx.service', ...(stream.chance(0.3) ? ['unbound.service'] : [])],
    ...(stream.chance(0.05) ? { hangsOnceUpgraded: true } : {}),
    ...(stream.chance(0.1) ? { failing: ['nginx'] } : {}),
    ...(stream.chance(0.1) ? { losesServices: ['nginx.service'] } : {}),
  };
}

function drawNas(stream: RandomStream): OsSpec {
  const all = [
    { name: 'openmediavault', from: '8.5.6-1', to: '8.5.7-1' },
    { name: 'linux-image-6.12.57+deb13-amd64', to: '6.12.57-1' },
  ];
  return {
    product: 'omv',
    pending: all.filter(() => stream.chance(0.7)),
    services: ['smbd.service'],
    settings: stream.chance(0.3) ? ['nfs'] : [],
    changesSettings: ['samba'],
    work: drawClientWork(stream, { writer: 'alice', of: '/srv/data/report.odt' }),
    ...(stream.chance(0.1) ? { failing: ['openmediavault'] } : {}),
    ...(stream.chance(0.05) ? { hangsOnceUpgraded: true } : {}),
  };
}

/** Generates a tree of devices. The first is the gateway, and each other device has an earlier one as its uplink. */
function drawDevices(stream: RandomStream): Readonly<Record<string, UnifiDeviceSpec>> {
  const count = 2 + stream.int(5);
  const macs = Array.from({ length: count }, (_, at) => `74:ac:b9:00:00:0${at + 1}`);
  const specs = macs.map((mac, at): readonly [string, UnifiDeviceSpec] => {
    const type: UnifiDeviceSpec['type'] = at === 0 ? stream.pick(['udm', 'ugw'] as const) : at === 1 || stream.chance(0.3) ? 'usw' : 'uap';
    const spec = {
      type,
      name: `net${at}`,
      model: stream.pick(['A', 'B', 'C']),
      ...(at === 0 ? {} : { uplink: macs[type === 'uap' ? stream.int(at) : stream.int(Math.min(at, 2))] ?? '' }),
      ...(stream.chance(0.6) ? { newer: '7.2.120.16300' } : {}),
      bootMs: 60_000 * (1 + stream.int(6)),
      ...(stream.chance(0.1) ? { ignoresOrders: 1 + stream.int(3) } : {}),
      ...(stream.chance(0.1) ? { losesOrders: 1 } : {}),
      ...(stream.chance(0.1) ? { losesAnswers: 1 } : {}),
      ...(stream.chance(0.05) ? { neverReturns: true } : {}),
    };
    return [mac, spec];
  });
  return Object.fromEntries(specs);
}

function getPatchedGuests(config: SeedWorld['config']): Readonly<Record<string, object>> {
  const { patch = {} } = config['guests'] as { readonly patch?: Readonly<Record<string, object>> };
  return Object.fromEntries(Object.entries(patch).filter(([key]) => /^\d+$/.test(key)));
}

function withGuests(drawn: SeedWorld, change: (guest: GuestSpec) => GuestSpec): SeedWorld {
  const guests = Object.fromEntries(Object.entries(drawn.world.guests ?? {}).map(([vmid, guest]) => [vmid, change(guest)]));
  return { ...drawn, world: { ...drawn.world, guests } };
}
