/** Decides what each warning and failure of `pve8to9` means for the upgrade. The tool has no codes, so its messages are matched by text. */
import type { HostFacts, KernelFacts } from '../../../model/cluster/node.ts';
import type { Pve8to9Message } from '../clients/release-upgrade/pve8to9.ts';
import type { ReleaseCheckName } from './explanations.ts';
import { formatFailedServicesStart, startableServices } from './failed-services.ts';
import type { NodeReleaseFacts } from './inspect-node.ts';
import { isBeforeUpgrade, type ReleasePhase } from './phase.ts';
import { buildUnknownProblem, type ReleaseProblem } from './problems.ts';
import { releaseCheckCommand } from '../../../model/cluster/supported-upgrade.ts';
import { cmd, rich, type RichText } from '../../../model/text/rich-text.ts';

type Verdict =
  | { readonly kind: 'expected' }
  | { readonly kind: 'block' | 'warn'; readonly advice: RichText }
  /** The finding blocks until the administrator accepts it. `name` is the last part of its id. */
  | { readonly kind: 'ask'; readonly name: string; readonly advice: RichText };

interface ChecklistRule {
  readonly level: 'WARN' | 'FAIL';
  readonly pattern: RegExp;
  /** The message is dropped if this check of proxroll's own has reported the same problem. */
  readonly duplicateOf?: ReleaseCheckName;
  /** Returns `undefined` to treat the message like one that no rule matches. */
  readonly judge: (node: ChecklistNode) => Verdict | undefined;
}

type ChecklistNode = Pick<NodeReleaseFacts, 'phase' | 'checklist'> & {
  readonly kernel: Pick<KernelFacts, 'loader'>;
  readonly host: Pick<HostFacts, 'services'>;
};

/** This replaces the `systemd-boot` meta package, which on Debian 13 would take over the boot loader from proxmox-boot-tool. */
export const replaceSystemdBootCommand = cmd`apt-get -y install systemd-boot-efi systemd-boot-tools && apt-get -y remove systemd-boot`;

export function usesManagedSystemdBoot({ loader }: Pick<KernelFacts, 'loader'>): boolean {
  return loader?.kind === 'managed' && loader.grub !== true;
}

const block = (advice: RichText) => (): Verdict => ({ kind: 'block', advice });
const ask = (name: string, advice: string) => (): Verdict => ({ kind: 'ask', name, advice });
const expectedIn =
  (...phases: readonly ReleasePhase[]) =>
  ({ phase }: ChecklistNode): Verdict | undefined =>
    phases.includes(phase) ? { kind: 'expected' } : undefined;
const alwaysExpected = (): Verdict => ({ kind: 'expected' });

