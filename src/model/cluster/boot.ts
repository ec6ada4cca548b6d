/** What decides whether a node comes back from a reboot, apart from its kernels. */

/** One row of `dkms status`. */
export interface DkmsBuild {
  /** The name that DKMS uses, which need not be that of a kernel module. */
  readonly name: string;
  readonly version: string;
  /** Missing if the source is registered but not built for any kernel. */
  readonly kernel?: string;
  /** The kernel can load it. False if it is only built, or if DKMS finds its files missing or changed. */
  readonly installed: boolean;
}

export interface DkmsFacts {
  readonly builds: readonly DkmsBuild[];
  /** The kernel modules that DKMS has built, named like their files. */
  readonly modules: readonly { readonly dkmsName: string; readonly module: string }[];
  /** The loaded modules that were built outside the kernel's source tree, as all DKMS modules are. */
  readonly loaded: readonly string[];
  /** The kernels whose header packages are installed. */
  readonly headers: readonly string[];
}

export interface BlockDevice {
  readonly name: string;
  /** As lsblk names it: `disk`, `part`, `lvm`, `raid1`, `crypt`, `mpath`, … */
  readonly type: string;
  readonly holdsRoot: boolean;
}

/** The kernels for which these packages contain the headers: `6.14.8-2-pve` for `proxmox-headers-6.14.8-2-pve`. */
export function listKernelsWithHeaders(packages: readonly string[]): readonly string[] {
  return packages.flatMap((name) => /^(?:proxmox|pve|linux)-headers-(\d+\.\d+\.\d[^:]*)/.exec(name)?.[1] ?? []);
}
