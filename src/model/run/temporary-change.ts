/**
 * A temporary change is a change that the run reverts later, such as enabling HA maintenance mode. `proxroll changes` lists them.
 * Each change is journaled before it is made, so that any later process can revert it, even after a power cut.
 */
import { getThinSnapshotVolume } from '../storage/thin-pool.ts';
import { listChainImageCreations, type ChainImage } from '../guests/volume-chain.ts';
import { type GuestIdentity, getHaServiceId, getGuestCliTool, type GuestKind } from '../guests/guest.ts';
import { formatRestoreCompletion, type UnfinishedRestore } from '../guests/guest-restore.ts';
import { lrmDropInPath, lrmUnit } from '../cluster/ha-lrm.ts';
import type { KernelTrialBoot } from '../cluster/node.ts';
import type { MachineStep } from '../plan/step.ts';
import { formatHookTitle, getHookSubjectId, type HookCall, type HookRun } from '../hooks/hook.ts';
import { formatHookCommandLine } from '../hooks/environment-variables.ts';
import type { DesiredSilence } from './silence.ts';
import { posixQuote, posixQuoteAll } from '../text/posix-quote.ts';
import { joinText, cmd, rich, type RichText } from '../text/rich-text.ts';

interface NodeChangeBase<K extends string> {
  readonly kind: K;
  readonly node: string;
}

interface MachineChangeBase<K extends string> {
  readonly kind: K;
  readonly machine: string;
}

interface GuestChangeBase<K extends string> {
  readonly kind: K;
  readonly vmid: number;
  readonly guest: GuestKind;
  readonly title: string;
  readonly home: string;
  /** The guest's `uid`, if it had one when the change was made. */
  readonly uid?: string;
  /** What the administrator must do before starting the guest, according to the last warning that it stays stopped. */
  readonly precondition?: string;
}

/**
 * Records that a hook's "after" command still has to run successfully. `node` is the node that runs proxroll, where the command is
 * executed.
 */
export interface PendingAfterHook extends NodeChangeBase<'hook'> {
  readonly call: HookCall;
}

/**
 * Records the Alertmanager silences that were created for a machine. `subject` is the machine whose alerts are silenced, `turn` is the
 * machine that is being patched, `server` is the Alertmanager, and `node` is the node that runs proxroll.
 */
export interface SilenceChange extends NodeChangeBase<'silence'> {
  readonly subject: string;
  readonly turn: string;
  readonly server: string;
  readonly silences: readonly DesiredSilence[];
}

/** A stopped container was started on `node` for its updates. `back` is the step that shuts it down again. */
export interface StartedGuestChange extends MachineChangeBase<'guest-started'> {
  readonly node: string;
  readonly back: MachineStep;
}

