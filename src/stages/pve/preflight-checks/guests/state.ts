/** Checks that the guests on the checked nodes can be migrated or stopped: their state is known and stable, and they are not locked. */
import { listGuestsToStopForStorageOutage } from '../../../../gates/storage/storage-outage.ts';
import { findLockingTask } from '../../../../model/cluster/cluster-state.ts';
import { formatSuggestedFixes } from '../../../../model/run/finding.ts';
import {
  type GuestFacts,
  formatGuestTitle,
  mayGuestBeRunning,
  formatUnlockCommand,
  getGuestCliTool,
} from '../../../../model/guests/guest.ts';
import { getGuestPolicy, chooseEvacuationMethod } from '../../../../model/guest-policies/evacuation-method.ts';
import { suggestGuestPolicyFixes } from './policy-fixes.ts';
import {
  willEvacuateGuest,
  willTakeNodeOutOfService,
  buildReadFailureFinding,
  getSeverityOfGuestProblem,
  type PreflightCheck,
  type PreflightContext,
  type FindingWithoutCheckName,
  type PreflightCheckFindings,
} from '../check-context.ts';
import { cmd, rich } from '../../../../model/text/rich-text.ts';

export const checkGuestLocks: PreflightCheck = (context) => {
  const { cluster } = context;
  if (!cluster.guests.known) return [];
  const own = cluster.guests.value.flatMap((guest): PreflightCheckFindings => {
    if (guest.lock === undefined || guest.template || !isOnCheckedNode(guest, context)) return [];
    const title = formatGuestTitle(guest);
    const task = findLockingTask(guest, cluster);
    // A hibernated guest stays on its node with its lock until its owner resumes it.
    if (!mayGuestBeRunning(guest) && guest.lock === 'suspended') return [];
    if (task !== undefined)
      return {
        severity: getSeverityOfGuestProblem(guest, context),
        subject: title,
        headline: `${title} on ${guest.node} is locked (${guest.lock})`,
        evidence: `task ${task.type} holds the lock; ${task.upid}`,
        advice: `wait for the task to finish, or stop it on ${guest.node}`,
      };
    const severity = mayGuestBeRunning(guest) ? getSeverityOfGuestProblem(guest, context) : 'warning';
    return { severity, subject: title, ...describeStaleLock(guest, context) };
  });
  // A guest that blocks its own node is reported only there.
  const stale = cluster.guests.value.filter(
    (guest) =>
      guest.lock !== undefined &&
      findLockingTask(guest, cluster) === undefined &&
      !own.some(({ subject, severity }) => subject === formatGuestTitle(guest) && severity === 'blocker'),
  );
  return stale.length === 0 ? own : [...own, ...checkLockedStorageClients(stale, context)];
};

/** Otherwise the drain would stop the other clients, and keep them down while it waits for this one. */
function checkLockedStorageClients(locked: readonly GuestFacts[], context: PreflightContext): readonly FindingWithoutCheckName[] {
  const leaving = context.checkedNodes.filter(({ name }) => willTakeNodeOutOfService(name, context));
  return leaving.flatMap((node) =>
    listGuestsToStopForStorageOutage(node, context.cluster, context.config)
      .filter((guest) => locked.includes(guest))
      .map((guest): FindingWithoutCheckName => {
        const lock = describeStaleLock(guest, context);
        return {
          severity: 'blocker',
          subject: node.name,
          ...lock,
          evidence: `it must stop before its storage on ${node.name}; ${lock.evidence}`,
        };
      }),
  );
}

function describeStaleLock(
  guest: GuestFacts,
  { cluster }: PreflightContext,
): Pick<FindingWithoutCheckName, 'headline' | 'evidence' | 'advice'> {
  if (guest.lock === 'mounted')
    return {
      headline: `${formatGuestTitle(guest)} is mounted on ${guest.node}, which locks it`,
      evidence: 'its backups fail meanwhile',
      advice: rich`when you are done with its files, run on ${guest.node}: ${formatUnlockCommand(guest)}`,
    };
  return {
    headline: `${formatGuestTitle(guest)} on ${guest.node} is locked (${guest.lock ?? ''}), but no running task holds the lock`,
    evidence: cluster.tasks.known ? 'the lock may be left over from an interrupted task' : 'the running tasks are unknown',
    advice: rich`make sure that no task is using it, then on ${guest.node}: ${formatUnlockCommand(guest)}`,
  };
}

