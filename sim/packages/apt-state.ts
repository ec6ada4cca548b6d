/** The apt and dpkg state of one host: installed, pending and broken packages, and the holders of their locks. */
import { formatDpkgAudit, type BrokenPackageState } from './dpkg-audit.ts';
import type { NodeSpec, PackageSpec, PveMajor } from '../world/spec.ts';
import { compareVersions } from '../../src/model/packages/version.ts';

export interface SimPendingPackage {
  readonly name: string;
  readonly from: string | undefined;
  readonly to: string;
  readonly origin: string;
  readonly bytes: number;
  /** The kernel release that this package installs, as `uname -r` will print it. */
  readonly kernel: string | undefined;
  readonly source: string;
  readonly changelog: NonNullable<PackageSpec['changelog']>;
  readonly requestsReboot: boolean;
  readonly stopsContainers?: boolean;
  readonly needs: readonly string[];
  /** The lowest version that satisfies each of `needs` for which a newer one has appeared since. Otherwise it takes the newest. */
  readonly needsAtLeast?: Readonly<Record<string, string>>;
  readonly breaks: readonly string[];
}

export class SimAptState {
  /** When `apt-get update` last ran, successfully or not. */
  lastUpdateAtMs: number | undefined;
  /** The installed version of each package. */
  readonly installed: Map<string, string>;
  /** The packages that are not fully installed. */
  readonly states = new Map<string, BrokenPackageState>();
  /** True if dpkg was interrupted. apt then refuses all changes until `dpkg --configure` has run (seen with apt 2.6). */
  interrupted = false;
  /** The upgrades that the host's current package lists offer. */
  pending: SimPendingPackage[];
  /** Additional upgrades that the next `apt-get update` will find. */
  unseen: SimPendingPackage[] = [];
  /** The packages whose older versions the next `apt-get update` will no longer find. */
  readonly dropsOlderVersions = new Set<string>();
  /** The versions that the repositories offer besides the newest. Their `from` means nothing. */
  otherVersions: SimPendingPackage[];
  removals: string[];
  unused: string[];
  held: string[];
  /** The size in bytes of each package in the archive cache, by `name=version`. */
  readonly fetched: Map<string, number>;
  /** The output of `dpkg --audit` on the real node that this one was copied from. */
  copiedAudit: string;
  /** The process that holds dpkg's frontend lock. */
  lockedBy: { readonly pid: number; readonly program: string } | undefined;
  readonly lockWaiters = new Set<() => void>();
  /** The holders of the package list lock and the archive lock. Recordings show that apt does not wait for either. */
  listsLockedBy: { readonly pid: number; readonly program: string } | undefined;
  archivesLockedBy: { readonly pid: number; readonly program: string } | undefined;
  /** Packages whose post-installation script fails. */
  readonly failing = new Set<string>();
  /** Packages whose post-installation script hangs. `scripts` has the start time of each script that dpkg is waiting for. */
  readonly hanging = new Set<string>();
  readonly scripts = new Map<string, number>();
  /** Packages that ship a conffile the administrator has changed. */
  readonly askingConffile = new Set<string>();
  /** The true installation time of each package installed during the simulation. */
  readonly installedAtMs = new Map<string, number>();
  /** What dpkg's log says about each upgrade, by `name=version`. */
  readonly upgradeLog = new Map<string, SimPendingPackage & { readonly atMs: number }>();
  /** False if `dpkg.log` is missing. */
  hasLog = true;
  /** How far the machine's clock was off at that time, which shows in the times that the machine reports. */
  readonly clockOffsetsAtInstallMs = new Map<string, number>();
  /** The creation time of each `.dpkg-dist` file that dpkg left beside a modified conffile. */
  readonly keptConffiles = new Map<string, number>();
  /** The error that apt prints for each unreachable repository, by URI. */
  readonly brokenRepositories = new Map<string, string>();
  /** When each repository that has gone quiet last published, by its URI or dnf's id. The others have just done so. */
  readonly publishedAtMs = new Map<string, number>();