export type TemporaryChange =
  | StartedGuestChange
  | SilenceChange
  | PendingAfterHook
  | NodeChangeBase<'proxlb'>
  /**
   * `precondition` says what the administrator must do before the maintenance may end, if ending it right away would endanger guests.
   * `hasEnded` means that the maintenance has ended, although the run still needs it or has not verified its end. Somebody else has ended
   * it, unless `isWithdrawn` says that the run has withdrawn its own request.
   */
  | (NodeChangeBase<'ha-maintenance'> & { readonly precondition?: RichText; readonly hasEnded?: true; readonly isWithdrawn?: true })
  /** A systemd drop-in keeps the node's HA service from starting while the node is in HA maintenance. */
  | NodeChangeBase<'lrm-blocked'>
  /** The flag is set for the node's CRUSH bucket, or for `osds` if no bucket with the node's name holds them. */
  | (NodeChangeBase<'noout'> & { readonly osds?: readonly number[] })
  /**
   * The node's OSDs were stopped before its reboot, and start automatically when it boots. `bootId` is the node's boot id at the time when
   * the OSDs were stopped.
   */
  | (NodeChangeBase<'osds-stopped'> & { readonly osds: readonly number[]; readonly bootId: string })
  /** "Start at boot" is turned off for these guests until the node has rebooted. */
  | (NodeChangeBase<'autostart-off'> & { readonly guests: readonly (GuestIdentity & { readonly uid?: string })[] })
  /** The HA manager's balancer is disabled. `crs` is the original value in datacenter.cfg, and `during` is the temporary one. */
  | (NodeChangeBase<'rebalance'> & { readonly crs: string; readonly during: string })
  /**
   * A new kernel is being tested with a one-time boot. `before` is the kernel pinned as the boot loader's default, and `bootId` identifies
   * the boot during which it was pinned. `pinnedAtMs` is the modification time of the pin's file, which is added once the pin is set.
   */
  | (NodeChangeBase<'kernel-trial'> & { readonly bootId: string; readonly pinnedAtMs?: number } & KernelTrialBoot)
  /**
   * A systemd timer on `node` sends an alert if the node named in `awaited` does not come back from its reboot. If `hasMessages` is set,
   * the timer's file in `/run` may contain the secrets of notification receivers.
   */
  | (NodeChangeBase<'guard'> & { readonly awaited: string; readonly unit: string; readonly hasMessages?: true })
  | (GuestChangeBase<'guest-moved'> & {
      readonly to: string;
      /**
       * Set if the guest was moved only to free memory for the guests of another node, and holds the name of that node. Missing if the
       * guest was moved because its own node is being patched.
       */
      readonly onBehalfOf?: string;
      /** The time at which the guest was asked to shut down for its move back, if it was still running when the run stopped waiting. */
      readonly askedAtMs?: number;
    })
  | (GuestChangeBase<'guest-stopped'> & {
      /**
       * The name of the storage server that holds the guest's disks, if the guest was stopped because that server is being patched. It is
       * missing if the guest was stopped to patch its own node or the guest itself.
       */
      readonly onBehalfOf?: string;
      /** The time at which the guest was asked to shut down, if it was still running when the run stopped waiting. */
      readonly askedAtMs?: number;
      /** The node on which the guest was still running, if that node differs from `home`. */
      readonly on?: string;
      /**
       * The snapshot of a rollback that has begun and is not known to have completed. The guest's disks may be from different times, so
       * proxroll does not start it.
       */
      readonly rollbackTo?: string;
      /** The disks on LVM-thin, as `VOLUME_GROUP/NAME`, that this rollback has removed and not created again. */
      readonly missingDisks?: readonly string[];
      /** The disks on volume chains that it has removed, which only the administrator recreates. */
      readonly missingImages?: readonly ChainImage[];
      /** Set if `rollbackTo` is a backup. The guest's configuration may lack its disks until that restore has ended. */
      readonly restore?: UnfinishedRestore;
      /** True once a restore has ended with the backup's state. */
      readonly isRestored?: true;
    })
  /** The guest was left on its rebooting node, as its policy allows. The guest must be running again after the reboot. */
  | GuestChangeBase<'guest-left'>
  /** The guest was stopped through the HA manager. `requested` is its previous HA state. */
  | (GuestChangeBase<'ha-stopped'> & {
      readonly requested: string;
      /** True while the HA manager only ignores the guest, which has not been shut down. */
      readonly keepsRunning?: true;
    })
  /** HA ignores the guest during its rollback or restart. `back` is the step that hands it back. */
  | (MachineChangeBase<'ha-ignored'> & {
      readonly sid: string;
      readonly back: MachineStep;
      readonly precondition?: string;
      /** This is set if the guest is ignored so that the LRM of this node can restart. */
      readonly onBehalfOf?: string;
      /** The HA state to restore, by default `started`. */
      readonly requested?: string;
    })
  /** The HA manager moved the guest and will not move it back, because failback is disabled or the run requested the move. */
  | GuestChangeBase<'ha-moved'>
  /**
   * The services of a machine that is not a cluster node were taken offline for patching. `back` is the step that brings them online again.
   */
  | (MachineChangeBase<'closed'> & {
      /** The names of the datastores or services that are offline. */
      readonly offlineServices: readonly string[];
      readonly text: string;
      readonly byHand: RichText;
      readonly back: MachineStep;
      /** True if `back` has failed while guests were waiting for it. */
      readonly hasFailedToOpen?: true;
    });

/** Returns the machine that was changed. For a guest that was moved or stopped, that is its node. */
export function getChangedMachine(change: TemporaryChange): string {
  if ('vmid' in change) return change.home;
  return 'machine' in change ? change.machine : change.node;
}

export function isHaMaintenanceWithdrawn(node: string, changes: readonly TemporaryChange[]): boolean {
  return changes.some((change) => change.kind === 'ha-maintenance' && change.node === node && change.isWithdrawn === true);
}

/** Returns false for a change that somebody else has undone, or whose request was withdrawn. */
export function isChangeInPlace(change: TemporaryChange): boolean {
  return change.kind !== 'ha-maintenance' || change.hasEnded !== true;
}

export function isChangeForNonNodeMachine(change: TemporaryChange): boolean {
  return 'back' in change || (change.kind === 'guest-stopped' && change.onBehalfOf !== undefined);
}

