/** Checks that the timer waits with a new kernel series, and that nodes wait for the lead node. */
import { compareKernelsNaturally, defaultKernelByPveMajor, type SimNode } from '../hosts/node.ts';
import { getKernelOfPackage, type SimPendingPackage } from '../packages/apt-state.ts';
import { findFirstViolation, getConfigAt, splitIntoRuns, type MachinePatchState, type RunHistory } from './history.ts';

const dayMs = 86_400_000;
const isSeriesPackage = (name: string): boolean => /^proxmox-kernel-\d+\.\d+$/.test(name);

export function checkKernelWaitsKept(history: RunHistory): string | undefined {
  const { facts, journal, world, admission } = history;
  const runs = splitIntoRuns(journal);
  return findFirstViolation(facts, 'package.changed', ({ node, name, from, to }, index) => {
    const events = runs
      .filter(([first]) => first !== undefined && first.at <= index)
      .at(-1)
      ?.map(({ event }) => event);
    const began = events?.[0];
    if (began?.type !== 'run.began' || began.manualNode !== undefined || from !== undefined || to === undefined) return undefined;
    const atMs = facts[index]?.atMs ?? 0;
    const config = getConfigAt(history, atMs);
    const isUnattended = began.trigger === 'timer' && (config.timer === 'any-plan' || admission.approvals.length === 0);
    // The wait does not apply to a node that already runs this series.
    const isNewSeries = isSeriesPackage(name) && !`proxmox-kernel-${world.findNode(node)?.spec.kernel ?? ''}`.startsWith(`${name}.`);
    if (isNewSeries && isUnattended && atMs - getStartMs(history) < config.new_kernel_series_days * dayMs)
      return `the timer installed ${name} on ${node} less than ${config.new_kernel_series_days} days after it appeared`;
    const [kernel, lead] = [getKernelOfPackage(name), world.findNode(config.lead_node)];
    if (kernel === undefined || lead === undefined || lead.name === node || world.findNode(node) === undefined) return undefined;
    if (events?.some((event) => 'ignoreWindows' in event) === true) return undefined;
    return hasRunLongEnough(lead, kernel, config.lead_days * dayMs, index, history)
      ? undefined
      : `${node} got kernel ${kernel} before ${lead.name} had run it for ${config.lead_days} days`;
  });
}

function getStartMs({ processes }: RunHistory): number {
  return processes[0]?.atMs ?? 0;
}

/** A later kernel counts too, because a node may lag behind by a whole series. A crash or another kernel restarts the count. */
function hasRunLongEnough(lead: SimNode, kernel: string, ms: number, index: number, history: RunHistory): boolean {
  let running = lead.spec.kernel ?? defaultKernelByPveMajor[lead.pve];
  // A world's nodes have been up for at least 30 days when it starts.
  let upSinceMs: number | undefined = getStartMs(history) - 30 * dayMs;
  let earlierMs = 0;
  for (const { event, atMs } of history.facts.slice(0, index + 1)) {
    const ranMs: number = earlierMs + atMs - (upSinceMs ?? atMs);
    if (compareKernelsNaturally(running, kernel) >= 0 && ranMs >= ms) return true;
    if (event.type === 'node.down' && event.node === lead.name) {
      earlierMs = event.how === 'reboot' || event.how === 'shutdown' ? ranMs : 0;
      upSinceMs = undefined;
    }
    if (event.type === 'node.up' && event.node === lead.name) {
      if (event.kernel !== running) earlierMs = 0;
      [running, upSinceMs] = [event.kernel, atMs];
    }
  }
  return false;
}

/** Returns whether a run may leave this update pending, because it belongs to a kernel that has to wait. */
export function mayWaitForKernel({ name }: SimPendingPackage, machine: MachinePatchState, { config, journal, world }: RunHistory): boolean {
  if (!/^proxmox-(?:default-(?:kernel|headers)$|(?:kernel|headers)-\d)/.test(name)) return false;
  if (config.lead_node !== 'none' && world.findNode(machine.name) !== undefined) return true;
  const series = machine.pending.find((item) => item.from === undefined && isSeriesPackage(item.name))?.name;
  const isTimerAtWork = journal.some(({ event }) => (event.type === 'run.began' && event.trigger === 'timer') || 'resumedByTimer' in event);
  return (
    isTimerAtWork &&
    series !== undefined &&
    (name.startsWith('proxmox-default-') || `${name}.`.replace('headers', 'kernel').startsWith(`${series}.`))
  );
}
