/**
 * Checks an upgraded node before its reboot. The boot loader packages are covered by `pve8to9`, and DKMS modules and EFI partitions by the
 * checks that precede every reboot.
 */
import type { KernelFacts } from '../../../model/cluster/node.ts';
import { compareVersions } from '../../../model/packages/version.ts';
import { formatList, formatShortList, pluralize } from '../../../model/text/format.ts';
import { toSingleLine } from '../../../model/text/untrusted-text.ts';
import type { FactsBeforeReboot, InterfaceAtNextBoot, NodeReleaseFacts } from './inspect-node.ts';
import { isKernelOfOldRelease } from './phase.ts';
import { buildUnknownProblem, type ReleaseProblem } from './problems.ts';
import { enterpriseSourcesPath } from './steps.ts';
import { posixQuote } from '../../../model/text/posix-quote.ts';
import { cmd, rich } from '../../../model/text/rich-text.ts';

type UpgradedNode = Pick<NodeReleaseFacts, 'kernel' | 'installed'>;

export function checkBeforeReboot(node: UpgradedNode, facts: FactsBeforeReboot): readonly ReleaseProblem[] {
  const { interfaces } = facts;
  return [
    ...checkNextKernel(node),
    ...(interfaces.known
      ? interfaces.value.flatMap(checkInterfaceKeepsName)
      : [buildUnknownProblem('release-interfaces', 'cannot tell whether the network interfaces keep their names', interfaces.why)]),
    ...checkRenamedSysctlConf(facts),
    ...checkUnmergedConffiles(facts),
  ];
}

function checkNextKernel({ kernel, installed }: UpgradedNode): readonly ReleaseProblem[] {
  const releases = Object.keys(installed).flatMap((name) => /^proxmox-kernel-(\d.*-pve)(?:-signed)?$/.exec(name)?.[1] ?? []);
  const [newest] = releases.sort((a, b) => compareVersions(b, a));
  if (newest === undefined || kernel.installed.includes(newest))
    return isKernelOfOldRelease(kernel.expected) ? [describeOldKernel(kernel)] : [];
  return [
    {
      check: 'release-boot',
      severity: 'blocker',
      headline: `kernel ${newest} cannot boot`,
      evidence: `/boot/vmlinuz-${newest} or /boot/initrd.img-${newest} is missing`,
      advice: rich`check the free space in /boot, then: ${cmd`update-initramfs -c -k ${posixQuote(newest)} && update-grub`}`,
    },
  ];
}

function describeOldKernel({ expected, pinned }: KernelFacts): ReleaseProblem {
  return {
    check: 'release-boot',
    severity: 'blocker',
    headline: 'the next boot would use a kernel of Proxmox VE 8',
    evidence: `${expected} is ${pinned ? 'pinned' : 'the newest kernel in /boot'}`,
    advice: pinned
      ? rich`${cmd`proxmox-boot-tool kernel unpin && proxmox-boot-tool refresh`}, or reset GRUB_DEFAULT in /etc/default/grub`
      : cmd`apt-get install proxmox-default-kernel`,
    key: { kind: 'old-kernel', names: [expected] },
  };
}

function checkInterfaceKeepsName({ name, isPinned, nextName = name, candidateNames }: InterfaceAtNextBoot): readonly ReleaseProblem[] {
  // udev may answer with the current name of an interface that it has already renamed. The name must therefore also be one of those that
  // the new udev derives from the hardware.
  const isNoLongerDerived = !isPinned && /^(en|ib|wl)[opsP]\d/.test(name) && candidateNames.length > 0 && !candidateNames.includes(name);
  if (nextName === name && !isNoLongerDerived) return [];
  const newName = nextName === name ? toSingleLine(`one of ${candidateNames.join(', ')}`, 200) : nextName;
  return [
    {
      check: 'release-interfaces',
      severity: 'blocker',
      headline: `${name} will get another name at the next boot, which may take the node offline`,
      evidence: `/etc/network/interfaces names ${name}, but udev now chooses ${newName}`,
      advice: rich`pin the name ${name} with a .link file in /etc/systemd/network and run ${cmd`update-initramfs -u -k all`}, or change the name in /etc/network/interfaces`,
      key: { kind: 'renamed-interface', names: [name] },
    },
  ];
}

export function checkRenamedSysctlConf({
  renamedSysctlKeys: keys,
}: Pick<FactsBeforeReboot, 'renamedSysctlKeys'>): readonly ReleaseProblem[] {
  if (!keys.known) return [buildUnknownProblem('release-sysctl', 'cannot read /etc/sysctl.conf.dpkg-bak', keys.why)];
  if (keys.value.length === 0) return [];
  return [
    {
      check: 'release-sysctl',
      severity: 'blocker',
      headline: 'kernel settings would be lost at the next boot',
      evidence: `the upgrade renamed /etc/sysctl.conf to /etc/sysctl.conf.dpkg-bak, which sets ${formatShortList(keys.value)}`,
      advice: cmd`cat /etc/sysctl.conf.dpkg-bak >>/etc/sysctl.d/99-local.conf && rm /etc/sysctl.conf.dpkg-bak`,
    },
  ];
}

function checkUnmergedConffiles({ unmergedConffiles: files }: FactsBeforeReboot): readonly ReleaseProblem[] {
  const warning = {
    check: 'release-boot',
    severity: 'warning',
    advice: 'compare each with the file beside it, and merge what you need',
  } as const;
  if (!files.known) return [{ ...warning, headline: 'cannot list the .dpkg-dist and .ucf-dist files in /etc', evidence: files.why }];
  // Each entry ends with the time of the file's last change.
  const allPaths = files.value.map((entry) => toSingleLine(entry.slice(0, entry.lastIndexOf(' ')), 200));
  // The printed commands disable this source on purpose, and merging the packaged version would enable it.
  const paths = allPaths.filter((path) => path !== `${enterpriseSourcesPath}.dpkg-dist`);
  if (paths.length === 0) return [];
  const headline = `the upgrade kept your version of ${pluralize(paths.length, 'configuration file')}`;
  return [{ ...warning, headline, evidence: `the new versions are in ${formatList(paths)}` }];
}