/** Returns true for a guest that was shut down for a server that has not been brought back online. */
export function isStoppedForOfflineServer(change: TemporaryChange, changes: readonly TemporaryChange[]): boolean {
  return change.kind === 'guest-stopped' && changes.some((other) => other.kind === 'closed' && other.machine === change.onBehalfOf);
}

/** Such a guest waits only for one attempt to bring the server online, because its disks may be served by a service that still runs. */
export function isAwaitingOfflineServer(change: TemporaryChange, changes: readonly TemporaryChange[]): boolean {
  return isStoppedForOfflineServer(
    change,
    changes.filter((other) => other.kind === 'closed' && other.hasFailedToOpen !== true),
  );
}

export function listStartedGuestChanges(changes: readonly TemporaryChange[]): readonly StartedGuestChange[] {
  return changes.filter((change) => change.kind === 'guest-started');
}

export function isLrmBlocked(node: string, changes: readonly TemporaryChange[]): boolean {
  return changes.some((change) => change.kind === 'lrm-blocked' && change.node === node);
}

/** Lists the guests that the run will start once their node is back, unless the node starts them itself. */
export function listGuestsAwaitingStart(changes: readonly TemporaryChange[]): readonly TemporaryGuestChange[] {
  const kinds: readonly TemporaryChange['kind'][] = ['guest-stopped', 'ha-stopped', 'guest-left'];
  return changes.flatMap((change) => ('vmid' in change && kinds.includes(change.kind) ? [change] : []));
}

export function listVmidsAwaitingStart(changes: readonly TemporaryChange[]): readonly number[] {
  return listGuestsAwaitingStart(changes).map(({ vmid }) => vmid);
}

/** Returns the arguments of `ceph osd set-group` and `ceph osd unset-group` for a `noout` change. */
export function listNooutTargets({ node, osds }: Extract<TemporaryChange, { kind: 'noout' }>): readonly string[] {
  return osds?.map((id) => `osd.${id}`) ?? [node];
}

export type TemporaryGuestChange = Extract<TemporaryChange, { vmid: number }>;
export type StoppedGuestChange = Extract<TemporaryChange, { kind: 'guest-stopped' }>;

/** Returns whether the run has stopped waiting for a guest that it asked to shut down, and has reported that the guest may still stop. */
export function isReportedAsStopping(change: TemporaryChange): boolean {
  return 'askedAtMs' in change;
}

export function listRemovedDisks({
  missingDisks = [],
  missingImages = [],
}: Pick<StoppedGuestChange, 'missingDisks' | 'missingImages'>): readonly string[] {
  return [...missingDisks, ...missingImages.map(({ path }) => path)];
}

/** Returns the commands with which an administrator completes a rollback. The guest only starts if the rollback has succeeded. */
export function formatRollbackCompletion(
  { guest, vmid, home, missingDisks = [], missingImages = [] }: StoppedGuestChange,
  snapshot: string,
): RichText {
  const tool = getGuestCliTool(guest);
  const creations = missingDisks
    .map((disk) => getThinSnapshotVolume(disk, snapshot))
    .map(({ name, snapshotPath }) => `lvcreate -kn -n ${posixQuote(name)} -s ${posixQuote(snapshotPath)}`);
  const imageCreations = missingImages.flatMap((image) => listChainImageCreations(image, vmid, snapshot));
  // The lock stays if a disk cannot be created, and keeps the rollback from removing another one.
  const preparation = cmd`${[...creations, ...imageCreations, `${tool} unlock ${vmid}`].join(' && ')}`;
  return rich`on ${home}: ${preparation}; ${cmd`${tool} rollback ${vmid} ${posixQuote(snapshot)} && ${tool} start ${vmid}`}`;
}

interface ChangeFormatters<L> {
  /** Returns a short label, such as `pve1 maintenance`. */
  readonly name: (change: L) => string;
  readonly text: (change: L) => string;
  /** Returns the command that reverts the change manually. */
  readonly byHand: (change: L, run?: HookRun) => RichText;
}

const getServiceId = ({ guest, vmid }: TemporaryGuestChange) => getHaServiceId({ kind: guest, vmid });
const formatStartCommand = (change: TemporaryGuestChange) =>
  rich`on ${change.home}: ${cmd`${getGuestCliTool(change.guest)} start ${change.vmid}`}`;

