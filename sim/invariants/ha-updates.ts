/** Checks that an update which only restarts a node's HA services leaves the guests outside HA alone, and does not hang those services. */
import { isRejected } from './bad-updates.ts';
import { getConfigAt, splitIntoRuns, type RunHistory, type TimedJournalEvent } from './history.ts';

/** Besides the HA services, these packages restart only the API daemons. None of them needs a reboot. */
const haServicePackages = /^(pve-manager|pve-ha-manager|qemu-server|pve-container|libpve-.+)$/;
/** These packages disrupt running guests, or need a reboot. */
const drainingPackages =
  /^(corosync|pve-cluster|lxc-pve|lxcfs|openvswitch-switch|ifupdown2|frr|(proxmox|pve)-kernel-\d.+|.+-microcode|pve-firmware|firmware-.+|libc6|systemd|dbus(-broker)?|zfs-initramfs|zfsutils-linux)$/;

export function checkOnlyHaGuestsMoved(history: RunHistory): string | undefined {
  return splitIntoRuns(history.journal).flatMap((run) => listViolations(run, history))[0];
}

/** Judges each turn that has ended without a reboot and without remaining work, from its last plan to its upgrade. */
function listViolations(run: RunHistory['journal'], history: RunHistory): readonly string[] {
  const { facts, world } = history;
  return run.flatMap(({ event, at: endedAt }) => {
    if (event.type !== 'node.done' || event.rebooted || event.left.length > 0) return [];
    const { machine } = event;
    const began = run.filter((entry) => entry.event.type === 'steps.planned' && entry.event.wave === `before:${machine}`).at(-1);
    if (began === undefined || getConfigAt(history, began.atMs).drain === 'always') return [];
    const during = facts.slice(began.at, endedAt);
    const changes = during.flatMap(({ event: fact, index }) =>
      fact.type === 'package.changed' && fact.node === machine ? [{ name: fact.name, index }] : [],
    );
    const [first] = changes;
    if (first === undefined || !changes.every(({ name }) => haServicePackages.test(name))) return [];
    if (wasDrainReasonRejected(began, machine, changes, endedAt, history)) return [];
    // A boot for another reason, such as a power cut, may have made the planned reboot unnecessary.
    if (during.some(({ event: fact }) => fact.type === 'node.up' && fact.node === machine)) return [];
    return world.log.commands.flatMap((command) => {
      if (command.action !== 'migrate' && command.action !== 'shutdown') return [];
      const isInDrain = command.node === machine && command.wasUp && command.at >= began.at && command.at <= first.index;
      const ha = world.spec.guests?.[command.vmid]?.ha;
      if (!isInDrain || (ha !== undefined && ha.state !== 'ignored')) return [];
      return [
        `${command.machine} is not under HA, but had to ${command.action === 'migrate' ? 'leave' : 'stop on'} ${machine} for ${first.name}`,
      ];
    });
  });
}

/** Returns whether a rejection has taken a package that needs a drain out of the turn, be it the rejected one or one that needs it. */
function wasDrainReasonRejected(
  began: TimedJournalEvent,
  node: string,
  installed: readonly { readonly name: string }[],
  endedAt: number,
  { facts }: RunHistory,
): boolean {
  const steps = began.event.type === 'steps.planned' ? began.event.steps : [];
  const planned = steps.flatMap((step) => (step.kind === 'upgrade' ? step.set.changes : []));
  const dropped = planned.filter(({ name }) => !installed.some((other) => other.name === name));
  const rejections = facts
    .slice(0, endedAt)
    .flatMap(({ event }) => (event.type === 'rejections' ? event.rejections : []))
    .filter(({ machine = node }) => machine === node);
  return dropped.some(({ name }) => drainingPackages.test(name)) && dropped.some(({ name, to }) => isRejected(name, to, rejections));
}

const maxDeadlockMs = 5 * 60_000;

/** The node's HA guests have no failover while the deadlock lasts. */
export function checkLrmDeadlockEnded({ facts, processes, endMs }: RunHistory): string | undefined {
  const lasting = facts.find(({ event, index, atMs }) => {
    if (event.type !== 'ha.deadlock' || event.isOver) return false;
    const untilMs = atMs + maxDeadlockMs;
    const following = facts.slice(index + 1).flatMap((fact) => (fact.atMs <= untilMs ? [fact.event] : []));
    return (
      processes.some((process) => process.atMs <= atMs && (process.endedAtMs ?? endMs) >= untilMs) &&
      !following.some((later) => later.type === 'fault' || (later.type === 'ha.deadlock' && later.node === event.node))
    );
  });
  return lasting && `the LRM of ${lasting.subject} was still waiting for a move after five minutes`;
}