  constructor(pve: PveMajor, spec: NodeSpec, runningKernel: string) {
    this.installed = new Map(Object.entries(buildInstalledPackages(pve, [runningKernel, ...(spec.kernels ?? [])])));
    if (spec.esps !== undefined && spec.loader !== 'grub')
      this.installed.set(pve === 8 ? 'systemd-boot' : 'systemd-boot-tools', this.installed.get('systemd') ?? '');
    for (const [name, version] of Object.entries(spec.installed ?? {}))
      if (version === '') this.installed.delete(name);
      else this.installed.set(name, version);
    // The running kernel is already installed, so it cannot be pending.
    const kernel = spec.newKernel === undefined || spec.newKernel === runningKernel ? [] : [buildKernelPackageSpec(spec.newKernel)];
    const series = spec.newSeries === undefined ? [] : buildSeriesPackageSpecs(spec.newSeries);
    const others = (spec.pending ?? []).filter(({ name }) => !series.some((item) => item.name === name));
    this.pending = [...others, ...kernel, ...series].map((item) => toSimPendingPackage(item, this.installed));
    for (const { name, from } of this.pending) if (from !== undefined) this.installed.set(name, from);
    this.otherVersions = (spec.pending ?? []).flatMap(listOlderVersions);
    this.removals = [...(spec.removals ?? [])];
    this.unused = [...(spec.unused ?? [])];
    for (const name of this.unused) if (!this.installed.has(name)) this.installed.set(name, '1.0-1');
    this.fetched = new Map(Object.entries(spec.downloaded ?? {}));
    this.held = [...(spec.held ?? [])];
    this.copiedAudit = spec.dpkgAudit ?? '';
  }

  /** The output of `dpkg --audit`. */
  get audit(): string {
    return `${this.copiedAudit}${formatDpkgAudit(this.states)}`;
  }

  /**
   * The packages that a dist-upgrade would install now, which excludes held packages and those whose origin begins with
   * `low-priority`. A new package that was interrupted while unpacking
   * counts as installed in the candidate version, so only `--reinstall` repairs it (seen with apt 2.6).
   */
  get upgradable(): readonly SimPendingPackage[] {
    return this.pending.filter(
      ({ name, from, origin }) =>
        !this.held.includes(name) && !origin.startsWith('low-priority') && !(from === undefined && this.states.get(name) === 'iHR'),
    );
  }

  /** Returns the packages as they are now, unaffected by later changes. */
  copyLists(): Pick<SimAptState, 'installed' | 'pending' | 'upgradable' | 'otherVersions' | 'removals'> {
    const { installed, pending, upgradable, otherVersions, removals } = this;
    return { installed: new Map(installed), pending: [...pending], upgradable, otherVersions: [...otherVersions], removals: [...removals] };
  }

  /** Returns a version that the repositories offer, as a change from the installed one. */
  findVersion(name: string, version: string): SimPendingPackage | undefined {
    const isWanted = (item: SimPendingPackage) => item.name === name && item.to === version;
    const other = this.otherVersions.find(isWanted);
    return this.pending.find(isWanted) ?? (other && { ...other, from: this.installed.get(name) });
  }

  /** Records that a version is installed. The newest version that the repositories offer is pending afterwards, unless it is that one. */
  markInstalled(item: SimPendingPackage): void {
    const { name, from, to } = item;
    const offered = [...this.pending, ...this.otherVersions].filter((other) => other.name === name);
    // Proxmox's repositories keep every version, and Debian's only the newest.
    if (from !== undefined && keepsOldVersions(item) && !offered.some((other) => other.to === from))
      offered.push({ ...item, to: from, changelog: [], needs: [], breaks: [] });
    const [newest] = offered.filter((other) => compareVersions(other.to, to) > 0).sort((a, b) => compareVersions(b.to, a.to));
    this.installed.set(name, to);
    this.pending = [...this.pending.filter((other) => other.name !== name), ...(newest === undefined ? [] : [{ ...newest, from: to }])];
    this.otherVersions = [...this.otherVersions.filter((other) => other.name !== name), ...offered.filter((other) => other !== newest)];
  }

  /** Repairs all broken packages as an administrator would. New packages that were only partly unpacked are removed. */
  repair(): void {
    for (const { name, from } of this.pending) if (from === undefined && this.states.get(name) === 'iHR') this.installed.delete(name);
    this.states.clear();
    this.copiedAudit = '';
    this.interrupted = false;
  }

  unlock(): void {
    this.lockedBy = undefined;
    for (const waiter of [...this.lockWaiters]) waiter();
  }
}

/** A plan records only that a changelog names CVEs. A rehearsal uses this id, so that `upgrade: security` selects the same packages. */
export const placeholderCveIds: readonly string[] = ['CVE-0000-0000'];

/** Returns the spec of a kernel package, named as Proxmox names it. */
export function buildKernelPackageSpec(kernel: string): PackageSpec {
  return { name: `proxmox-kernel-${kernel}-signed`, to: kernel.replace(/-pve$/, ''), bytes: 110_000_000 };
}

/** Returns the packages with which Proxmox makes the series of this kernel the default. */
function buildSeriesPackageSpecs(kernel: string): readonly PackageSpec[] {
  const image = buildKernelPackageSpec(kernel);
  const series = `proxmox-kernel-${kernel.split('.').slice(0, 2).join('.')}`;
  return [
    image,
    { name: series, to: image.to, bytes: 12_000, needs: [image.name] },
    { name: 'proxmox-default-kernel', to: '2.1.0', bytes: 2_000, source: 'proxmox-kernel-meta', needs: [series] },
  ];
}

