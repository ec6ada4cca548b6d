/** Decides whether a node will come back from a reboot. */
import { formatList } from '../../model/text/format.ts';
import { listKernelsWithHeaders, type DkmsFacts } from '../../model/kernels/boot.ts';
import type { Finding } from '../../model/run/finding.ts';
import type { BootLoader, BootPartition, HostFacts } from '../../model/cluster/node.ts';
import { posixQuote, posixQuoteAll } from '../../model/text/posix-quote.ts';
import { cmd, rich } from '../../model/text/rich-text.ts';

export interface BootReadinessInput {
  readonly node: string;
  readonly facts: Pick<HostFacts, 'kernel' | 'dkms' | 'neededDisks' | 'diskUuids' | 'neededDevices' | 'fileSystems' | 'addressesOfName'>;
  /** The kernel of the next boot, if a pending upgrade or a kernel trial makes it differ from `facts.kernel.expected`. */
  readonly nextKernel?: string | undefined;
  /** The names of the packages that will be installed before the reboot. */
  readonly pendingPackages: readonly string[];
  /** If false, every obstacle is reported as a warning instead of a blocker. */
  readonly willReboot: boolean;
}

export interface BootFinding extends Finding {
  readonly check: 'boot-loader' | 'next-boot';
}

type Obstacle = Omit<BootFinding, 'subject'>;

/** Lists everything that may keep the node from booting. The node must not reboot if any of the findings is a blocker. */
export function assessBootReadiness(input: BootReadinessInput): readonly BootFinding[] {
  const obstacles = [
    ...checkEfiPartitions(input),
    ...checkFstabDisks(input),
    ...checkFstabDevices(input),
    ...checkOwnNameResolves(input),
    ...checkDkmsModules(input),
  ];
  return obstacles.map((obstacle) => ({ ...obstacle, subject: input.node, severity: input.willReboot ? obstacle.severity : 'warning' }));
}

/**
 * Describes the EFI partitions that lack a kernel, if there are any. The firmware may boot from any partition, so each needs it.
 * A partition that no longer exists is tolerated while another remains.
 */
export function describePartitionsLackingKernel(loader: BootLoader | undefined, kernel: string): string | undefined {
  if (loader?.kind !== 'managed') return undefined;
  const { partitions } = loader;
  const gone = listToleratedMissingPartitions(partitions);
  const lacking = partitions.filter((partition) => !partition.versions.includes(kernel) && !gone.includes(partition));
  if (lacking.length === 0) return undefined;
  const contents = formatList(lacking.map(({ uuid, versions }) => `${uuid} has ${versions.join(', ') || 'none'}`));
  return `missing on ${lacking.length} of ${partitions.length} EFI partitions: ${contents}`;
}

/** If all partitions are missing, it is unknown what the node would boot from, so none is tolerated. */
function listToleratedMissingPartitions(partitions: readonly BootPartition[]): readonly BootPartition[] {
  return partitions.every((partition) => partition.gone) ? [] : partitions.filter((partition) => partition.gone);
}

function checkEfiPartitions({ node, facts: { kernel }, nextKernel }: BootReadinessInput): readonly Obstacle[] {
  if (!kernel.known || kernel.value.loader?.kind !== 'managed') return [];
  // A kernel that is still to be installed cannot be on the partitions yet.
  const wanted = kernel.value.installed.find((release) => release === nextKernel) ?? kernel.value.expected;
  const lacking = describePartitionsLackingKernel(kernel.value.loader, wanted);
  const gone = listToleratedMissingPartitions(kernel.value.loader.partitions);
  const obstacles: Obstacle[] = [];
  if (lacking !== undefined)
    obstacles.push({
      check: 'boot-loader',
      severity: 'blocker',
      headline: `${node} may not boot kernel ${wanted}`,
      evidence: `it is ${lacking}`,
      advice: rich`on ${node}: ${cmd`proxmox-boot-tool refresh`}, then ${cmd`proxmox-boot-tool status`}`,
    });
  if (gone.length > 0)
    obstacles.push({
      check: 'boot-loader',
      severity: 'warning',
      headline: `an EFI partition of ${node} is missing, so the node can only boot from the remaining ones`,
      evidence: `listed, but missing: ${formatList(gone.map(({ uuid }) => uuid))}`,
      advice: rich`on ${node}: ${cmd`proxmox-boot-tool clean`}; then, for the new disk: ${cmd`proxmox-boot-tool format PARTITION`}, and ${cmd`proxmox-boot-tool init PARTITION`}`,
    });
  return obstacles;
}

