/**
 * Declares every step of a machine that is not a node. Journals and plan digests contain the names, so a name never changes.
 *
 * A node's `refresh`, `fetch`, `upgrade` and `clean-up` have the role and the log text of the step with the same name.
 */
import { mapPackageSteps } from '../packages/package-manager.ts';

export type MachineStageName = 'guests' | 'machines' | 'unifi' | 'certificates' | 'exporters';

export type StepRole =
  | 'refresh'
  | 'download'
  | 'inspection'
  | 'wait'
  /** Takes a server out of service. A pause undoes that, so the step may have to be repeated. */
  | 'preparation'
  | 'copy'
  | 'package-upgrade'
  | 'update-command'
  | 'installation'
  | 'settings'
  | 'restart'
  | 'ha-handover'
  /** The guest is down from the first of these steps to the last. */
  | 'rollback'
  | 'restoration'
  | 'clean-up';

export interface MachineStepDefinition {
  readonly role: StepRole;
  /** Whom the step disrupts. `step-disruption.ts` defines these values. */
  readonly disruption: 'none' | 'affected' | 'clients' | 'dependants' | 'down' | 'down-with-dependants';
  /** The text for the log. */
  readonly activity: string;
  /** True if the log adds the step's reason, which otherwise only repeats the text. */
  readonly showsReason?: true;
  /** True if the turn is finished once this step has begun, even if the maintenance window closes. */
  readonly commitsTurn?: true;
  /** True if the turn's earlier `preparation` steps must still be in effect. */
  readonly needsPreparation?: true;
  /** The first such step begins the part of a turn that may be planned again after the upgrade. */
  readonly followsUpgrade?: true;
  /**
   * True if a revised plan may gain the step without that counting as a difference of its own. Restarts are compared as disruptions,
   * packages by their versions, backups by their storage, and no approval covers the clean-up.
   */
  readonly mayJoinPlan?: true;
}

const machineSteps = {
  // The turn of a guest or another machine. Later stages reuse some of these names.
  ...mapPackageSteps('refresh', (): MachineStepDefinition => ({
    role: 'refresh',
    disruption: 'none',
    activity: 'refreshing package lists',
  })),
  prelook: { role: 'inspection', disruption: 'none', activity: 'recording what works before its hooks run' },
  look: { role: 'inspection', disruption: 'affected', activity: 'recording its running services' },
  'free-space': { role: 'clean-up', disruption: 'affected', activity: 'deleting downloaded packages', mayJoinPlan: true },
  fetch: { role: 'download', disruption: 'affected', activity: 'downloading packages', showsReason: true, mayJoinPlan: true },
  vzdump: { role: 'copy', disruption: 'affected', activity: 'backing it up', showsReason: true, needsPreparation: true, mayJoinPlan: true },
  snapshot: { role: 'copy', disruption: 'affected', activity: 'taking a snapshot', commitsTurn: true, needsPreparation: true },
  ...mapPackageSteps('upgrade', (): MachineStepDefinition => ({
    role: 'package-upgrade',
    disruption: 'clients',
    activity: 'installing updates',
    showsReason: true,
    commitsTurn: true,
    needsPreparation: true,
    mayJoinPlan: true,
  })),
  settings: { role: 'settings', disruption: 'affected', activity: 'applying its settings', showsReason: true, needsPreparation: true },
  'update-app': {
    role: 'update-command',
    disruption: 'clients',
    activity: 'running its update command',
    showsReason: true,
    commitsTurn: true,
    needsPreparation: true,
    mayJoinPlan: true,
  },
  agent: { role: 'installation', disruption: 'affected', activity: 'installing the guest agent', showsReason: true },
  'agent-device': { role: 'installation', disruption: 'affected', activity: 'adding the guest agent device', showsReason: true },
  precheck: { role: 'inspection', disruption: 'affected', activity: 'checking its health before its node reboots' },
  restart: {
    role: 'restart',
    disruption: 'down',
    activity: 'restarting',
    showsReason: true,
    needsPreparation: true,
    followsUpgrade: true,
    mayJoinPlan: true,
  },
  'clean-up': {
    role: 'clean-up',
    disruption: 'affected',
    activity: 'removing unused packages',
    showsReason: true,
    followsUpgrade: true,
    mayJoinPlan: true,
  },
  prove: { role: 'inspection', disruption: 'none', activity: 'verifying that it works', followsUpgrade: true },
  'drop-snapshot': { role: 'clean-up', disruption: 'none', activity: 'deleting its snapshot' },
  'drop-backup': { role: 'clean-up', disruption: 'none', activity: "deleting proxroll's earlier backups, if any", mayJoinPlan: true },

  // A stopped container.
  'power-on': { role: 'wait', disruption: 'none', activity: 'starting it for its updates' },
  'power-off': { role: 'restoration', disruption: 'none', activity: 'stopping it again' },

  // Backup and file servers.
  quiet: { role: 'preparation', disruption: 'dependants', activity: 'waiting until it is idle' },
  'shut-guests': {
    role: 'preparation',
    disruption: 'down-with-dependants',
    activity: 'shutting down the guests that need this machine for their storage',
    needsPreparation: true,
  },
  close: {
    role: 'preparation',
    disruption: 'clients',
    activity: 'going offline for maintenance',
    showsReason: true,
    needsPreparation: true,
  },
  open: { role: 'restoration', disruption: 'none', activity: 'going back online', followsUpgrade: true },
  'start-guests': { role: 'restoration', disruption: 'none', activity: 'starting the guests that need this machine for their storage' },

  // A guest's rollback.
  'ha-off': { role: 'ha-handover', disruption: 'affected', activity: 'taking it out of HA for its rollback' },
  'shut-down': { role: 'rollback', disruption: 'down', activity: 'shutting down', showsReason: true },
  'save-state': { role: 'rollback', disruption: 'down', activity: 'saving its present state' },
  'roll-back': { role: 'rollback', disruption: 'down', activity: 'rolling back', showsReason: true },
  start: { role: 'rollback', disruption: 'none', activity: 'starting' },
  'ha-on': { role: 'ha-handover', disruption: 'affected', activity: 'handing it back to HA' },

  // UniFi devices.
  backup: { role: 'copy', disruption: 'affected', activity: 'backing up the controller settings' },
  calm: { role: 'wait', disruption: 'affected', activity: 'waiting until the network is idle' },

  // Certificates.
  issue: { role: 'installation', disruption: 'none', activity: 'requesting a new certificate', showsReason: true },
  deploy: { role: 'installation', disruption: 'none', activity: 'installing the new certificate' },
  back: { role: 'restoration', disruption: 'none', activity: 'restoring the previous certificate', showsReason: true },
  tidy: { role: 'clean-up', disruption: 'none', activity: 'deleting old keys' },

  // Exporters.
  install: { role: 'installation', disruption: 'none', activity: 'installing the exporter', showsReason: true },
  scrape: { role: 'wait', disruption: 'none', activity: 'checking that Prometheus scrapes it' },
  'put-back': { role: 'restoration', disruption: 'none', activity: 'restoring its previous settings', showsReason: true },
  'switch-off': { role: 'restoration', disruption: 'none', activity: 'disabling its service', showsReason: true },
} satisfies Record<string, MachineStepDefinition>;

export type MachineStepName = keyof typeof machineSteps;

/** Returns `undefined` for an unknown name, because a journal may come from a different release. */
export function findStoredStepDefinition(name: string): MachineStepDefinition | undefined {
  return Object.hasOwn(machineSteps, name) ? machineSteps[name as MachineStepName] : undefined;
}