export const checkGuestsCanBeMovedOrStopped: PreflightCheck = (context) => {
  const { guests } = context.cluster;
  if (!guests.known) return buildReadFailureFinding('cluster', 'cannot read the list of guests', guests.why);
  return guests.value.filter((guest) => !guest.template && isOnCheckedNode(guest, context)).flatMap((guest) => checkGuest(guest, context));
};

function checkGuest(guest: GuestFacts, context: PreflightContext): PreflightCheckFindings {
  const title = formatGuestTitle(guest);
  const isBlocking = willEvacuateGuest(guest, context);
  const severity = isBlocking ? 'unknown' : 'warning';
  const toUnknown = (headline: string, why: string): FindingWithoutCheckName => ({
    severity,
    subject: title,
    headline,
    evidence: why,
    advice: rich`check it on ${guest.node}: ${cmd`${getGuestCliTool(guest.kind)} status ${guest.vmid}`}; then: ${cmd`proxroll check`}`,
  });
  if (!guest.status.known) {
    const finding = toUnknown(`cannot tell whether ${title} is running on ${guest.node}`, guest.status.why);
    const services = context.allHosts.find(({ node }) => node === guest.node)?.facts.services;
    if (services?.known !== true || !['failed', 'inactive'].includes(services.value['pvestatd'] ?? '')) return finding;
    return {
      ...finding,
      advice: rich`pvestatd reports the status of guests, but is not running; on ${guest.node}: ${cmd`systemctl start pvestatd`}`,
    };
  }
  const status = guest.status.value;
  if (status.kind === 'odd')
    return {
      severity: getSeverityOfGuestProblem(guest, context),
      subject: title,
      headline: `${title} on ${guest.node} is neither running nor stopped`,
      evidence: `its state is ${status.word}`,
      advice: rich`on ${guest.node}: ${cmd`qm status ${guest.vmid} --verbose`}; then resume, stop or repair it`,
    };
  if (status.kind === 'stopped' || context.cluster.membership.kind === 'lone') return [];
  const method = chooseEvacuationMethod(guest, context.cluster, context.config);
  if (method === 'leave') return [];
  if (['shutdown', 'restart-elsewhere', 'ha-stop'].includes(method) && status.kind === 'paused') return describePausedGuest(guest, context);
  if (method === 'shutdown') return [];
  return [
    ...(guest.config.known
      ? []
      : [toUnknown(`cannot read the config of ${title} on ${guest.node} to see whether it can migrate`, guest.config.why)]),
    ...(guest.memoryBytes.known ? [] : [toUnknown(`cannot tell how much memory ${title} on ${guest.node} needs`, guest.memoryBytes.why)]),
  ];
}

function describePausedGuest(guest: GuestFacts, context: PreflightContext): FindingWithoutCheckName {
  const title = formatGuestTitle(guest);
  const fixes = [
    { how: rich`on ${guest.node}: ${cmd`qm resume ${guest.vmid}`}` },
    ...suggestGuestPolicyFixes(['migrate', 'migrate-with-disks'], [guest], context),
  ];
  return {
    severity: getSeverityOfGuestProblem(guest, context),
    subject: title,
    headline: `${title} on ${guest.node} is paused, and a paused VM cannot be shut down`,
    evidence: `its policy is ${getGuestPolicy(guest, context.config)}`,
    advice: formatSuggestedFixes(fixes),
    fixes,
  };
}

function isOnCheckedNode(guest: GuestFacts, context: PreflightContext): boolean {
  return context.checkedNodes.some((node) => node.name === guest.node);
}