function checkFstabDisks({ node, facts: { neededDisks, diskUuids, fileSystems } }: BootReadinessInput): readonly Obstacle[] {
  if (neededDisks === undefined) return [];
  if (!neededDisks.known) return [createUnknownObstacle(node, `which file systems ${node} needs to boot`, neededDisks.why)];
  // A mounted file system is evidently present, so its UUID need not be looked up.
  const mounted = new Set(fileSystems.known ? fileSystems.value.map(({ mountPoint }) => mountPoint) : undefined);
  const unmounted = neededDisks.value.filter(({ place }) => !mounted.has(place));
  if (unmounted.length === 0 || diskUuids === undefined) return [];
  if (!diskUuids.known) return [createUnknownObstacle(node, `whether the disks in /etc/fstab of ${node} are present`, diskUuids.why)];
  const present = new Set(diskUuids.value.map((uuid) => uuid.toLowerCase()));
  return unmounted
    .filter(({ uuid }) => !present.has(uuid.toLowerCase()))
    .map(({ place, uuid }) => createMissingDiskObstacle(node, place, `UUID ${uuid}`));
}

function checkFstabDevices({ node, facts: { neededDevices = [] } }: BootReadinessInput): readonly Obstacle[] {
  return neededDevices.flatMap(({ place, device, isPresent }) => {
    if (!isPresent.known) return [createUnknownObstacle(node, `whether the disk of ${place} on ${node} is present`, isPresent.why)];
    return isPresent.value ? [] : [createMissingDiskObstacle(node, place, device)];
  });
}

function createMissingDiskObstacle(node: string, place: string, disk: string): Obstacle {
  return {
    check: 'next-boot',
    severity: 'blocker',
    headline: `${node} would stop in emergency mode at its next boot`,
    evidence: `/etc/fstab mounts ${place} from ${disk}, but no such file system exists`,
    advice: rich`on ${node}: take ${place} out of /etc/fstab, or add nofail to its options; then: ${cmd`systemctl daemon-reload`}`,
  };
}

function checkOwnNameResolves({ node, facts: { addressesOfName } }: BootReadinessInput): readonly Obstacle[] {
  if (addressesOfName === undefined) return [];
  if (!addressesOfName.known) return [createUnknownObstacle(node, `whether ${node} can resolve its own name`, addressesOfName.why)];
  if (!addressesOfName.value.every((address) => address.startsWith('127.') || address === '::1')) return [];
  return [
    {
      check: 'next-boot',
      severity: 'blocker',
      headline: `/etc/pve would be missing on ${node} after its next boot`,
      evidence: `its own name resolves to ${addressesOfName.value.join(', ') || 'no address'} there, but pve-cluster needs a non-loopback address`,
      advice: rich`on ${node}: add its IP address and name to /etc/hosts, and verify with: ${cmd`getent ahosts ${node}`}`,
    },
  ];
}

/**
 * Checks that the DKMS modules exist for the next kernel. If the kernel headers are missing, DKMS skips the build without failing apt, and
 * the node would boot without the driver.
 */
