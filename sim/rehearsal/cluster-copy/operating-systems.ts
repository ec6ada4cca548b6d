/** Copies the operating systems of guests and other machines from what was read when the real cluster was planned. */
import { omitUndefined } from '../../../src/model/omit-undefined.ts';
import { findMachineConfigByVmid, listConfiguredMachines, type MachineConfig } from '../../../src/config/machine-settings.ts';
import type { Config } from '../../../src/config/schema.ts';
import { formatGuestTitle } from '../../../src/model/guests/guest.ts';
import { emptyPackageSet, stripArchitecture } from '../../../src/model/packages/package-set.ts';
import type { InspectedSystem, PlanningRecord } from '../../../src/model/plan/planning-record.ts';
import { defaultKernelByPveMajor } from '../../hosts/node.ts';
import { buildKernelPackageSpec, getKernelOfPackage } from '../../packages/apt-state.ts';
import { portsByService } from '../../services/service-ports.ts';
import type { GuestSpec, OsSpec, MachineSpec, PackageSpec, WorldSpec } from '../../world/spec.ts';
import { buildPackageSpecs, listAbsentPackages, formatLoadedModules } from './packages.ts';
import { isDriverPackage } from '../../../src/model/reboot-packages/driver-packages.ts';
import { buildDkmsFiles, buildDkmsPackages, buildFstabFile, buildMdstatFile, buildRiskSpec } from './restart-risks.ts';

export function addOperatingSystemsToWorld(
  world: WorldSpec,
  { systems, selections }: PlanningRecord,
  config: Pick<Config, 'machines' | 'guests'>,
): WorldSpec {
  const patched = new Set(Object.values(selections).flatMap((selection) => selection.patched));
  // The copy would see each version for the first time, and so make it wait again.
  const hasDelay = [...Object.values(config.guests.patch), ...Object.values(config.machines)].some(
    (entry) => typeof entry === 'object' && 'application_delay_days' in entry,
  );
  const hideVersions = (system: InspectedSystem): InspectedSystem =>
    hasDelay ? { ...system, dueApplications: system.dueApplications?.map(({ target: _target, ...one }) => one) ?? [] } : system;
  // A machine without a turn still matters as a server, but its updates do not.
  const findSystem = (title: string): InspectedSystem | undefined => {
    const system = Object.hasOwn(systems, title) ? systems[title] : undefined;
    if (system === undefined) return undefined;
    return patched.has(title) ? hideVersions(system) : { ...system, pending: emptyPackageSet, dueApplications: [] };
  };
  const guests = Object.entries(world.guests ?? {}).map(([id, spec]): readonly [string, GuestSpec] => {
    const vmid = Number(id);
    const system = findSystem(formatGuestTitle({ kind: spec.kind ?? 'qemu', vmid, name: spec.name ?? '' }));
    if (system === undefined) return [id, spec];
    const addresses = [...new Set([...(spec.addresses ?? []), ...system.addresses])];
    const inside = buildOsSpec(system, findMachineConfigByVmid(config, vmid)?.[1].kind, addresses.slice(1));
    return [id, { ...spec, ...(addresses.length === 0 ? {} : { addresses }), inside }];
  });
  const others = listConfiguredMachines(config).flatMap(([name, { host, kind }]): readonly (readonly [string, MachineSpec])[] => {
    const system = findSystem(name);
    if (host === undefined || system === undefined) return [];
    return [
      [
        host,
        {
          name,
          ...buildOsSpec(
            system,
            kind,
            system.addresses.filter((address) => address !== host),
          ),
        },
      ],
    ];
  });
  return { ...world, guests: Object.fromEntries(guests), ...(others.length === 0 ? {} : { machines: Object.fromEntries(others) }) };
}

const systemsByTool = { apt: 'debian', dnf: 'fedora', apk: 'alpine', other: 'arch' } as const;

