/** Describes steps in plain words, for the log, the status and reports. */
import { getStepKindWithoutStage } from './step.ts';

/** The log text for each kind of step whose reason is shown in parentheses after the text. */
const activitiesWithReason: Readonly<Record<string, string>> = {
  fetch: 'downloading packages',
  'balancer-off': 'stopping the load balancer',
  drain: 'evacuating its guests',
  'stop-guests': 'shutting down its remaining guests',
  protect: 'setting Ceph noout',
  'start-osds': 'starting its Ceph OSDs',
  upgrade: 'installing updates',
  'apk-upgrade': 'installing updates',
  'dnf-upgrade': 'installing updates',
  'update-app': 'running its update command',
  'try-kernel': 'preparing a trial boot',
  reject: 'rejecting the bad version',
  'pin-kernel': 'pinning the previous kernel',
  'unpin-kernel': 'lifting its kernel pin',
  'guard-on': 'setting the reboot alert',
  reboot: 'rebooting',
  restart: 'restarting',
  canary: 'restarting a canary',
  'clean-up': 'removing unused packages',
  agent: 'installing the guest agent',
  'agent-device': 'adding the guest agent device',
  vzdump: 'backing it up',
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
  manual: 'handing it over for manual maintenance',
  'guard-off': 'removing the reboot alert',
  rejoin: 'waiting until it is healthy again',
  'keep-kernel': 'making the new kernel the default',
  'protect-off': 'unsetting Ceph noout',
  'restart-osds': 'restarting its Ceph OSDs',
  'maintenance-off': 'leaving HA maintenance mode',
  return: 'bringing its guests back',
  'balancer-on': 'starting the load balancer',
  look: 'recording its running services',
  precheck: 'checking its health before its node reboots',
  snapshot: 'taking a snapshot',
  'drop-snapshot': 'deleting its snapshot',
  'free-space': 'deleting downloaded packages',
  'drop-backup': "deleting proxroll's earlier backups, if any",
  'ha-off': 'taking it out of HA for its rollback',
  'ha-on': 'handing it back to HA',
  start: 'starting',
  prove: 'verifying that it works',
  quiet: 'waiting until it is idle',
  open: 'going back online',
  'shut-guests': 'shutting down the guests that need this machine for their storage',
  'start-guests': 'starting the guests that need this machine for their storage',
  deploy: 'installing the new certificate',
  tidy: 'deleting old keys',
  scrape: 'checking that Prometheus scrapes it',
  backup: 'backing up the controller settings',
  calm: 'waiting until the network is idle',
};

/**
 * Derives the machine name and the log text from a step id of the form `stage/machine/kind`. The kind may be unknown if another release
 * wrote the journal.
 */
export function describeStep(id: string): { readonly machine: string; readonly activity: string; readonly needsReason: boolean } {
  const segments = id.split('/');
  const kind = getStepKindWithoutStage(segments.at(-1) ?? '').replace(/^canary-\d+$/, 'canary');
  const daemon = /^restart-((?:mon|mgr|mds)\..+)$/.exec(kind)?.[1];
  const selfExplanatory = daemon === undefined ? selfExplanatoryActivities[kind] : `restarting the Ceph daemon ${daemon}`;
  return {
    machine: segments.slice(1, -1).join('/'),
    activity: selfExplanatory ?? activitiesWithReason[kind] ?? `running step ${kind}`,
    needsReason: selfExplanatory === undefined,
  };
}

/** Turns a step id such as `pve/pve2/reboot` into `pve2: rebooting`. */
export function formatStepTitle(id: string): string {
  const { machine, activity } = describeStep(id);
  return `${machine}: ${activity}`;
}
