/** Explains the findings of `proxroll check --release`, for nodes and guests. */
import type { ProblemCodeExplanation } from '../../../model/run/finding.ts';
import { cmd, rich } from '../../../model/text/rich-text.ts';

export const releaseCheckExplanations = {
  pve8to9: {
    means: "Proxmox's checklist `pve8to9 --full` reports a problem on a node, or its report is missing or incomplete.",
    fix: rich`Do what the message says, then repeat ${cmd`proxroll check --release 9`}. A finding with an id can be accepted with \`--accept ID\`.`,
    more: 'Failures block the upgrade, and so do the warnings about boot loaders, free space, udev rules, `/etc/sysctl.conf` and shared LVM. You must decide about DKMS modules, NVIDIA vGPU, old machine versions, `lxc.cgroup` keys and roles with `VM.Monitor`. Warnings that are expected, such as running guests, are omitted. `pve8to9` briefly mounts stopped containers.',
  },
  'release-version': {
    means:
      'A node cannot be upgraded yet: it lacks updates of Proxmox VE 8.4, it has `patch: false` under `nodes`, or its state is unknown. A guest cannot be inspected, or does not run plain Debian 12.',
    fix: rich`Install the updates with ${cmd`proxroll run`}. While the nodes run different releases, drain the node and use ${cmd`apt-get dist-upgrade`} instead.`,
  },
  'release-ceph': {
    means: 'Ceph is older than 19.2 (Squid), or the upgrade would change its release. Proxmox VE 8 and 9 have only Squid in common.',
    fix: 'Upgrade Ceph to Squid while all nodes run Proxmox VE 8, in the order that the finding gives.',
  },
  'release-sources': {
    means: 'A repository does not work with Debian 13 (trixie), or apt 3 will not accept its key or signature.',
    fix: 'Correct or disable the entry. If you accept a third-party repository that has no `trixie`, the printed commands disable it.',
    more: 'proxroll tries the new repositories in a temporary directory. It keeps mirrors, options and components, disables backports, and renames `pvetest`, `ceph-quincy` and `ceph-reef`. It changes a third-party entry only if its suite is `bookworm`.',
  },
  'release-packages': {
    means: 'The simulated upgrade fails, removes packages, leaves some behind, or does not reach the new release.',
    fix: 'Add the missing repository, release held packages with `apt-mark unhold`, and remove pins and `linux-image-amd64`.',
  },
  'release-space': {
    means:
      'The root file system of a node has less than the 5 GB that the upgrade requires, or the 10 GB that are recommended. A guest needs what apt announces, and 300 MB more.',
    fix: rich`Free up space, for example with ${cmd`apt-get clean`} and ${cmd`apt autoremove`}.`,
  },
  'release-sysctl': {
    means: '`/etc/sysctl.conf` contains settings. Debian 13 renames that file and no longer reads it.',
    fix: 'Move the settings to a file in `/etc/sysctl.d`.',
  },
  'release-interfaces': {
    means: 'A network interface in `/etc/network/interfaces` may get another name from the new kernel or systemd.',
    fix: rich`Pin the names on Proxmox VE 8 with ${cmd`pve-network-interface-pinning generate`}, and reboot. In a VM, use a \`.link\` file. If you have console access, you can accept the finding instead.`,
    more: "After the upgrade, proxroll asks the new udev for each name. It cannot foresee changes that come from the new kernel's drivers.",
  },
  'release-unfinished': {
    means: 'The upgrade of a node or guest is still running, or was interrupted.',
    fix: 'Do not reboot it. Repeat the check, and finish the upgrade with the commands that it prints.',
    more: 'If proxroll itself does not start after a power failure, run `dpkg --configure -a; apt-get -f install` on its node first.',
  },
  'release-host': {
    means:
      'A guest can have neither a snapshot nor a complete backup, a node is too old to start a container with Debian 13, or the container lacks the feature `nesting`.',
    fix: 'Add a storage for backups, patch the node, or turn nesting on and restart the container.',
    more: 'A node needs pve-container 5.3.1 on Proxmox VE 8, or 6.0.10 on 9. You can accept the finding for a node that the container never moves to.',
  },
  'release-applications': {
    means:
      "Something in a guest depends on Debian 12's Python, PHP or PostgreSQL, or needs preparation according to Debian's release notes.",
    fix: 'Make the repair that the finding describes, inside the guest. After the upgrade, the same check lists those that remain.',
    more: 'Virtual environments are searched eight levels deep, on the file systems of `/`, `/opt`, `/srv`, `/home`, `/var` and `/usr/local`. Each is listed while it has the folder `lib/python3.11`, which the printed repair renames last. If pip cannot install a module, correct its line in `modules-3.11.txt`, and repeat the last two commands. If PostgreSQL 17 has created an empty cluster of the same name, drop that before you move the data.',
  },
  'release-boot': {
    means: 'An upgraded node would not boot the new kernel, or has new versions of configuration files that you had changed.',
    fix: 'Create the missing initrd or unpin the old kernel before you reboot. Merge what you need from the `.dpkg-dist` and `.ucf-dist` files.',
  },
} as const satisfies Readonly<Record<string, ProblemCodeExplanation>>;

export type ReleaseCheckName = keyof typeof releaseCheckExplanations;