function buildOsSpec(system: InspectedSystem, kind: MachineConfig['kind'] | undefined, alsoAt: readonly string[]): OsSpec {
  const { tool, pending, dueRestart, riskFacts = {} } = system;
  const dkms = riskFacts.dkms?.known === true ? riskFacts.dkms.value : undefined;
  const boot = riskFacts.kernel?.known === true ? riskFacts.kernel.value : undefined;
  const releases = system.kernels.flatMap((name) => (name.startsWith('linux-image-') ? (getKernelOfPackage(name) ?? []) : []));
  const [kernel, ...kernels] = boot === undefined ? releases : new Set([boot.running, ...boot.installed]);
  // The simulator would give a backup server a Proxmox kernel of its own choice.
  const defaultKernels = [kernel ?? defaultKernelByPveMajor[9], ...kernels].map(
    (release) => [buildKernelPackageSpec(release).name, ''] as const,
  );
  const lists = {
    services: [
      ...new Set([...listServices(system), ...(kind === 'pbs' ? ['proxmox-backup.service', 'proxmox-backup-proxy.service'] : [])]),
    ],
    ephemeral: riskFacts.ephemeral?.known === true ? riskFacts.ephemeral.value.map(({ kind, name }) => `${kind} ${name}`) : [],
    alsoAt,
    kernels,
    held: pending.keptBack,
    removals: pending.removals,
    // The copy does not know which fixes are in use, so those packages ask for the restart themselves.
    rebootRequired: [...dueRestart.rebootRequiredBy, ...dueRestart.unusedFixes],
    installedAfterBoot: dueRestart.changed,
  };
  const hasDrivers = [...dueRestart.changed, ...pending.changes.map(({ name }) => name)].some(isDriverPackage);
  const files = {
    ...buildProxyFile(system).files,
    ...buildFstabFile(riskFacts),
    ...buildMdstatFile(riskFacts),
    ...buildDkmsFiles(dkms, boot?.installed ?? []),
    ...(hasDrivers || dkms !== undefined ? { '/proc/modules': formatLoadedModules(system.loadedDrivers, dkms?.loaded) } : {}),
  };
  return {
    system: systemsByTool[tool],
    ...(kind === 'pbs' ? { product: kind, stores: { store: '' } } : kind === 'omv' ? { product: kind } : {}),
    ...(kernel === undefined ? {} : { kernel }),
    ...Object.fromEntries(Object.entries(lists).filter(([, list]) => list.length > 0)),
    pending: buildPackageSpecs(pending, pending.keptBack).map((update) => addPossibleRestartCauses(update, system)),
    installed: {
      ...(kind === 'pbs' ? Object.fromEntries(defaultKernels) : {}),
      ...Object.fromEntries([...system.kernels, ...lists.installedAfterBoot, ...lists.held, ...lists.removals].map((name) => [name, '1'])),
      ...(system.lacksAgent ? {} : { 'qemu-guest-agent': '1' }),
      ...(system.isUnattended ? { 'unattended-upgrades': '1' } : {}),
      ...buildDkmsPackages(dkms),
      ...listAbsentPackages(pending),
    },
    ...buildApplications(system),
    ...buildFullDisk(system),
    ...buildRiskSpec(riskFacts),
    ...(Object.keys(files).length === 0 ? {} : { files }),
  };
}

/** Only the applications that are due are copied. The simulator makes up the digests of images. */
function buildApplications({ dueApplications = [] }: InspectedSystem): Pick<OsSpec, 'applications'> {
  const toVersion = (text: string | undefined): string | undefined => /\d+(\.\d+)+/.exec(text ?? '')?.[0];
  const entries = dueApplications.flatMap(({ kind, name, installed, target, folder }) => {
    const from = toVersion(installed) ?? '1.0';
    const released = target && [toVersion(target) ?? from, `${from}.1`].find((version) => version !== from);
    return kind === 'command' ? [] : [[name, { kind, installed: from, ...omitUndefined({ released, folder }) }] as const];
  });
  return entries.length === 0 ? {} : { applications: Object.fromEntries(entries) };
}

/** A script that may request a reboot is assumed to do so. */
function addPossibleRestartCauses(update: PackageSpec, { rebootRequesters, unreadChangelogs = [] }: InspectedSystem): PackageSpec {
  const isAmong = (names: readonly string[]): boolean => names.map(stripArchitecture).includes(stripArchitecture(update.name));
  return {
    ...update,
    ...(isAmong(unreadChangelogs) ? { changelog: 'unreachable' } : {}),
    ...(isAmong(rebootRequesters) ? { requestsReboot: true } : {}),
  };
}

/** Returns a simulated service for each port that the machine offers to others. */
function listServices({ ports }: InspectedSystem): readonly string[] {
  const offered = ports.filter((socket) => !/^(127\.|\[?::1\b)/.test(socket)).map((socket) => Number(socket.split(':').at(-1)));
  return offered.flatMap((port) => {
    const service = Object.entries(portsByService).find(([, own]) => own === port)?.[0];
    return service === undefined || service === 'ssh.service' || service === 'node_exporter.service' ? [] : [service];
  });
}

/** Only each proxy's host is copied, because its URL may contain a password. */
function buildProxyFile({ proxies }: InspectedSystem): Pick<OsSpec, 'files'> {
  const lines = proxies
    .filter((url) => URL.canParse(url))
    .map((url, index) => `Acquire::http::Proxy${index === 0 ? '' : `::mirror${index}`} "http://${new URL(url).host}";\n`);
  return lines.length === 0 ? {} : { files: { '/etc/apt/apt.conf.d/proxy': lines.join('') } };
}

function buildFullDisk({ reclaimable }: InspectedSystem): Pick<OsSpec, 'fileSystems' | 'downloaded'> {
  if (reclaimable === undefined) return {};
  const { mountPoint, ...space } = reclaimable.fileSystem;
  return { fileSystems: { [mountPoint]: space }, downloaded: { 'earlier-downloads=1': reclaimable.cacheBytes } };
}
