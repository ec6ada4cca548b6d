/** What is known of each kind of step besides how it is done. */
import type { NodeStepKind } from './step.ts';

export interface StepTraits {
  /** The deadline is the sum of these settings of `deadlines`. */
  readonly deadlineKeys: readonly ('refresh' | 'fetch' | 'maintenance' | 'drain' | 'guest' | 'upgrade' | 'reboot' | 'rejoin')[];
  /** The setting of `attempts`. */
  readonly attempts: 'refresh' | 'fetch' | 'upgrade' | 'reboot' | 'other';
  /** The run pauses if the node gives no answer for `deadlines.rejoin`. */
  readonly mustStayReachable?: true;
  /** The node is expected to give no answer for a while. */
  readonly silent?: true;
  /** What is waited for. */
  readonly awaited: string;
  /** An estimate in seconds, until it has been measured. Missing if it depends on the guests. */
  readonly usuallyS?: number;
  readonly work: StepCategory;
  /** It brings a node back to normal, so a run that is asked to stop does it first. */
  readonly restoresNode?: true;
  /** It is a transient unit, which goes on without proxroll. */
  readonly runsDetached?: true;
}

export type StepCategory =
  | 'lists and downloads'
  | 'settings of the cluster'
  | 'moving guests away'
  | 'moving guests back'
  | 'installing packages'
  | 'cleaning up'
  | 'certificates'
  | 'reboots'
  | 'waiting for healthy nodes';

const settingStepTraits = { deadlineKeys: ['maintenance'], attempts: 'other', work: 'settings of the cluster' } as const;

export const traitsByStepKind: Readonly<Record<NodeStepKind, StepTraits>> = {
  refresh: {
    deadlineKeys: ['refresh'],
    attempts: 'refresh',
    mustStayReachable: true,
    awaited: 'apt-get update',
    usuallyS: 20,
    work: 'lists and downloads',
    runsDetached: true,
  },
  fetch: {
    deadlineKeys: ['fetch'],
    attempts: 'fetch',
    mustStayReachable: true,
    awaited: 'the download of its packages',
    usuallyS: 60,
    work: 'lists and downloads',
    runsDetached: true,
  },
  'balancer-off': { ...settingStepTraits, awaited: 'the balancer to stop', usuallyS: 5 },
  'maintenance-on': { ...settingStepTraits, awaited: 'HA maintenance to begin', usuallyS: 30 },
  // The moves keep to `drain`; the time of one more guest is for the look afterwards.
  drain: {
    deadlineKeys: ['drain', 'guest'],
    attempts: 'other',
    mustStayReachable: true,
    awaited: 'its guests to leave',
    work: 'moving guests away',
  },
  'stop-guests': {
    deadlineKeys: ['drain', 'guest'],
    attempts: 'other',
    mustStayReachable: true,
    awaited: 'its last guests to shut down',
    usuallyS: 60,
    work: 'moving guests away',
  },
  protect: { ...settingStepTraits, awaited: 'noout to be set', usuallyS: 5 },
  // Repeated only if dpkg was locked or the unit never began; an apt that failed pauses the run.
  upgrade: {
    deadlineKeys: ['upgrade'],
    attempts: 'upgrade',
    mustStayReachable: true,
    awaited: 'apt-get dist-upgrade to end',
    usuallyS: 180,
    work: 'installing packages',
    runsDetached: true,
  },
  'try-kernel': { ...settingStepTraits, awaited: 'the boot loader to accept the new kernel for one boot', usuallyS: 15, work: 'reboots' },
  'guard-on': { ...settingStepTraits, awaited: 'other nodes to watch its reboot', usuallyS: 5 },
  reboot: { deadlineKeys: ['reboot'], attempts: 'reboot', silent: true, awaited: 'it to boot again', usuallyS: 240, work: 'reboots' },
  'guard-off': { ...settingStepTraits, awaited: 'other nodes to stop watching', usuallyS: 5, restoresNode: true },
  rejoin: {
    deadlineKeys: ['rejoin'],
    attempts: 'other',
    awaited: 'cluster membership, services, storages, HA and Ceph to be as before',
    usuallyS: 60,
    work: 'waiting for healthy nodes',
    restoresNode: true,
  },
  'keep-kernel': { ...settingStepTraits, awaited: 'the new kernel to be the default', usuallyS: 15, work: 'reboots', restoresNode: true },
  'protect-off': { ...settingStepTraits, awaited: 'noout to be removed', usuallyS: 5, restoresNode: true },
  'maintenance-off': { ...settingStepTraits, awaited: 'HA maintenance to end', usuallyS: 30, restoresNode: true },
  return: {
    deadlineKeys: ['drain', 'guest'],
    attempts: 'other',
    mustStayReachable: true,
    awaited: 'its guests to be back',
    work: 'moving guests back',
    restoresNode: true,
  },
  'clean-up': {
    deadlineKeys: ['upgrade'],
    attempts: 'other',
    mustStayReachable: true,
    awaited: 'unused packages to be removed',
    usuallyS: 20,
    work: 'cleaning up',
  },
  'balancer-on': { ...settingStepTraits, awaited: 'the balancer to start', usuallyS: 5, restoresNode: true },
};

/** A journal may have a kind that only another release knows. */
export function findStepTraits(kind: string): StepTraits | undefined {
  return Object.hasOwn(traitsByStepKind, kind) ? traitsByStepKind[kind as NodeStepKind] : undefined;
}