/** The texts for each kind of change. The keys are also used as label values in the Prometheus metrics. */
const formattersByKind: { readonly [K in TemporaryChange['kind']]: ChangeFormatters<Extract<TemporaryChange, { kind: K }>> } = {
  'ha-maintenance': {
    name: ({ node }) => `${node} maintenance`,
    text: ({ node }) => `${node} is in HA maintenance`,
    byHand: ({ node }) => cmd`ha-manager crm-command node-maintenance disable ${node}`,
  },
  'lrm-blocked': {
    name: ({ node }) => `${lrmUnit} blocked on ${node}`,
    text: ({ node }) => `${lrmUnit} is kept from starting on ${node}, so that HA moves no guest there`,
    byHand: ({ node }) =>
      rich`on ${node}, once its HA maintenance has ended: ${cmd`rm -f ${lrmDropInPath}`}; ${cmd`systemctl daemon-reload`}; ${cmd`systemctl start ${lrmUnit}`}`,
  },
  noout: {
    name: ({ node }) => `${node} noout`,
    text: ({ node }) => `Ceph noout is set for ${node}`,
    byHand: (change) => cmd`ceph osd unset-group noout ${posixQuoteAll(listNooutTargets(change))}`,
  },
  'osds-stopped': {
    name: ({ node }) => `OSDs stopped on ${node}`,
    text: ({ node }) => `the Ceph OSDs of ${node} are stopped for its reboot`,
    byHand: ({ node, osds }) => rich`on ${node}: ${cmd`systemctl start ${osds.map((id) => `ceph-osd@${id}`).join(' ')}`}`,
  },
  'autostart-off': {
    name: ({ node }) => `"Start at boot" on ${node}`,
    text: ({ node, guests }) => `"Start at boot" is off for ${guests.map(({ title }) => title).join(', ')} during the reboot of ${node}`,
    byHand: ({ node, guests }) => {
      const commands = guests.map(({ kind, vmid }) => cmd`${getGuestCliTool(kind)} set ${vmid} --onboot 1`);
      return rich`on ${node}: ${joinText(commands, '; ')}`;
    },
  },
  proxlb: {
    name: ({ node }) => `${node} ProxLB`,
    text: ({ node }) => `ProxLB is stopped on ${node}`,
    byHand: ({ node }) => rich`on ${node}: ${cmd`systemctl start proxlb.service`}`,
  },
  rebalance: {
    name: () => 'HA rebalancing',
    text: ({ crs }) => `automatic HA rebalancing is disabled (the datacenter option crs was ${crs})`,
    byHand: ({ crs }) => cmd`pvesh set /cluster/options --crs ${posixQuote(crs)}`,
  },
  'kernel-trial': {
    name: ({ node }) => `default kernel of ${node}`,
    text: ({ node, before, kernel }) => `${node} boots kernel ${before} by default, although ${kernel} is newer`,
    byHand: ({ node, by }) =>
      rich`on ${node}: ${cmd`proxmox-boot-tool kernel unpin`}${by === 'systemd-boot' ? rich`; ${cmd`proxmox-boot-tool refresh`}` : ''}`,
  },
  guard: {
    name: ({ node }) => `reboot alert on ${node}`,
    text: ({ node, awaited }) => `a timer on ${node} will send an alert if ${awaited} does not come back from its reboot`,
    byHand: ({ node, unit, hasMessages }) =>
      rich`on ${node}: ${cmd`systemctl stop ${unit}.timer`}${hasMessages === true ? rich`; ${cmd`rm -f /run/${unit}`}` : ''}`,
  },
  'guest-moved': {
    name: ({ title, home }) => `${title} away from ${home}`,
    text: ({ title, home, to, askedAtMs }) =>
      askedAtMs === undefined
        ? `${title} is away from ${home}, on ${to}`
        : `${title} has not been moved back to ${home}; it was asked to shut down on ${to}, and may still do so`,
    byHand: ({ guest, vmid, home, to, askedAtMs }) =>
      askedAtMs === undefined
        ? rich`on ${to}: ${cmd`${getGuestCliTool(guest)} migrate ${vmid} ${home} ${guest === 'lxc' ? '--restart 1' : '--online 1'}`}`
        : rich`once the guest has shut down, on ${to}: ${cmd`${getGuestCliTool(guest)} migrate ${vmid} ${home}`}; on ${home}: ${cmd`${getGuestCliTool(guest)} start ${vmid}`}`,
  },
  'guest-stopped': {
    name: ({ title, home, rollbackTo }) => `${title} ${rollbackTo === undefined ? 'stopped' : 'in a rollback'} on ${home}`,
    text: ({ title, home, askedAtMs, rollbackTo, on = home, ...change }) => {
      const removed = listRemovedDisks(change);
      if (removed.length > 0) return `${title} is stopped on ${home} in an unfinished rollback, which has removed ${removed.join(', ')}`;
      if (rollbackTo !== undefined) return `${title} is stopped on ${home} in an unfinished rollback`;
      return askedAtMs === undefined
        ? `${title} is stopped on ${home}`
        : `${title} was asked to shut down on ${home}, and may still do so${on === home ? '' : ` on ${on}`}`;
    },
    byHand: ({ on, ...change }) => {
      if (change.restore !== undefined)
        return formatRestoreCompletion({ ...change, kind: change.guest, node: change.home }, change.restore);
      if (change.rollbackTo !== undefined) return formatRollbackCompletion(change, change.rollbackTo);
      return rich`${change.askedAtMs === undefined ? '' : 'if you find it stopped and need it, '}${formatStartCommand({ ...change, home: on ?? change.home })}`;
    },
  },
  'guest-started': {
    name: ({ machine }) => `${machine} started`,
    text: ({ machine }) => `${machine} was stopped, and has been started for its updates`,
    byHand: ({ node, back }) => rich`on ${node}: ${cmd`pct shutdown ${back.guest?.vmid ?? ''}`}`,
  },
  'guest-left': {
    name: ({ title, home }) => `${title} left on ${home}`,
    text: ({ title, home }) => `${title} may go down with ${home}`,
    byHand: formatStartCommand,
  },
  'ha-stopped': {
    name: ({ title, home, keepsRunning }) => `${title} ${keepsRunning === true ? 'ignored by HA' : 'stopped'} on ${home}`,
    text: ({ title, home, keepsRunning }) =>
      keepsRunning === true
        ? `${title} was left running on ${home}, and the HA manager ignores it`
        : `${title} is stopped on ${home}, and the HA manager will not start it`,
    byHand: (change) => cmd`ha-manager set ${getServiceId(change)} --state ${posixQuote(change.requested)}`,
  },
  'ha-ignored': {
    name: ({ machine }) => `${machine} ignored by HA`,
    text: ({ machine }) => `${machine} was taken out of HA`,
    byHand: ({ sid, requested = 'started' }) => cmd`ha-manager set ${posixQuote(sid)} --state ${posixQuote(requested)}`,
  },
  closed: {
    name: ({ machine, offlineServices }) => `${offlineServices.join(', ')} of ${machine}`,
    text: ({ text }) => text,
    byHand: ({ machine, byHand }) => rich`on ${machine}: ${byHand}`,
  },
  hook: {
    name: ({ call }) => `hook ${call.hook} for ${call.subject.title}`,
    text: ({ call }) => `${formatHookTitle(call)} is due`,
    byHand: ({ node, call }, run) => rich`on ${node}: ${formatHookCommandLine({ outcome: 'failed', ...call }, run)}`,
  },
  silence: {
    name: ({ subject }) => `silence for ${subject}`,
    text: ({ subject }) => `the alerts of ${subject} are silenced`,
    byHand: ({ server }) => `wait for the silence to expire, or expire it at ${server}/#/silences`,
  },
  'ha-moved': {
    name: ({ title, home }) => `${title} away from ${home}`,
    text: ({ title, home }) => `${title} was moved away from ${home} by the HA manager`,
    byHand: (change) => cmd`ha-manager crm-command migrate ${getServiceId(change)} ${change.home}`,
  },
};

