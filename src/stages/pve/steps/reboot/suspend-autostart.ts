/**
 * Keeps stopped guests stopped, by turning "Start at boot" off for one reboot of their node. Stopping them after the boot would be too
 * late for an old DHCP server. A guest that should run always keeps the option, because no run may be there to start it.
 */
import { CommandFailedError, runCommandOrThrow } from '../../../../clients/core/command.ts';
import { runQuery } from '../../../../clients/core/query.ts';
import { guestLocationsQuery } from '../../../../clients/proxmox/cluster/pmxcfs.ts';
import { guestConfigsQuery } from '../../../../clients/proxmox/guests/guest-config.ts';
import { guestAutostartCommand } from '../../../../clients/proxmox/guests/qm-pct.ts';
import { getHostShell, getLocalShell, type RunContext } from '../../../../engine/context/run-context.ts';
import type { StepHandler } from '../../../../engine/context/step-handler.ts';
import { retractRunWarning, type WarningEvent } from '../../../../engine/waiting/unresponsive-hosts.ts';
import { revertTemporaryChanges } from '../../../../engine/steps/revert-changes.ts';
import { isRepairedOutsideCluster } from '../../../../gates/rollback/node-rollback.ts';
import { startsAtBoot } from '../../../../gates/boot-safety/guest-autostart.ts';
import type { ClusterState } from '../../../../model/cluster/cluster-state.ts';
import {
  formatGuestTitle,
  getGuestCliTool,
  getGuestUid,
  isVmidReused,
  type GuestFacts,
  type GuestIdentity,
} from '../../../../model/guests/guest.ts';
import { omitUndefined } from '../../../../model/omit-undefined.ts';
import type { RestoreAutostartStep } from '../../../../model/plan/step.ts';
import { valueOrDefault } from '../../../../model/query-result.ts';
import type { TemporaryChange } from '../../../../model/run/temporary-change.ts';
import { cmd, rich } from '../../../../model/text/rich-text.ts';
import { readNodeBootState } from '../../discovery/guests/live-guests.ts';
import { findGuestChange } from '../../guest-decisions/guest-state.ts';
import { isRebootUnderWay } from './reboot-request.ts';
import { readStoppedGuests } from './stopped-guests.ts';

type SuspendedAutostart = Extract<TemporaryChange, { kind: 'autostart-off' }>;

const startReasons = {
  'earlier-run': 'it was an earlier run that shut it down',
  'possible-failure': 'no task shows that somebody stopped it, so it may have failed',
} as const;

const lockObstacles = { backup: 'a backup has left it locked', suspended: 'it is hibernated' } as const;

/** Returns true if there was a guest to change, which takes long enough to make earlier answers stale. */
export async function suspendAutostart(node: string, cluster: ClusterState, context: RunContext): Promise<boolean> {
  // Without quorum, no option can be changed.
  if (isRepairedOutsideCluster(cluster, node, context.state().rollback)) return false;
  await retractWarningsOfStart(node, cluster, context);
  const guests: GuestFacts[] = [];
  for (const { guest, cause, lock, hasRunDuringTurn } of await readStoppedGuests(node, cluster, context)) {
    if (cause === 'owner' && hasRunDuringTurn) await acceptStop(guest, context);
    if (!startsAtBoot(guest)) continue;
    if (cause !== 'owner') await context.record(buildStartWarning(guest, startReasons[cause]));
    else if (lock !== undefined) await warnOfUnwantedStart(guest, lockObstacles[lock], context);
    else guests.push(guest);
  }
  if (guests.length === 0) return false;
  const earlier = findChange(node, context)?.guests.filter(({ vmid }) => guests.every((guest) => guest.vmid !== vmid)) ?? [];
  await context.record({ type: 'change.made', change: { kind: 'autostart-off', node, guests: [...earlier, ...guests.map(identify)] } });
  for (const guest of guests) await turnOffOrWarn(guest, context);
  return true;
}

function identify(guest: GuestFacts): SuspendedAutostart['guests'][number] {
  return { vmid: guest.vmid, kind: guest.kind, title: formatGuestTitle(guest), ...omitUndefined({ uid: getGuestUid(guest) }) };
}

/** The guests may have changed since an earlier attempt at this reboot. */
async function retractWarningsOfStart(node: string, cluster: ClusterState, context: RunContext): Promise<void> {
  const titles = valueOrDefault(cluster.guests, []).flatMap((guest) => (guest.node === node ? formatGuestTitle(guest) : []));
  for (const { subject, headline, advice, isStartedByReboot } of context.state().warnings)
    if (isStartedByReboot === true && titles.includes(subject))
      await retractRunWarning({ type: 'warned', subject, headline, advice }, 'its state is read again before the reboot', context);
}

