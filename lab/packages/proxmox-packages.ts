/**
 * These stub packages have the real names and dependencies of Proxmox VE, and just enough content to be installed and upgraded.
 * `v1` is preinstalled. `v2` is the upgrade, and its new kernel requires a reboot. The version numbers are realistic but not an
 * exact copy of any release.
 */
import type { Suite } from '../suite.ts';

export type ReleaseName = 'v1' | 'v2';

export interface PackageFile {
  readonly path: string;
  readonly text: string | Buffer;
  readonly executable?: boolean;
}

export interface DebianPackage {
  readonly name: string;
  readonly version: string;
  readonly depends?: readonly string[];
  readonly conflicts?: readonly string[];
  /** Additional lines for the control file. */
  readonly control?: readonly string[];
  readonly files?: readonly PackageFile[];
  /** The symbolic links that the package contains. */
  readonly links?: readonly (readonly [path: string, target: string])[];
  readonly conffiles?: readonly string[];
  /** Shell commands that postinst runs only on a booted host. */
  readonly configure?: string;
  /** Shell commands that postinst always runs, even in a chroot. */
  readonly always?: string;
}

interface Versions {
  readonly proxmoxVe: string;
  readonly manager: string;
  readonly qemuServer: string;
  readonly container: string;
  readonly cluster: string;
  readonly ha: string;
  readonly qemu: string;
  readonly firewall: string;
  readonly defaultKernel: string;
  readonly kernel: string;
}

const versions: Readonly<Record<Suite, Readonly<Record<ReleaseName, Versions>>>> = {
  trixie: {
    v1: {
      proxmoxVe: '9.0.0',
      manager: '9.0.5',
      qemuServer: '9.0.18',
      container: '6.0.9',
      cluster: '9.0.6',
      ha: '5.0.4',
      qemu: '10.0.2-4',
      firewall: '6.0.3',
      defaultKernel: '2.0.0',
      kernel: '6.14.8-2',
    },
    v2: {
      proxmoxVe: '9.0.1',
      manager: '9.0.11',
      qemuServer: '9.0.23',
      container: '6.0.13',
      cluster: '9.0.7',
      ha: '5.0.5',
      qemu: '10.0.2-5',
      firewall: '6.0.4',
      defaultKernel: '2.0.1',
      kernel: '6.14.11-4',
    },
  },
  bookworm: {
    v1: {
      proxmoxVe: '8.4.0',
      manager: '8.4.1',
      qemuServer: '8.3.12',
      container: '5.2.6',
      cluster: '8.1.0',
      ha: '4.0.6',
      qemu: '9.2.0-5',
      firewall: '5.1.1',
      defaultKernel: '1.1.0',
      kernel: '6.8.12-10',
    },
    v2: {
      proxmoxVe: '8.4.1',
      manager: '8.4.14',
      qemuServer: '8.4.4',
      container: '5.3.3',
      cluster: '8.1.2',
      ha: '4.0.7',
      qemu: '9.2.0-7',
      firewall: '5.1.2',
      defaultKernel: '1.1.1',
      kernel: '6.8.12-15',
    },
  },
};

/** Returns the kernel of a release as `uname -r` prints it. */
export function getKernelRelease(suite: Suite, release: ReleaseName): string {
  return `${versions[suite][release].kernel}-pve`;
}

export function getKernelPackageName(suite: Suite, release: ReleaseName): string {
  return `proxmox-kernel-${getKernelRelease(suite, release)}-signed`;
}

/** This folder on each host contains the stubs of the Proxmox programs. */
const labFolder = '/usr/local/lib/proxroll-lab';

/** This program forwards its arguments to the simulated cluster over a socket. */
const client = `${labFolder}/client`;