export const temporaryChangeKinds = Object.keys(formattersByKind) as readonly TemporaryChange['kind'][];

function getFormatters(change: TemporaryChange): ChangeFormatters<TemporaryChange> {
  return formattersByKind[change.kind] as ChangeFormatters<TemporaryChange>;
}

/** Returns the id that identifies the change in the journal, the log and the report. */
export function getTemporaryChangeId(change: TemporaryChange): string {
  if (change.kind === 'rebalance') return 'rebalance/cluster';
  if (change.kind === 'silence') return `silence/${change.turn}/${change.subject}`;
  if (change.kind === 'hook') return `hook/${change.call.hook}/${getHookSubjectId(change.call.subject)}`;
  return 'vmid' in change ? `guest/${change.vmid}` : `${change.kind}/${getChangedMachine(change)}`;
}

export function getTemporaryChangeLabel(change: TemporaryChange): string {
  return getFormatters(change).name(change);
}

export function describeTemporaryChange(change: TemporaryChange): string {
  return getFormatters(change).text(change);
}

export function formatRevertCommand(change: TemporaryChange, run?: HookRun): RichText {
  const precondition = 'precondition' in change ? change.precondition : undefined;
  return rich`${precondition === undefined ? '' : rich`first ${precondition}; only then: `}${getFormatters(change).byHand(change, run)}`;
}

/** Describes the change together with the command that reverts it manually. */
export function formatUnrevertedChange(change: TemporaryChange): RichText {
  return rich`${describeTemporaryChange(change)} (undo it with: ${formatRevertCommand(change)})`;
}
