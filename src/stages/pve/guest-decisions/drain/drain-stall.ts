/** Warns once if no guest has moved for a while, and pauses the run if waiting cannot help. */
import { formatGuestTitle, formatUnlockCommand, type GuestFacts } from '../../../../model/guests/guest.ts';
import type { DrainStep } from '../../../../model/plan/step.ts';
import { once, requestPause, warn, type GuestAction, type GuestDecision } from '../actions.ts';
import { hasExtraTime } from './after-drain-operation.ts';
import { findHaGuestStuckOnLock, findHaMoveThatKeepsFailing } from '../ha-failures.ts';
import { listAwaitedOperations, type Situation } from '../situation.ts';
import { cmd, rich, type RichText } from '../../../../model/text/rich-text.ts';

const stallTimeoutMs = 5 * 60_000;

export function watchForStall(
  step: DrainStep,
  remaining: readonly GuestFacts[],
  waitingFor: string,
  situation: Situation,
  phase?: 'winding-down',
): GuestDecision | undefined {
  const { memory, nowMs, config } = situation;
  const { stall } = memory;
  const vmids = remaining.map(({ vmid }) => vmid).join(',');
  // Guests that were given extra time to shut down are no stall, because the user has already been told about them.
  const areAllStopping = remaining.length > 0 && remaining.every((guest) => hasExtraTime(guest, situation));
  const restartTimer = (hasWarned: boolean): GuestAction => ({
    kind: 'remember',
    update: { stall: { vmids, checkedAtMs: nowMs, hasWarned } },
  });
  // Nor is a maintenance that waits for a server to be idle. The advice for a stall would be to force that server off.
  const isHeld = phase === undefined && memory.maintenanceHold?.why !== undefined;
  if (stall?.vmids !== vmids || listAwaitedOperations(situation).length > 0 || areAllStopping || isHeld)
    return once(situation, 'stall', () => [restartTimer(false)]);
  if (nowMs - stall.checkedAtMs < stallTimeoutMs) return undefined;
  const isDraining = phase === undefined;
  const stuck = isDraining
    ? (findHaGuestStuckOnLock(step.machine, situation) ?? findHaMoveThatKeepsFailing(step, remaining, situation))
    : undefined;
  if (stuck !== undefined) return { actions: [requestPause(situation, stuck)] };
  const text = `no guest has moved for ${stallTimeoutMs / 60_000} minutes: ${waitingFor}`;
  const outlook = isDraining
    ? `the drain times out after ${config.deadlines.drain} min in total`
    : 'the run waits for that before it pauses';
  const advice = rich`${formatStallAdvice(remaining)}; ${outlook}`;
  return { actions: [restartTimer(true), ...(stall.hasWarned ? [] : [warn(step.machine, text, advice, { isDelay: true })])] };
}

function formatStallAdvice(remaining: readonly GuestFacts[]): RichText {
  const locked = remaining.find((guest) => guest.lock !== undefined);
  if (locked !== undefined)
    return rich`check whether a task is using ${formatGuestTitle(locked)}; if not, unlock it on ${locked.node}: ${formatUnlockCommand(locked)}`;
  const haGuests = remaining.filter((guest) => guest.ha !== undefined);
  if (remaining.length > 0 && haGuests.length === 0) return 'check the status and task logs of these guests in Proxmox VE';
  const container = haGuests.find(({ kind }) => kind === 'lxc');
  // The HA manager shuts a container down to move it and never kills it (`migrate` in PVE::HA::Resources::PVECT). We suggest `lxc-stop`,
  // because `pct stop` would tell the manager to keep the container stopped.
  const killAdvice =
    container === undefined
      ? ''
      : rich`; if ${formatGuestTitle(container)} does not shut down, force it off on ${container.node}: ${cmd`lxc-stop --kill --name ${container.vmid}`}`;
  return rich`check ${cmd`ha-manager status`} and the pve-ha-crm log on the HA master${killAdvice}`;
}