/** Returns all packages of one release, including the kernel. */
export function listProxmoxPackages(suite: Suite, release: ReleaseName): readonly DebianPackage[] {
  const version = versions[suite][release];
  const series = version.kernel.split('.').slice(0, 2).join('.');
  const kernelPackage = getKernelPackageName(suite, release);
  return [
    {
      name: 'proxmox-ve',
      version: version.proxmoxVe,
      depends: ['proxmox-default-kernel', 'pve-manager', 'qemu-server', 'pve-container', 'pve-ha-manager', 'pve-qemu-kvm', 'pve-firewall'],
    },
    {
      name: 'pve-manager',
      version: version.manager,
      depends: ['pve-cluster'],
      files: [
        buildDaemonUnit('pvedaemon', 'PVE API Daemon', 'After=pve-cluster.service'),
        buildDaemonUnit('pveproxy', 'PVE API Proxy Server', 'After=pve-cluster.service pvedaemon.service'),
        buildDaemonUnit('pvestatd', 'PVE Status Daemon', 'After=pve-cluster.service'),
        buildDaemonUnit('pvescheduler', 'Proxmox VE scheduler', 'After=pve-cluster.service'),
        guestsUnit,
        buildExecutableFile('/usr/bin/pveversion', pveversion),
      ],
      links: [
        ['/usr/bin/pvesh', client],
        ['/usr/bin/pvesr', client],
        ['/usr/sbin/pvesm', client],
        ['/usr/bin/vzdump', client],
      ],
      // As in the real package, the daemons reload while the tasks that they started keep running.
      configure: 'sleep 1\nsystemctl try-reload-or-restart pvedaemon pveproxy pvestatd pvescheduler',
    },
    { name: 'qemu-server', version: version.qemuServer, depends: ['pve-qemu-kvm'], links: [['/usr/sbin/qm', client]] },
    {
      name: 'pve-container',
      version: version.container,
      links: [
        ['/usr/sbin/pct', client],
        ['/usr/bin/lxc-attach', client],
      ],
    },
    {
      name: 'pve-cluster',
      version: version.cluster,
      depends: ['corosync'],
      files: [buildDaemonUnit('pve-cluster', 'The Proxmox VE cluster filesystem', 'Before=corosync.service')],
      links: [['/usr/bin/pvecm', client]],
      configure: 'systemctl try-restart pve-cluster',
    },
    {
      name: 'pve-ha-manager',
      version: version.ha,
      files: [
        buildDaemonUnit('pve-ha-crm', 'PVE Cluster HA Resource Manager Daemon', 'After=pve-cluster.service corosync.service'),
        buildDaemonUnit(
          'pve-ha-lrm',
          'PVE Local HA Resource Manager Daemon',
          'After=pve-cluster.service corosync.service pve-ha-crm.service',
        ),
      ],
      links: [['/usr/sbin/ha-manager', client]],
      configure: 'systemctl try-restart pve-ha-lrm pve-ha-crm',
    },
    { name: 'pve-qemu-kvm', version: version.qemu },
    {
      name: 'pve-firewall',
      version: version.firewall,
      files: [
        { path: '/etc/default/pve-firewall', text: `# options of the firewall daemon, written for ${version.firewall}\nDAEMON_OPTS=""\n` },
      ],
      conffiles: ['/etc/default/pve-firewall'],
    },
    { name: 'proxmox-default-kernel', version: version.defaultKernel, depends: [`proxmox-kernel-${series}`] },
    { name: `proxmox-kernel-${series}`, version: version.kernel, depends: [kernelPackage] },
    {
      name: kernelPackage,
      version: version.kernel,
      files: [{ path: `/boot/vmlinuz-${version.kernel}-pve`, text: `kernel ${version.kernel}-pve\n` }],
      // The initrd is generated during installation, as update-initramfs would do.
      always: `echo initrd >/boot/initrd.img-${version.kernel}-pve`,
    },
    {
      name: 'proxmox-kernel-helper',
      version: suite === 'trixie' ? '9.0.4' : '8.1.1',
      files: [buildExecutableFile('/usr/sbin/proxmox-boot-tool', bootTool)],
    },
    {
      name: 'zfsutils-linux',
      version: suite === 'trixie' ? '2.3.4-pve1' : '2.2.7-pve2',
      files: [buildExecutableFile('/usr/sbin/zpool', "#!/bin/sh\n# No pool in the lab.\necho 'no pools available'\n")],
    },
  ];
}

function buildDaemonUnit(name: string, description: string, order: string): PackageFile {
  const text = `[Unit]
Description=${description}
${order}
[Service]
ExecStart=/usr/bin/sleep infinity
ExecReload=/bin/true
[Install]
WantedBy=multi-user.target
`;
  return { path: `/usr/lib/systemd/system/${name}.service`, text };
}

const guestsUnit: PackageFile = {
  path: '/usr/lib/systemd/system/pve-guests.service',
  text: `[Unit]
Description=PVE guests
After=pve-cluster.service corosync.service pvedaemon.service pveproxy.service pvestatd.service
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=/bin/true
[Install]
WantedBy=multi-user.target
`,
};

function buildExecutableFile(path: string, text: string): PackageFile {
  return { path, text, executable: true };
}

/** This stub prints the version that is really installed and the running kernel. The commit hash is made up. */
const pveversion = `#!/bin/sh
version=$(dpkg-query -W -f='\${Version}' pve-manager)
echo "pve-manager/$version/0123456789abcdef (running kernel: $(uname -r))"
`;

const bootTool = `#!/bin/sh
# The form of the real one, for a host that boots by plain GRUB. Only an emulated node has a GRUB whose menu must follow the pin.
apply_pin() {
  [ -x /usr/sbin/update-grub ] || return 0
  settings=/etc/default/grub.d/proxmox-kernel-pin.cfg
  rm -f $settings
  if [ -n "$1" ]; then
    device=$(grep -o "gnulinux-advanced-[^']*'" /boot/grub/grub.cfg | cut -d - -f 3- | tr -d "'")
    mkdir -p /etc/default/grub.d
    echo "GRUB_DEFAULT='gnulinux-advanced-$device>gnulinux-$1-advanced-$device'" >$settings
  fi
  update-grub
}
case "$1 $2" in
'kernel list')
  echo 'Manually selected kernels:'
  echo 'None.'
  echo
  echo 'Automatically selected kernels:'
  find /boot -maxdepth 1 -name 'vmlinuz-*-pve' -printf '%f\\n' | sed 's/^vmlinuz-//' | sort -V
  if [ -s /etc/kernel/proxmox-boot-pin ]; then
    echo
    echo 'Pinned kernel:'
    cat /etc/kernel/proxmox-boot-pin
  fi
  ;;
'kernel pin')
  if [ ! -e "/boot/vmlinuz-$3" ]; then
    echo "E: no kernel image found in /boot for '$3', not setting default." >&2
    exit 1
  fi
  mkdir -p /etc/kernel && echo "$3" >/etc/kernel/proxmox-boot-pin && echo "Setting '$3' as grub default entry and running update-grub." && apply_pin "$3"
  ;;
'kernel unpin')
  rm -f /etc/kernel/next-boot-pin /etc/kernel/proxmox-boot-pin && echo 'Reset default grub entry and running update-grub.' && apply_pin ''
  ;;
'refresh ')
  echo "Running hook script 'zz-proxmox-boot'.."
  ;;
*)
  echo 'E: /etc/kernel/proxmox-boot-uuids does not exist.' >&2
  exit 2
  ;;
esac
`;
