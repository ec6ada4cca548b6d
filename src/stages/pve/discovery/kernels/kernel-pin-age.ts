/** Measures how long a node has been pinned to its kernel. */
import type { HostShell } from '../../../../clients/core/command.ts';
import { runQueries } from '../../../../clients/core/query.ts';
import { hostTimeQuery } from '../../../../clients/linux/host.ts';
import { kernelPinTimeQuery } from '../../../../clients/linux/kernel/kernel.ts';
import { measureMsSinceFirstSeen } from '../../../../engine/state-files/first-seen.ts';
import type { HostFacts } from '../../../../model/cluster/node.ts';
import { measureAge } from '../../../../model/time/age.ts';
import type { Ports } from '../../../../ports/ports.ts';

/** A node without a pin is not contacted. */
export async function readKernelPinAge(
  target: HostShell,
  kernel: HostFacts['kernel'],
  ports: Pick<Ports, 'store' | 'clock'>,
): Promise<Pick<HostFacts, 'kernelPinAge'>> {
  if (!kernel.known || !kernel.value.pinned) return {};
  const { pinnedAtMs, nowMs } = await runQueries(target, { pinnedAtMs: kernelPinTimeQuery, nowMs: hostTimeQuery });
  if (pinnedAtMs.known && nowMs.known) return { kernelPinAge: measureAge({ nowMs: nowMs.value, clockChanges: [] }, pinnedAtMs.value) };
  // Nothing records when a kernel was chosen in GRUB.
  const name = encodeURIComponent(`pin-${target.host.name}-${kernel.value.expected}`);
  return { kernelPinAge: { ms: await measureMsSinceFirstSeen(name, ports), isCertain: false } };
}
