/** Judges the settings of single nodes. They are read as they were written, in either spelling and without the product's translation. */
import { findFirstViolation, type RunHistory } from './history.ts';

interface OwnSettings {
  readonly reboot?: string | undefined;
  readonly upgrade?: string | undefined;
  readonly patch?: boolean | undefined;
  readonly receive_guests?: boolean | undefined;
}

interface WrittenConfig extends Pick<OwnSettings, 'reboot' | 'upgrade'> {
  readonly nodes?: Readonly<Record<string, OwnSettings>>;
}

interface WrittenNodeSettings {
  readonly reboot: string;
  readonly upgrade: string;
  /** True if `reboot: never` is the node's own setting. */
  readonly holdsBackReboot: boolean;
  readonly isExcluded: boolean;
  readonly receivesGuests: boolean;
}

/** @param atMs The time of the event that is judged. Without it, the configuration at the start applies. */
export function readNodeSettings(
  node: string,
  { processes, config }: Pick<RunHistory, 'processes' | 'config'>,
  atMs = Number.NEGATIVE_INFINITY,
): WrittenNodeSettings {
  const process = processes.filter((start) => start.atMs <= atMs).at(-1) ?? processes[0];
  const written = (process?.config ?? config) as WrittenConfig;
  const own = written.nodes?.[node] ?? {};
  return {
    reboot: own.reboot ?? written.reboot ?? 'when-needed',
    upgrade: own.upgrade ?? written.upgrade ?? 'full',
    holdsBackReboot: own.reboot === 'never',
    isExcluded: own.patch === false,
    receivesGuests: own.receive_guests !== false,
  };
}

/** A reboot that a node holds back must be in the final report, with the command that performs it if the run has patched the node. */
export function checkHeldRebootsReported(history: RunHistory): string | undefined {
  const events = history.journal.map(({ event }) => event);
  const began = events.filter(({ type }) => type === 'run.began').at(-1);
  const end = events.filter(({ type }) => type.startsWith('run.')).at(-1);
  if (began?.type !== 'run.began' || end?.type !== 'run.finished') return undefined;
  if (began.manualNode !== undefined || (began.rollback ?? began.guestRollback) !== undefined || began.stages !== undefined)
    return undefined;
  for (const { name, runningKernel, nextKernel, pinnedKernel } of history.world.nodes) {
    if (!readNodeSettings(name, history).holdsBackReboot || runningKernel === nextKernel || pinnedKernel !== undefined) continue;
    if ((began.only.length > 0 || began.targets !== undefined) && !began.only.includes(name)) continue;
    const lines = end.left.filter((line) => String(line).startsWith(`${name}: `));
    if (lines.length === 0) return `${name} has yet to boot kernel ${nextKernel}, but the final report does not list it`;
    if (end.patched.includes(name) && !lines.some((line) => String(line).includes(`proxroll run --reboot-only --node ${name}`)))
      return `${name} has yet to boot kernel ${nextKernel}, but the final report lacks the command`;
  }
  return undefined;
}

/** Judges only the updates that nothing could make a security update: neither origin, changelog, dependency nor `upgrade_also`. */
export function checkOnlySecurityUpdatesInstalled(history: RunHistory): string | undefined {
  const { facts, world, config } = history;
  if (config.upgrade_also.length > 0) return undefined;
  return findFirstViolation(facts, 'package.changed', ({ node, name, to }, index) => {
    const pending = world.findNode(node)?.spec.pending ?? [];
    const update = pending.find((spec) => spec.name === name && spec.to === to);
    if (update === undefined || readNodeSettings(node, history, facts[index]?.atMs).upgrade !== 'security') return undefined;
    const mayBeSelected =
      /security|proxmox/i.test(update.origin ?? 'Proxmox') ||
      name.includes('kernel') ||
      pending.some((spec) => spec.changelog !== undefined || spec.needs?.includes(name) === true || spec.breaks !== undefined);
    return mayBeSelected ? undefined : `${name} was upgraded on ${node} although that node gets only security updates`;
  });
}