const rules: readonly ChecklistRule[] = [
  // Draining a node moves its guests and sets noout for its OSDs.
  { level: 'WARN', pattern: /^\d+ running guest\(s\) detected|^'noout' flag not set/, judge: alwaysExpected },
  {
    level: 'WARN',
    pattern: /is booted, missing reboot|^unexpected running and installed kernel|FUSE 2 library/,
    judge: expectedIn('upgraded'),
  },
  {
    level: 'WARN',
    pattern: /^updates for the following packages/,
    duplicateOf: 'release-version',
    judge: expectedIn('sources-switched'),
  },
  // The printed commands rename the component.
  { level: 'WARN', pattern: /legacy spelling 'pvetest'/, judge: expectedIn('not-started', 'drained') },
  { level: 'WARN', pattern: /grub-efi-amd64 meta-package not installed/, judge: block(cmd`apt-get install grub-efi-amd64`) },
  { level: 'WARN', pattern: /^Removable bootloader found/, judge: block('run the two commands that pve8to9 names') },
  {
    level: 'WARN',
    pattern: /^Less than 5 GB free/,
    duplicateOf: 'release-space',
    judge: ({ phase }) => (isBeforeUpgrade(phase) ? { kind: 'block', advice: 'free up space on the root file system' } : undefined),
  },
  {
    level: 'WARN',
    pattern: /70-persistent-net\.rules/,
    judge: block('replace that file with .link files, which pve-network-interface-pinning generate writes, and reboot the drained node'),
  },
  {
    level: 'WARN',
    pattern: /'\/etc\/sysctl\.conf' contains settings/,
    duplicateOf: 'release-sysctl',
    judge: block('move the settings to a file in /etc/sysctl.d'),
  },
  {
    level: 'WARN',
    pattern: /autoactivation/,
    judge: block(cmd`/usr/share/pve-manager/migrations/pve-lvm-disable-autoactivation --assume-yes`),
  },
  {
    level: 'WARN',
    pattern: /^dkms modules found/,
    judge: ask('dkms', 'remove the modules, or make sure that they support the new kernel'),
  },
  { level: 'WARN', pattern: /NVIDIA vGPU/, judge: ask('nvidia-vgpu', 'install a vGPU driver that supports the new kernel') },
  {
    level: 'WARN',
    pattern: /old machine version/,
    judge: ask('machine-version', 'give these VMs a machine version of 6.0 or newer, and do not rely on their old snapshots'),
  },
  { level: 'WARN', pattern: /'lxc\.cgroup' keys/, judge: ask('lxc-cgroup', 'change these keys to lxc.cgroup2') },
  {
    level: 'FAIL',
    pattern: /'VM\.Monitor' privilege/,
    judge: ask('vm-monitor', 'after the upgrade, give these roles Sys.Audit or the VM.GuestAgent privileges instead'),
  },
  {
    level: 'FAIL',
    pattern: /^systemd-boot meta-package installed/,
    judge: ({ kernel }) => ({
      kind: 'block',
      advice: usesManagedSystemdBoot(kernel)
        ? replaceSystemdBootCommand
        : rich`unless you set up systemd-boot yourself: ${cmd`apt-get remove systemd-boot`}; otherwise follow the page that pve8to9 names`,
    }),
  },
  {
    level: 'FAIL',
    pattern: /does not support running in a unified cgroup/,
    judge: block(rich`upgrade that container, then: ${releaseCheckCommand}, because pve8to9 stops at the first such container`),
  },
  {
    level: 'FAIL',
    pattern: /^Found mixed old and new package repository suites.* suite trixie /,
    // A drained node has mixed suites if only some of the printed commands have been run.
    judge: ({ phase }) =>
      phase === 'drained' ? { kind: 'warn', advice: 'switch the remaining files with the commands below' } : undefined,
  },
  {
    level: 'FAIL',
    pattern: new RegExp(`^systemd unit '(${startableServices.join('|')})\\.service' is in state 'failed'`),
    judge: ({ host }) => {
      const start = formatFailedServicesStart(host);
      return start === undefined ? undefined : { kind: 'block', advice: rich`on that node: ${start}; then: ${releaseCheckCommand}` };
    },
  },
  // On Proxmox VE 9, pve8to9 adds this failure to its warning about a missing microcode package, although the package is optional.
  { level: 'FAIL', pattern: /^unable to determine installed (intel|amd64)-microcode version/, judge: alwaysExpected },
  { level: 'FAIL', pattern: /^Hyper-converged Ceph \d+ /, duplicateOf: 'release-ceph', judge: () => undefined },
];

/**
 * Turns the report of `pve8to9` into problems. A failure that no rule matches blocks the upgrade, and such a warning is shown.
 *
 * @param reported The problems that proxroll's own checks have found on the node.
 */
export function judgeChecklist(node: ChecklistNode, reported: readonly ReleaseProblem[]): readonly ReleaseProblem[] {
  const { checklist } = node;
  if (checklist === undefined) return [];
  if (!checklist.known) {
    const advice = rich`run ${cmd`pve8to9 --full`} there to find the cause; the command is part of pve-manager 8.4.2 and newer`;
    return [{ ...buildUnknownProblem('pve8to9', 'pve8to9 gave no complete report', checklist.why), advice }];
  }
  return checklist.value.flatMap((message): readonly ReleaseProblem[] => {
    const rule = rules.find(({ level, pattern }) => level === message.level && pattern.test(message.text));
    if (reported.some(({ check, severity }) => check === rule?.duplicateOf && severity === 'blocker')) return [];
    return describeMessage(message, rule?.judge(node));
  });
}

const headlines = { NOTICE: 'pve8to9 has a notice', WARN: 'pve8to9 has a warning', FAIL: 'pve8to9 reports a failure' } as const;

function describeMessage({ level, text }: Pve8to9Message, ruling: Verdict | undefined): readonly ReleaseProblem[] {
  const problem = { check: 'pve8to9', headline: headlines[level], evidence: text } as const;
  if (level === 'NOTICE') return [{ ...problem, severity: 'info', advice: '' }];
  const verdict: Verdict =
    ruling ??
    (level === 'FAIL'
      ? { kind: 'block', advice: rich`fix what pve8to9 describes, then: ${releaseCheckCommand}` }
      : { kind: 'warn', advice: 'decide whether this matters for your cluster before you continue' });
  if (verdict.kind === 'expected') return [];
  const key = verdict.kind === 'ask' ? { key: { kind: 'pve8to9', names: [verdict.name] } as const } : {};
  return [{ ...problem, severity: verdict.kind === 'warn' ? 'warning' : 'blocker', advice: verdict.advice, ...key }];
}
