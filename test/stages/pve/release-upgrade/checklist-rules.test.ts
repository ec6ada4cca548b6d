import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { BootLoader } from '../../../../src/model/cluster/node.ts';
import { knownValue } from '../../../../src/model/query-result.ts';
import type { Pve8to9Message } from '../../../../src/stages/pve/clients/release-upgrade/pve8to9.ts';
import { judgeChecklist } from '../../../../src/stages/pve/release-upgrade/checklist-rules.ts';
import type { ReleasePhase } from '../../../../src/stages/pve/release-upgrade/phase.ts';
import type { ReleaseProblem } from '../../../../src/stages/pve/release-upgrade/problems.ts';

function judge(
  message: Pve8to9Message,
  phase: ReleasePhase,
  reported: readonly ReleaseProblem[] = [],
  loader: BootLoader = { kind: 'grub' },
) {
  return judgeChecklist({ phase, kernel: { loader }, host: { services: knownValue({}) }, checklist: knownValue([message]) }, reported);
}

/** The texts are the identifying parts of the real messages. An expected message has no verdict. */
const cases: readonly (readonly [Pve8to9Message['level'], text: string, verdict: string, ReleasePhase?])[] = [
  ['FAIL', 'something that a later version checks', 'blocker'],
  ['FAIL', '3 running guest(s) detected', 'blocker'],
  ['WARN', 'something that a later version checks', 'warning'],
  ['NOTICE', "storage 'a' has guest volumes with autoactivation enabled", 'info'],
  ['WARN', '3 running guest(s) detected', ''],
  ['WARN', "'noout' flag not set", ''],
  ['WARN', "'noout' flag set", 'warning'],
  ['WARN', 'an unsuitable (6.8.12) is booted, missing reboot?!', '', 'upgraded'],
  ['WARN', 'an unsuitable (6.8.12) is booted, missing reboot?!', 'warning', 'rebooted'],
  ['WARN', 'LXCFS is still running with FUSE 2 library', '', 'upgraded'],
  ['WARN', 'updates for the following packages are available: vim', 'warning'],
  ['WARN', 'updates for the following packages are available: vim', '', 'sources-switched'],
  ['WARN', "Found legacy spelling 'pvetest'", ''],
  ['FAIL', "Found legacy spelling 'pvetest'", 'blocker', 'sources-switched'],
  ['WARN', 'grub-efi-amd64 meta-package not installed', 'blocker', 'upgraded'],
  ['WARN', 'Removable bootloader found', 'blocker'],
  ['WARN', 'Less than 5 GB free space', 'blocker'],
  ['WARN', 'Less than 5 GB free space', 'warning', 'upgraded'],
  ['WARN', "Old udev rules file '/etc/udev/rules.d/70-persistent-net.rules'", 'blocker'],
  ['WARN', "Deprecated config '/etc/sysctl.conf' contains settings", 'blocker'],
  ['WARN', 'Starting with PVE 9, autoactivation will be disabled', 'blocker'],
  ['WARN', 'dkms modules found', 'blocker dkms'],
  ['WARN', 'Running NVIDIA vGPU Service found', 'blocker nvidia-vgpu'],
  ['WARN', 'are hibernated with an old machine version', 'blocker machine-version'],
  ['WARN', "The following CTs have 'lxc.cgroup' keys configured", 'blocker lxc-cgroup'],
  ['FAIL', "2 custom role(s) use the to-be-dropped 'VM.Monitor' privilege", 'blocker vm-monitor'],
  ['FAIL', 'Found mixed old and new package repository suites: found suite trixie at a', 'warning', 'drained'],
  ['FAIL', 'Found mixed old and new package repository suites: found suite trixie at a', 'blocker', 'sources-switched'],
  ['FAIL', 'Found mixed old and new package repository suites: found suite bullseye at a', 'blocker', 'drained'],
  ['FAIL', 'Hyper-converged Ceph 18 Reef', 'blocker'],
  ['FAIL', 'unable to determine installed intel-microcode version.', '', 'upgraded'],
  ['FAIL', 'unable to determine installed amd64-microcode version.', '', 'rebooted'],
  ['FAIL', 'unable to determine installed corosync version.', 'blocker', 'upgraded'],
  ['WARN', "The matching CPU microcode package 'intel-microcode' could not be found!", 'warning', 'upgraded'],
];

for (const [level, text, verdict, phase = 'not-started'] of cases)
  test(`in the phase ${phase}, "${level}: ${text}" is ${verdict || 'expected'}`, () => {
    assert.equal(
      judge({ level, text }, phase)
        .flatMap(({ severity, key }) => [severity, ...(key?.names ?? [])])
        .join(' '),
      verdict,
    );
  });

test("drops a message only if proxroll's own check blocks for the same reason", () => {
  const message = { level: 'WARN', text: 'Less than 5 GB free space' } as const;
  const own = { check: 'release-space', headline: '', evidence: '', advice: '' } as const;
  assert.equal(judge(message, 'drained', [{ ...own, severity: 'blocker' }]).length, 0);
  assert.equal(judge(message, 'drained', [{ ...own, severity: 'warning' }]).length, 1);
  assert.equal(judge(message, 'drained', [{ ...own, check: 'release-sysctl', severity: 'blocker' }]).length, 1);
});

test('advises replacing systemd-boot only where proxmox-boot-tool manages it', () => {
  const message = { level: 'FAIL', text: 'systemd-boot meta-package installed.' } as const;
  assert.match(
    String(judge(message, 'upgraded', [], { kind: 'managed', partitions: [] })[0]?.advice ?? ''),
    /^apt-get -y install systemd-boot-efi/,
  );
  assert.match(String(judge(message, 'upgraded')[0]?.advice ?? ''), /^unless you set up systemd-boot yourself/);
});
