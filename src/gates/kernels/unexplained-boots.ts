/** Decides which of a node's boots ended in a way that nobody asked for: a panic, a watchdog reset, a hang or a power cut. */
import type { BootFindings, BootHistory, JournaledBoot } from '../../model/kernels/boot-history.ts';

/** Boot ids are those of the kernel, without the count of soft reboots. */
export interface WatchedBoots {
  readonly kernel: string;
  /** The boot in which the node's baseline was taken. Earlier boots do not count. */
  readonly firstBootId: string;
  readonly currentBootId: string;
}

/** The time from a boot's last journal entry to the first entry of the next boot. */
interface Outage {
  readonly boot: JournaledBoot;
  readonly untilMs: number;
  readonly nextKernel: string | undefined;
}

/** Hardware clocks differ by this much before the nodes have synchronised them. */
const clockToleranceMs = 60_000;

/** @param otherHistories - The histories of the other nodes. An outage is excused if one of them shared it on another kernel. */
export function findUnexplainedBoots(watched: WatchedBoots, history: BootHistory, otherHistories: readonly BootHistory[]): BootFindings {
  const { kernel, firstBootId, currentBootId } = watched;
  const first = history.findIndex(({ bootId }) => bootId === firstBootId);
  // Without the first boot, only its kernel shows that a boot came after the baseline.
  const ended = listOutages(history.slice(Math.max(first, 0))).filter(
    ({ boot }) => boot.bootId !== currentBootId && (boot.kernel === undefined ? first >= 0 : boot.kernel === kernel),
  );
  // The journal of a node with a long uptime has often lost the start of that boot, and with it the kernel's name.
  const foreign = otherHistories
    .flatMap(listOutages)
    .filter(({ boot, nextKernel }) => boot.ending !== 'orderly' && (boot.kernel ?? nextKernel ?? kernel) !== kernel);
  const unexplained = ended
    .filter((outage) => outage.boot.ending === 'abrupt' && !foreign.some((other) => isSimultaneous(outage, other)))
    .map(({ boot }) => ({ bootId: boot.bootId, endedAtMs: boot.lastEntryMs }));
  const isComplete =
    first >= 0 && history.some(({ bootId }) => bootId === currentBootId) && ended.every(({ boot }) => boot.ending !== 'unknown');
  return isComplete ? { unexplained } : { unexplained, unknown: 'its system journal is volatile or has been rotated' };
}

/** A node that was silent first, and was shut down because of that, does not count: its kernel may have lost the network. */
export function wasShutDownAt(atMs: number, history: BootHistory): boolean {
  return listOutages(history).some(({ boot, untilMs }) => boot.ending === 'orderly' && boot.lastEntryMs < atMs && atMs < untilMs);
}

function listOutages(history: BootHistory): readonly Outage[] {
  return history.flatMap((boot, index) => {
    const next = history[index + 1];
    return next === undefined ? [] : [{ boot, untilMs: next.firstEntryMs, nextKernel: next.kernel }];
  });
}

/** A quiet node may log nothing for an hour, and one that does not start by itself may stay off for days. */
const maxSilenceMs = 65 * 60_000;

/** Both nodes must have been down at the same time, and must have gone down at about the same time. */
function isSimultaneous(a: Outage, b: Outage): boolean {
  const overlaps = Math.max(a.boot.lastEntryMs, b.boot.lastEntryMs) <= Math.min(a.untilMs, b.untilMs) + clockToleranceMs;
  return overlaps && Math.abs(a.boot.lastEntryMs - b.boot.lastEntryMs) <= maxSilenceMs;
}
