/** Describes steps in plain words for the ordinary log. The debug log and rehearsals show step ids instead. */
import { getShortStepKind } from '../model/plan/step.ts';
import type { RunEvent } from '../model/run/event.ts';

/** The log text for each kind of step whose reason is shown in parentheses after the text. */
const activitiesWithReason: Readonly<Record<string, string>> = {
  fetch: 'downloading packages',
  'balancer-off': 'stopping the load balancer',
  drain: 'evacuating its guests',
  'stop-guests': 'shutting down its remaining guests',
  protect: 'setting Ceph noout',
  upgrade: 'installing updates',
  'apk-upgrade': 'installing updates',
  'dnf-upgrade': 'installing updates',
  'try-kernel': 'preparing a trial boot',
  'guard-on': 'setting the reboot alert',
  reboot: 'rebooting',
  restart: 'restarting',
  'clean-up': 'removing unused packages',
  agent: 'installing the guest agent',
  'agent-device': 'adding the guest agent device',
  'roll-back': 'rolling back to its snapshot',
  'shut-down': 'shutting down',
  close: 'going offline for maintenance',
  settings: 'applying its settings',
  issue: 'requesting a new certificate',
  back: 'restoring the previous certificate',
  install: 'installing the exporter',
  'put-back': 'restoring its previous settings',
  'switch-off': 'disabling its service',
};

/** The log text for each kind of step whose reason is not shown, because the reason would only repeat the text. */
const selfExplanatoryActivities: Readonly<Record<string, string>> = {
  refresh: 'refreshing package lists',
  'apk-refresh': 'refreshing package lists',
  'dnf-refresh': 'refreshing package lists',
  'maintenance-on': 'entering HA maintenance mode',
  'guard-off': 'removing the reboot alert',
  rejoin: 'waiting for it to rejoin the cluster',
  'keep-kernel': 'making the new kernel the default',
  'protect-off': 'unsetting Ceph noout',
  'maintenance-off': 'leaving HA maintenance mode',
  return: 'moving its guests back',
  'balancer-on': 'starting the load balancer',
  look: 'recording its running services',
  precheck: 'checking its health before its node reboots',
  snapshot: 'taking a snapshot',
  'drop-snapshot': 'deleting its snapshot',
  start: 'starting',
  prove: 'verifying that it works',
  quiet: 'waiting until it is idle',
  open: 'going back online',
  'shut-guests': 'shutting down the guests that have disks on it',
  'start-guests': 'starting the guests that have disks on it',
  deploy: 'installing the new certificate',
  tidy: 'deleting old keys',
  scrape: 'checking that Prometheus scrapes it',
  backup: 'backing up the controller settings',
  calm: 'waiting until the network is idle',
};

type StepEvent = Extract<RunEvent, { type: 'step.started' | 'step.retried' | 'step.done' }>;

/** Formats an event as a line such as `pve2: moving its guests back`. */
export function describeStepEvent(event: StepEvent): string {
  const { machine, activity, needsReason } = describeStep(event.step);
  if (event.type === 'step.started') return `${machine}: ${activity}${needsReason ? formatDetailInParentheses(event.why) : ''}`;
  if (event.type === 'step.retried') return `${machine}: ${activity}, trying again${formatDetailInParentheses(event.detail)}`;
  return `${machine}: ${event.how === 'ran' ? 'finished' : 'had already finished'} ${activity}${formatDetailInParentheses(event.detail)}`;
}

/**
 * Derives the machine name and the log text from a step id of the form `stage/machine/kind`. The kind may be unknown if another release
 * wrote the journal.
 */
function describeStep(id: string): { readonly machine: string; readonly activity: string; readonly needsReason: boolean } {
  const segments = id.split('/');
  const kind = getShortStepKind(segments.at(-1) ?? '');
  const selfExplanatory = selfExplanatoryActivities[kind];
  return {
    machine: segments.slice(1, -1).join('/'),
    activity: selfExplanatory ?? activitiesWithReason[kind] ?? `running step ${kind}`,
    needsReason: selfExplanatory === undefined,
  };
}

/** Puts a detail in parentheses after a space, or returns an empty string if there is none. */
export function formatDetailInParentheses(detail: string | undefined): string {
  return detail === undefined || detail === '' ? '' : ` (${detail})`;
}
