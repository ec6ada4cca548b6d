/** The package repositories of Debian, Proxmox and the applications' vendors, which move on during the year. */
import type { SimNode } from '../../sim/hosts/node.ts';
import { buildKernelPackageSpec, toSimPendingPackage } from '../../sim/packages/apt-state.ts';
import type { PackageSpec } from '../../sim/world/spec.ts';
import type { World } from '../../sim/world/world.ts';
import { compareVersions } from '../../src/model/packages/version.ts';
import { repeatDaily } from './local-time.ts';

export const securityOrigin = 'Debian-Security:13/stable-security';
export const kernelPackage = 'proxmox-kernel-6.14';

export interface SecurityFix {
  readonly name: string;
  readonly to: string;
  readonly atMs: number;
  /** The kernel release that has the fix. */
  readonly kernel?: string;
}

const fixedPackages = ['libssl3t64', 'libxml2', 'sudo', 'libcurl4t64', 'libexpat1', 'libgnutls30t64', 'libtiff6'];
const pointRelease = { bash: '5.2.37', libc6: '2.41', systemd: '257.9', tzdata: '2026c' };
const proxmoxPackages = { 'pve-manager': '9.1', 'qemu-server': '9.1', 'pve-container': '6.1', 'libpve-storage-perl': '9.1' };

export class Repositories {
  onFixMissing: (system: SimNode, fix: SecurityFix) => void = () => undefined;
  readonly #world: World;
  /** It includes a node that has left the cluster for a while. */
  readonly #nodes: readonly SimNode[];
  /** The newest version of each package that a machine's repositories offer. */
  readonly #offers = new Map<SimNode, Map<string, PackageSpec>>();
  readonly #fixes = new Map<SimNode, readonly SecurityFix[]>();
  #serial = 100;

  constructor(world: World) {
    this.#world = world;
    this.#nodes = world.nodes;
    world.log.listen(({ event }) => {
      if (event.type === 'apt.started' && event.what === 'update') this.offerTo(world.node(event.node));
    });
  }

  /** The rates are estimates for Debian 13 and Proxmox's no-subscription repository. Their periods let releases meet every weekday. */
  startReleases(offsetDays = 0): void {
    const { nodes, timers } = this.#world;
    repeatDaily(timers, '15:00', (today) => {
      const day = today + offsetDays;
      const serial = ++this.#serial;
      if (day % 8 === 5) this.publishSecurityFix(fixedPackages[day % fixedPackages.length] ?? '');
      if (day % 64 === 29)
        for (const [name, version] of Object.entries(pointRelease))
          this.publish(this.listSystems(), { name, to: `${version}-${serial}`, origin: 'Debian:13.2/stable' });
      for (const [index, [name, version]] of Object.entries(proxmoxPackages).entries())
        if (day % 15 === index * 4) this.publish(nodes, { name, to: `${version}.${serial}` });
      if (day % 40 === 25) this.publish(nodes, { name: 'pve-qemu-kvm', to: `10.1.${serial}-1` });
      if (day % 17 === 4) this.publishKernel();
    });
  }

  publish(systems: readonly SimNode[], release: PackageSpec): void {
    for (const system of systems) {
      if (!system.apt.installed.has(release.name)) system.apt.installed.set(release.name, '0.9-1');
      this.#getOffers(system).set(release.name, release);
    }
  }

  /** Publishes a fix that installs cleanly. */
  publishSecurityFix(name: string, systems = this.listSystems()): void {
    const serial = ++this.#serial;
    const fix: SecurityFix = { name, to: `3.5.4-${serial}`, atMs: this.#world.timers.now() };
    this.publish(systems, { name, to: fix.to, origin: securityOrigin, changelog: [`CVE-2026-${10_000 + serial}`] });
    for (const system of systems) {
      this.#fixes.set(system, [...(this.#fixes.get(system) ?? []), fix]);
      this.onFixMissing(system, fix);
    }
  }

  /** Takes back the fixes that a backup from that time lacks. */
  revertFixes(system: SimNode, backupAtMs: number): void {
    for (const fix of this.#fixes.get(system) ?? []) {
      if (fix.atMs < backupAtMs || !isFixInstalled(system, fix)) continue;
      system.apt.installed.set(fix.name, '3.5.4-1');
      this.onFixMissing(system, fix);
    }
  }

  findOldestMissingFix(system: SimNode): SecurityFix | undefined {
    return this.#fixes.get(system)?.find((fix) => !isFixInstalled(system, fix));
  }

  /** Lets the machine's next refresh find the newest versions, also after a rollback has restored older package lists. */
  offerTo(system: SimNode): void {
    const { apt } = system;
    const isNew = ({ name, to, origin }: PackageSpec): boolean =>
      (origin !== securityOrigin || canSeeSecurityFixes(system)) &&
      apt.installed.get(name) !== to &&
      !apt.pending.some((known) => known.name === name && known.to === to);
    apt.unseen = [...this.#getOffers(system).values()].filter(isNew).map((release) => toSimPendingPackage(release, apt.installed));
    if (apt.unseen.every(({ kernel }) => kernel === undefined)) return;
    // The meta package depends only on the newest kernel. The older ones stay in the repository.
    apt.otherVersions.push(...apt.pending.filter(({ kernel }) => kernel !== undefined));
    apt.pending = apt.pending.filter(({ kernel }) => kernel === undefined);
  }

  /** Every kernel counts as a security fix. */
  publishKernel(): void {
    const kernel = `6.14.11-${++this.#serial}-pve`;
    const image = buildKernelPackageSpec(kernel);
    this.publish(this.#nodes, { name: kernelPackage, to: image.to, needs: [image.name] });
    for (const node of this.#nodes) {
      this.#getOffers(node).set('kernel image', image);
      this.onFixMissing(node, { name: kernelPackage, to: image.to, kernel, atMs: this.#world.timers.now() });
    }
  }

  listSystems(): readonly SimNode[] {
    return [...this.#nodes, ...this.#world.allMachines];
  }

  #getOffers(system: SimNode): Map<string, PackageSpec> {
    const offers = this.#offers.get(system) ?? new Map<string, PackageSpec>();
    this.#offers.set(system, offers);
    return offers;
  }
}

/** A machine without a security suite of its own release is never offered a fix, and apt reports no error. */
export function canSeeSecurityFixes({ repositories, files, codename }: SimNode): boolean {
  const [, release = codename] = /^VERSION_CODENAME=(\w+)$/m.exec(files.get('/etc/os-release') ?? '') ?? [];
  return repositories.some(({ suite }) => suite === `${release}-security`);
}

export function isFixInstalled({ apt }: SimNode, { name, to }: SecurityFix): boolean {
  return compareVersions(apt.installed.get(name) ?? '0', to) >= 0;
}
