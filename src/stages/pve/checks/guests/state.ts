/** Guests of the nodes in question are in a state in which they can be moved or stopped: known, settled and not locked. */
import { formatFixes } from '../../../../model/run/finding.ts';
import { type GuestFacts, formatGuestTitle, needsEvacuation, getGuestCliTool } from '../../../../model/guests/guest.ts';
import { getGuestPolicy, chooseEvacuationMethod } from '../../../../model/guests/evacuation-method.ts';
import { suggestPolicyFixes } from './policy-fixes.ts';
import {
  unknownFinding,
  getEvacuationSeverity,
  type PreflightCheck,
  type CheckContext,
  type FindingDraft,
  type CheckResult,
} from '../check-context.ts';

export const checkGuestLocks: PreflightCheck = (context) => {
  const { snapshot } = context;
  if (!snapshot.guests.known) return [];
  const tasks = snapshot.tasks.known ? snapshot.tasks.value : [];
  return snapshot.guests.value.flatMap((guest): CheckResult => {
    if (guest.lock === undefined || guest.template || !isOnCheckedNode(guest, context)) return [];
    const title = formatGuestTitle(guest);
    const tool = getGuestCliTool(guest.kind);
    const task = tasks.find((candidate) => candidate.id === String(guest.vmid));
    // Hibernated to disk: it stays where it is, lock and all, and is resumed by its owner.
    if (!needsEvacuation(guest) && guest.lock === 'suspended') return [];
    if (task !== undefined)
      return {
        severity: getEvacuationSeverity(guest.node, context),
        subject: title,
        what: `${title} on ${guest.node} is locked (${guest.lock})`,
        seen: `task ${task.type} works on it; ${task.upid}`,
        next: `wait until it has ended, or stop it on ${guest.node}`,
      };
    return {
      severity: needsEvacuation(guest) ? getEvacuationSeverity(guest.node, context) : 'warning',
      subject: title,
      what: `${title} on ${guest.node} is locked (${guest.lock}), and no running task has locked it`,
      seen: snapshot.tasks.known ? 'the lock may be left over from an interrupted task' : 'the running tasks are unknown',
      next: `make sure that nothing works on it, then on ${guest.node}: ${tool} unlock ${guest.vmid}`,
    };
  });
};

export const checkGuestState: PreflightCheck = (context) => {
  const { guests } = context.snapshot;
  if (!guests.known) return unknownFinding('cluster', 'it is unknown which guests there are', guests.why);
  return guests.value.filter((guest) => !guest.template && isOnCheckedNode(guest, context)).flatMap((guest) => checkGuest(guest, context));
};

function checkGuest(guest: GuestFacts, context: CheckContext): CheckResult {
  const title = formatGuestTitle(guest);
  const firm = context.willEvacuate(guest.node);
  const open = firm ? 'unknown' : 'warning';
  const about = (what: string, why: string): FindingDraft => ({
    severity: open,
    subject: title,
    what,
    seen: why,
    next: `look at it on ${guest.node}: ${getGuestCliTool(guest.kind)} status ${guest.vmid}; then: proxroll check`,
  });
  if (!guest.status.known) return about(`it is unknown whether ${title} runs on ${guest.node}`, guest.status.why);
  const status = guest.status.value;
  if (status.kind === 'odd')
    return {
      severity: getEvacuationSeverity(guest.node, context),
      subject: title,
      what: `${title} on ${guest.node} is neither running nor stopped`,
      seen: `its state is ${status.word}`,
      next: `on ${guest.node}: qm status ${guest.vmid} --verbose; then resume, stop or repair it`,
    };
  if (status.kind === 'stopped' || context.snapshot.membership.kind === 'lone') return [];
  const way = chooseEvacuationMethod(guest, context.snapshot, context.config);
  if (way === 'leave') return [];
  if (['shutdown', 'restart-elsewhere', 'ha-stop'].includes(way) && status.kind === 'paused') return describePausedGuest(guest, context);
  if (way === 'shutdown') return [];
  return [
    ...(guest.config.known
      ? []
      : [about(`the config of ${title} on ${guest.node} is unknown, so it is not known whether it can move`, guest.config.why)]),
    ...(guest.memoryBytes.known ? [] : [about(`it is unknown how much memory ${title} on ${guest.node} takes`, guest.memoryBytes.why)]),
  ];
}

function describePausedGuest(guest: GuestFacts, context: CheckContext): FindingDraft {
  const title = formatGuestTitle(guest);
  const fixes = [
    { how: `on ${guest.node}: qm resume ${guest.vmid}` },
    ...suggestPolicyFixes(['migrate', 'migrate-with-disks'], [guest], context),
  ];
  return {
    severity: getEvacuationSeverity(guest.node, context),
    subject: title,
    what: `${title} on ${guest.node} is paused, and a paused VM cannot be shut down`,
    seen: `its policy is ${getGuestPolicy(guest, context.config)}`,
    next: formatFixes(fixes),
    fixes,
  };
}

function isOnCheckedNode(guest: GuestFacts, context: CheckContext): boolean {
  return context.checkedNodes.some((node) => node.name === guest.node);
}
