/** The stub packages of the `bad-updates` proof. Their dependencies and source names are those of Proxmox's kernel packages. */
import { getKernelRelease, listProxmoxPackages, type DebianPackage } from '../../packages/proxmox-packages.ts';
import type { Suite } from '../../suite.ts';

export const firmwarePackage = 'pve-edk2-firmware-ovmf';
export const firmwareVersions = { good: '4.2023.08-4', bad: '4.2025.02-1', fixed: '4.2025.02-3' } as const;

/** `skipped` lies between the good and the bad kernel. No node has booted it, so it may have the same fault. */
export type KernelRole = 'good' | 'skipped' | 'bad' | 'fixed' | 'nextSeries';

const laterKernels: Readonly<Record<Suite, Readonly<Record<Exclude<KernelRole, 'good'>, string>>>> = {
  trixie: { skipped: '6.14.11-3-pve', bad: '6.14.11-4-pve', fixed: '6.14.11-5-pve', nextSeries: '6.17.2-1-pve' },
  bookworm: { skipped: '6.8.12-14-pve', bad: '6.8.12-15-pve', fixed: '6.8.12-16-pve', nextSeries: '6.11.11-2-pve' },
};

/** Returns each kernel as `uname -r` prints it. */
export function getKernels(suite: Suite): Readonly<Record<KernelRole, string>> {
  return { good: getKernelRelease(suite, 'v1'), ...laterKernels[suite] };
}

export function getKernelSeries(kernel: string): string {
  return kernel.split('.').slice(0, 2).join('.');
}

/** Returns a package of the lab's ordinary release `v1` or `v2`. */
export function getStubPackage(suite: Suite, release: 'v1' | 'v2', name: string): DebianPackage {
  const found = listProxmoxPackages(suite, release).find((each) => each.name === name);
  if (found === undefined) throw new Error(`the lab has no stub for ${name}`);
  return found;
}

export function listPreinstalledPackages(suite: Suite): readonly DebianPackage[] {
  const { good } = getKernels(suite);
  const { version } = getStubPackage(suite, 'v1', 'proxmox-default-kernel');
  return [
    ...listProxmoxPackages(suite, 'v1'),
    { name: firmwarePackage, version: firmwareVersions.good },
    ...listHeaderPackages(good),
    { name: 'proxmox-default-headers', version, depends: [`proxmox-headers-${getKernelSeries(good)}`] },
  ];
}

/** The new qemu-server needs the bad firmware, so apt would remove Proxmox VE if the firmware went back alone. */
export function listBadPackages(suite: Suite): readonly DebianPackage[] {
  const { skipped, bad } = getKernels(suite);
  return [
    ...listKernelPackages(skipped),
    ...listKernelPackages(bad),
    { name: firmwarePackage, version: firmwareVersions.bad },
    { ...getStubPackage(suite, 'v2', 'qemu-server'), depends: ['pve-qemu-kvm', `${firmwarePackage} (>= ${firmwareVersions.bad})`] },
  ];
}

export function listFixedPackages(suite: Suite): readonly DebianPackage[] {
  return [...listKernelPackages(getKernels(suite).fixed), { name: firmwarePackage, version: firmwareVersions.fixed }];
}

export function listNextSeriesPackages(suite: Suite): readonly DebianPackage[] {
  const { nextSeries } = getKernels(suite);
  const series = getKernelSeries(nextSeries);
  const { version } = getStubPackage(suite, 'v2', 'proxmox-default-kernel');
  return [
    ...listKernelPackages(nextSeries),
    { name: 'proxmox-default-kernel', version, depends: [`proxmox-kernel-${series}`] },
    { name: 'proxmox-default-headers', version, depends: [`proxmox-headers-${series}`] },
  ];
}

export function listKernelPackages(kernel: string): readonly DebianPackage[] {
  const [series, version] = [getKernelSeries(kernel), kernel.replace(/-pve$/, '')];
  const image = `proxmox-kernel-${kernel}-signed`;
  return [
    { name: `proxmox-kernel-${series}`, version, depends: [image] },
    {
      name: image,
      version,
      control: [`Source: proxmox-kernel-signed-${series}`],
      files: [{ path: `/boot/vmlinuz-${kernel}`, text: `kernel ${kernel}\n` }],
      always: `echo initrd >/boot/initrd.img-${kernel}`,
    },
    ...listHeaderPackages(kernel),
  ];
}

function listHeaderPackages(kernel: string): readonly DebianPackage[] {
  const [series, version] = [getKernelSeries(kernel), kernel.replace(/-pve$/, '')];
  const control = [`Source: proxmox-kernel-${series}`];
  return [
    { name: `proxmox-headers-${series}`, version, control, depends: [`proxmox-headers-${kernel}`] },
    { name: `proxmox-headers-${kernel}`, version, control },
  ];
}