/** Keeps the run from starting the guest, and from waiting for it. */
async function acceptStop(guest: GuestFacts, context: RunContext): Promise<void> {
  const { vmid, node, kind } = guest;
  if (!context.state().acceptedDown.includes(vmid))
    await context.record({
      type: 'warned',
      subject: formatGuestTitle(guest),
      headline: `somebody stopped it while ${node} was being patched, so the run leaves it stopped`,
      advice: rich`if it should run, on ${node}: ${cmd`${getGuestCliTool(kind)} start ${vmid}`}`,
      stoppedVmid: vmid,
    });
  const change = findGuestChange(context.state(), vmid);
  if (change !== undefined) await context.record({ type: 'change.reverted', change, detail: 'somebody has stopped it' });
}

/** The node's other guests are down by now, so one refusal does not hold the reboot back. */
async function turnOffOrWarn(guest: GuestFacts, context: RunContext): Promise<void> {
  try {
    await runCommandOrThrow(getHostShell(context, guest.node), guestAutostartCommand(guest, false));
  } catch (error) {
    if (!(error instanceof CommandFailedError)) throw error;
    await warnOfUnwantedStart(guest, error.message, context);
  }
}

/** The guest is not shut down afterwards, because its owner may have started it or begun to use it by then. */
function warnOfUnwantedStart(guest: GuestFacts, obstacle: string, context: RunContext): Promise<void> {
  return context.record(buildStartWarning(guest, `"Start at boot" could not be turned off (${obstacle})`));
}

function buildStartWarning(guest: GuestFacts, reason: string): WarningEvent {
  return {
    type: 'warned',
    subject: formatGuestTitle(guest),
    headline: `was stopped, but the reboot of ${guest.node} starts it, because ${reason}`,
    isPredicate: true,
    advice: rich`if it should not run, on ${guest.node}: ${cmd`${getGuestCliTool(guest.kind)} shutdown ${guest.vmid}`}`,
    isStartedByReboot: true,
  };
}

/** A failure is only a warning, and the end of the run tries again. */
export async function restoreAutostart(node: string, context: RunContext): Promise<void> {
  const change = findChange(node, context);
  if (change !== undefined) await revertTemporaryChanges([change], context);
}

export const restoreAutostartHandler: StepHandler<RestoreAutostartStep> = {
  run: async ({ machine: node }, _remembered, context) => {
    const change = findChange(node, context);
    if (change === undefined || (await isAutostartAhead(node, context))) return;
    for (const guest of await listUnrestoredGuests(change, context))
      if (guest.obstacle === undefined) await runCommandOrThrow(getHostShell(context, guest.node), guestAutostartCommand(guest, true));
  },
  probe: async ({ machine: node }, _remembered, context) => {
    const change = findChange(node, context);
    if (change === undefined) return { yes: true };
    const guests = await listUnrestoredGuests(change, context);
    if (guests.length === 0) {
      await context.record({ type: 'change.reverted', change });
      return { yes: true };
    }
    if (await isAutostartAhead(node, context)) return { yes: false, evidence: `${node} has not finished its reboot` };
    const evidence = guests.map(({ title, obstacle = 'still has it off' }) => `${title} ${obstacle}`).join('; ');
    return guests.some(({ obstacle }) => obstacle === undefined) ? { yes: false, again: true, evidence } : { yes: false, evidence };
  },
  pollMs: 5000,
  onTimeout: ({ machine: node }, evidence) => ({
    code: 'undo.failed',
    reason: {
      headline: `could not turn "Start at boot" back on for the guests of ${node}`,
      evidence,
      advice: rich`for the commands that do it: ${cmd`proxroll changes`}`,
    },
  }),
};

function findChange(node: string, context: RunContext): SuspendedAutostart | undefined {
  return context.state().temporaryChanges.find((one): one is SuspendedAutostart => one.kind === 'autostart-off' && one.node === node);
}

async function isAutostartAhead(node: string, context: RunContext): Promise<boolean> {
  return (await isRebootUnderWay(node, context)) || (await readNodeBootState(node, context)).startsGuests;
}

interface UnrestoredGuest extends GuestIdentity {
  readonly node: string;
  readonly obstacle: string | undefined;
}

/** A guest may have been moved, deleted or replaced during a pause. */
async function listUnrestoredGuests({ guests }: SuspendedAutostart, context: RunContext): Promise<readonly UnrestoredGuest[]> {
  const local = getLocalShell(context);
  const [locations, files] = await Promise.all([runQuery(local, guestLocationsQuery), runQuery(local, guestConfigsQuery)]);
  return guests.flatMap((guest): readonly UnrestoredGuest[] => {
    const node = locations.find(({ vmid, kind }) => vmid === guest.vmid && kind === guest.kind)?.node;
    const file = files.get(guest.vmid);
    if (node === undefined) return [];
    if (file?.config.known !== true) return [{ ...guest, node, obstacle: 'has no readable configuration' }];
    if (file.config.value.onBoot || isVmidReused(guest.uid, file)) return [];
    return [{ ...guest, node, obstacle: file.marks.lock === undefined ? undefined : `is locked (${file.marks.lock})` }];
  });
}