/** Returns the kernel release that a package installs, as `uname -r` prints it. The meta package of a series installs none. */
export function getKernelOfPackage(name: string): string | undefined {
  return /^(?:(?:proxmox|pve)-kernel|linux-image)-(\d+\.\d+\.\d.*?)(?:-signed)?$/.exec(name)?.[1];
}

export function toSimPendingPackage(spec: PackageSpec, installed: ReadonlyMap<string, string>): SimPendingPackage {
  const { name } = spec;
  return {
    name,
    from: spec.from ?? (spec.to === installed.get(name) ? undefined : installed.get(name)),
    to: spec.to,
    origin: spec.origin ?? 'Proxmox:stable',
    bytes: spec.bytes ?? 1_500_000,
    source: spec.source ?? /^proxmox-kernel-\d+\.\d+/.exec(name)?.[0] ?? name.replace(/:.*/, ''),
    changelog: spec.changelog ?? [],
    // Debian's dbus.postinst asks for a reboot instead of restarting the bus.
    requestsReboot: spec.requestsReboot ?? name === 'dbus',
    ...(spec.stopsContainers === true ? { stopsContainers: true } : {}),
    needs: spec.needs ?? [],
    breaks: spec.breaks ?? [],
    kernel: /^(?:proxmox|pve)-kernel-(\d.*-pve)(?:-signed)?$/.exec(name)?.[1],
  };
}

export function listOlderVersions(spec: PackageSpec): readonly SimPendingPackage[] {
  const { name, to, older = [] } = spec;
  const rename = (text: string, version: string) => (getKernelOfPackage(text) === undefined ? text : text.replace(to, version));
  return older.map((version) =>
    toSimPendingPackage({ ...spec, name: rename(name, version), to: version, changelog: [], needs: [], breaks: [] }, new Map()),
  );
}

export function keepsOldVersions({ origin }: SimPendingPackage): boolean {
  return origin.startsWith('Proxmox');
}

export function buildInstalledPackages(pve: PveMajor, kernels: readonly string[]): Record<string, string> {
  const common = pve === 8 ? bookwormPackages : trixiePackages;
  return { ...common, ...Object.fromEntries(kernels.map((kernel) => [`proxmox-kernel-${kernel}-signed`, kernel.replace(/-pve$/, '')])) };
}

const trixiePackages: Readonly<Record<string, string>> = {
  'base-files': '13.8+deb13u1',
  bash: '5.2.37-2+b5',
  'ceph-common': '19.2.3-pve1',
  corosync: '3.1.9-pve2',
  dbus: '1.16.2-2',
  libc6: '2.41-12',
  'libpve-common-perl': '9.0.11',
  'libpve-storage-perl': '9.0.13',
  'lxc-pve': '6.0.5-1',
  'openssh-server': '1:10.0p1-7',
  'proxmox-default-kernel': '2.0.0',
  'proxmox-ve': '9.0.0',
  'pve-cluster': '9.0.6',
  'pve-container': '6.0.13',
  'pve-firewall': '6.0.3',
  'pve-ha-manager': '5.0.4',
  'pve-manager': '9.0.10',
  'pve-qemu-kvm': '10.0.2-4',
  'qemu-server': '9.0.22',
  systemd: '257.8-1~deb13u2',
  'zfsutils-linux': '2.3.4-pve1',
};

const bookwormPackages: Readonly<Record<string, string>> = {
  'base-files': '12.4+deb12u11',
  bash: '5.2.15-2+b8',
  'ceph-common': '18.2.7-pve1',
  corosync: '3.1.9-pve1',
  dbus: '1.14.10-1~deb12u1',
  libc6: '2.36-9+deb12u10',
  'libpve-common-perl': '8.3.4',
  'libpve-storage-perl': '8.3.6',
  'lxc-pve': '6.0.0-1',
  'openssh-server': '1:9.2p1-2+deb12u6',
  'proxmox-default-kernel': '1.1.0',
  'proxmox-ve': '8.4.0',
  'pve-cluster': '8.1.2',
  'pve-container': '5.3.0',
  'pve-firewall': '5.1.2',
  'pve-ha-manager': '4.0.7',
  'pve-manager': '8.4.9',
  'pve-qemu-kvm': '9.2.0-6',
  'qemu-server': '8.4.2',
  systemd: '252.38-1~deb12u1',
  'zfsutils-linux': '2.2.8-pve1',
};

/** Simulates dpkg dying from a signal or a power failure. The current package stays half-installed. */
export function interruptDpkg(apt: SimAptState): void {
  apt.scripts.clear();
  apt.lockedBy = undefined;
  apt.lockWaiters.clear();
  if (apt.states.size > 0) apt.interrupted = true;
}