function checkDkmsModules({ node, facts: { kernel, dkms }, nextKernel, pendingPackages }: BootReadinessInput): readonly Obstacle[] {
  if (dkms === undefined) return [];
  if (!dkms.known) return [createUnknownObstacle(node, `whether the DKMS modules of ${node} exist for its next kernel`, dkms.why)];
  if (!kernel.known) return [createUnknownObstacle(node, `for which kernel ${node} needs its DKMS modules`, kernel.why)];
  const { running, expected, installed } = kernel.value;
  const next = nextKernel ?? expected;
  const isKernelPending = !installed.includes(next);
  const hasHeaders = dkms.value.headers.includes(next);
  // Installing a kernel or its headers triggers a DKMS build, so the modules can only be checked after the upgrade.
  if (listKernelsWithHeaders(pendingPackages).includes(next) || (isKernelPending && hasHeaders)) return [];

  const { builds } = dkms.value;
  const isInstalledFor = (name: string, release: string) =>
    builds.some((build) => build.name === name && build.kernel === release && build.installed);
  // Builds for the running kernel are appended last, so that the map below keeps their version, which is known to work.
  const rows = [...builds, ...builds.filter((build) => build.kernel === running)];
  return [...new Map(rows.map(({ name, version }) => [name, version]))].flatMap(([name, version]): readonly Obstacle[] => {
    const isAvailableNow = isInstalledFor(name, running);
    const isInUse = isLoaded(name, isAvailableNow, dkms.value);
    if (isInstalledFor(name, next) || !(isInUse || isAvailableNow)) return [];
    const usage = isInUse ? `${name} is in use` : `${name} is not loaded now`;
    const cause = hasHeaders ? 'dkms status does not list it as installed for that kernel' : `${getHeaderPackage(next)} is not installed`;
    const install = cmd`apt install ${posixQuoteAll([...getSeriesHeaderPackage(next), getHeaderPackage(next)])}`;
    const build = cmd`dkms install --force ${posixQuote(`${name}/${version}`)} -k ${posixQuote(next)} && update-initramfs -u -k ${posixQuote(next)}`;
    const fix = isKernelPending ? install : hasHeaders ? build : cmd`${install} && ${build}`;
    // A next kernel that is installed but not the default was selected for a one-time trial boot. Resuming the run would select that kernel
    // again, so the user must cancel the run before pinning the old one.
    const cancel = isKernelPending || next === expected ? '' : rich`${cmd`proxroll cancel`}, then `;
    const pinCommand = cmd`proxmox-boot-tool kernel pin ${posixQuote(running)} && proxmox-boot-tool refresh`;
    const pin = next === running ? '' : rich`; or stay on the running kernel: ${cancel}${pinCommand}`;
    return [
      {
        check: 'next-boot',
        // While the kernel is not installed yet, the missing module is only a prediction, so it is reported as a warning. DKMS may still
        // build the module against headers that were installed manually.
        severity: isInUse && !isKernelPending ? 'blocker' : 'warning',
        headline: `${node} would boot kernel ${next} without the DKMS module ${name}`,
        evidence: `${usage}, and ${cause}${isInUse && isKernelPending ? '; a run would pause before the reboot' : ''}`,
        advice: rich`on ${node}: ${fix}${pin}; or, if the module is not needed: ${cmd`dkms remove ${posixQuote(`${name}/${version}`)} --all`}`,
        // A missing ZFS module gets no key, so `--accept` cannot override it: without the module, the node could not import its pools.
        ...(name === 'zfs' ? {} : { key: { kind: 'dkms', names: [`${name}@${next}`] } }),
      },
    ];
  });
}

/**
 * Returns true if a kernel module of this DKMS package is loaded. Names are matched partially, because they can differ: `realtek-r8125`
 * builds `r8125`, and Debian's `nvidia-current` is loaded as `nvidia`.
 */
function isLoaded(dkmsName: string, isAvailableNow: boolean, { modules, loaded }: DkmsFacts): boolean {
  const files = modules.filter((module) => module.dkmsName === dkmsName).map(({ module }) => module);
  // If the module's file names are unknown, it cannot be shown to be unused, so it counts as loaded.
  if (isAvailableNow && files.length === 0) return true;
  const names = [dkmsName, ...files].map((name) => `_${name.replaceAll('-', '_')}_`);
  return loaded.some((name) => names.some((candidate) => candidate.includes(`_${name}_`)));
}

function getHeaderPackage(kernel: string): string {
  return `${kernel.endsWith('-pve') ? 'proxmox' : 'linux'}-headers-${kernel}`;
}

/** Returns the meta package, such as `proxmox-headers-6.14`, that also installs the headers of future kernels in the same series. */
function getSeriesHeaderPackage(kernel: string): readonly string[] {
  return kernel.endsWith('-pve') ? [`proxmox-headers-${kernel.split('.', 2).join('.')}`] : [];
}

function createUnknownObstacle(node: string, question: string, why: string): Obstacle {
  return {
    check: 'next-boot',
    severity: 'unknown',
    headline: `cannot determine ${question}`,
    evidence: why,
    advice: rich`fix the failing command on ${node}, then: ${cmd`proxroll check`}`,
  };
}
