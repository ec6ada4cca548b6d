/** The errors and warnings that healthy nodes log: the firmware's at each boot, and then what guests, backups and file servers cause. */
import type { SimNode } from './node.ts';

const bootLines: readonly string[] = [
  'x86/cpu: SGX disabled or unsupported by BIOS.',
  '<4>zfs: module license taints kernel.',
  '<4>WARNING: CPU: 2 PID: 412 at drivers/gpu/drm/i915/display/intel_tc.c:933 intel_tc_port_init_mode+0x1a/0x90 [i915]',
  '<4>RIP: 0010:intel_tc_port_init_mode+0x1a/0x90 [i915]',
  String.raw`ACPI BIOS Error (bug): Could not resolve symbol [\_SB.PCI0.DGPV], AE_NOT_FOUND (20230628/psargs-332)`,
];

/** Each line appears at that uptime. Its names and numbers differ from boot to boot. */
function listLaterLines(boot: number): readonly (readonly [afterMinutes: number, line: string])[] {
  const program = ['java', 'php-fpm', 'node'][boot % 3];
  return [
    [0.5, `kvm_amd: kvm [${6753 + boot}]: vcpu${boot % 8}, guest rIP: 0xfffff8547ad7624d Unhandled WRMSR(0xc0010115) = 0x0`],
    [2, `Memory cgroup out of memory: Killed process ${4711 + boot} (${program}) total-vm:${612_340 + boot}kB, anon-rss:498112kB`],
    [20 * 60, `EXT4-fs (${boot % 2 === 0 ? 'dm-' : 'rbd'}${boot}): write access unavailable, skipping orphan cleanup`],
    [72 * 60, String.raw`CIFS: VFS: \\${boot % 2 === 0 ? 'nas' : 'files'} has not responded in 180 seconds. Reconnecting...`],
  ];
}

export function readKernelLog(node: SimNode, hasNoise: boolean | undefined, nowMs: number): readonly string[] {
  if (hasNoise !== true || node.isPlain) return node.kernelErrors;
  const uptimeMs = nowMs - (node.kernelAtMs ?? node.bootedAtMs);
  const later = listLaterLines(node.boots).flatMap(([afterMinutes, line]) => (uptimeMs >= afterMinutes * 60_000 ? [line] : []));
  return [...bootLines, ...later, ...node.kernelErrors];
}

/** A line may begin with its priority, as in `dmesg --raw`: `<4>` is `warning`. Without one, it has `err`, which is 3. */
export function selectByPriority(log: readonly string[], gravest: number, mildest: number): string[] {
  return log.flatMap((line) => {
    const [prefix = '', priority = '3'] = /^<([0-7])>/.exec(line) ?? [];
    return Number(priority) >= gravest && Number(priority) <= mildest ? line.slice(prefix.length) : [];
  });
}
