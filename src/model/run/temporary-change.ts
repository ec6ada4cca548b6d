/**
 * A loan is a temporary change that the run undoes. It is journaled before it is made, so that any later process can undo it: memory and `finally` do
 * not survive a power cut.
 */
import { getHaServiceId, getGuestCliTool, type GuestKind } from '../guests/guest.ts';
import type { KernelTrial } from '../cluster/node.ts';
import type { MachineStep } from '../plan/step.ts';

interface NodeChangeBase<K extends string> {
  readonly kind: K;
  readonly node: string;
}

interface GuestChangeBase<K extends string> {
  readonly kind: K;
  readonly vmid: number;
  readonly guest: GuestKind;
  readonly title: string;
  readonly home: string;
}

export type TemporaryChange =
  | NodeChangeBase<'ha-maintenance' | 'noout' | 'proxlb'>
  /** The HA manager's balancer is off. `crs`: what datacenter.cfg had before; `during`: what it has meanwhile. */
  | (NodeChangeBase<'rebalance'> & { readonly crs: string; readonly during: string })
  /** `before` is the default of its boot loader; `bootId`: of the boot in which that was set. */
  | (NodeChangeBase<'kernel-trial'> & { readonly bootId: string } & KernelTrial)
  /** A timer on `node` that sends an alert if `awaited` does not come back. `told`: its file may hold secrets of the receivers. */
  | (NodeChangeBase<'guard'> & { readonly awaited: string; readonly unit: string; readonly told?: true })
  | (GuestChangeBase<'guest-moved'> & {
      readonly to: string;
      /** The node for whose guests it made room. Missing if it left its own node for its turn. */
      readonly sake?: string;
      /** It was asked to shut down for its way back then, and still ran when the run stopped waiting. */
      readonly askedAtMs?: number;
    })
  | (GuestChangeBase<'guest-stopped'> & {
      /** The machine that has its disks and is being patched. Missing if it was stopped for its node or for itself. */
      readonly sake?: string;
      /** It was asked to shut down then, and still ran when the run stopped waiting. */
      readonly askedAtMs?: number;
      /** Where it still ran by then, if not on `home`. */
      readonly on?: string;
    })
  /** By its policy it goes down with its node, and must run again afterwards. */
  | GuestChangeBase<'guest-left'>
  /** Stopped through the HA manager; `requested` is the state it had there before. */
  | (GuestChangeBase<'ha-stopped'> & { readonly requested: string })
  /** Moved by the HA manager, which would not move it back: it has no failback. */
  | GuestChangeBase<'ha-moved'>
  /** Services of another machine are offline while it is patched. `back` is the step that ends this. */
  | (NodeChangeBase<'closed'> & {
      /** Datastores or services. */
      readonly doors: readonly string[];
      readonly text: string;
      readonly byHand: string;
      readonly back: MachineStep;
    });

/** Whether it was made for a machine that is not a node. */
export function isChangeForNonNodeMachine(loan: TemporaryChange): boolean {
  return loan.kind === 'closed' || (loan.kind === 'guest-stopped' && loan.sake !== undefined);
}

export type TemporaryGuestChange = Extract<TemporaryChange, { vmid: number }>;

interface ChangeFormatters<L> {
  /** In a few words: `pve1 maintenance`. */
  readonly name: (loan: L) => string;
  readonly text: (loan: L) => string;
  /** How a person undoes it. */
  readonly byHand: (loan: L) => string;
}

const getServiceId = ({ guest, vmid }: TemporaryGuestChange) => getHaServiceId({ kind: guest, vmid });
const formatStartCommand = (loan: TemporaryGuestChange) => `on ${loan.home}: ${getGuestCliTool(loan.guest)} start ${loan.vmid}`;

/** The kind is a label in the metrics, too. */
const formattersByKind: { readonly [K in TemporaryChange['kind']]: ChangeFormatters<Extract<TemporaryChange, { kind: K }>> } = {
  'ha-maintenance': {
    name: ({ node }) => `${node} maintenance`,
    text: ({ node }) => `${node} is in HA maintenance`,
    byHand: ({ node }) => `ha-manager crm-command node-maintenance disable ${node}`,
  },
  noout: {
    name: ({ node }) => `${node} noout`,
    text: ({ node }) => `Ceph noout is set for ${node}`,
    byHand: ({ node }) => `ceph osd unset-group noout ${node}`,
  },
  proxlb: {
    name: ({ node }) => `${node} ProxLB`,
    text: ({ node }) => `ProxLB is stopped on ${node}`,
    byHand: ({ node }) => `on ${node}: systemctl start proxlb.service`,
  },
  rebalance: {
    name: () => 'rebalancing of the HA manager',
    text: ({ crs }) => `the HA manager does not rebalance by itself (crs was ${crs})`,
    byHand: ({ crs }) => `pvesh set /cluster/options --crs ${crs}`,
  },
  'kernel-trial': {
    name: ({ node }) => `default kernel of ${node}`,
    text: ({ node, before, kernel }) => `${node} boots kernel ${before} by default, although ${kernel} is newer`,
    byHand: ({ node, by }) => `on ${node}: proxmox-boot-tool kernel unpin${by === 'systemd-boot' ? '; proxmox-boot-tool refresh' : ''}`,
  },
  guard: {
    name: ({ node }) => `guard on ${node}`,
    text: ({ node, awaited }) => `${node} sends an alert if ${awaited} does not come back`,
    byHand: ({ node, unit, told }) => `on ${node}: systemctl stop ${unit}.timer${told === true ? `; rm -f /run/${unit}` : ''}`,
  },
  'guest-moved': {
    name: ({ title, home }) => `${title} away from ${home}`,
    text: ({ title, home, to, askedAtMs }) =>
      askedAtMs === undefined
        ? `${title} is away from ${home}, on ${to}`
        : `${title} is away from ${home}; it was asked to shut down on ${to}, and may do so yet`,
    byHand: ({ guest, vmid, home, to, askedAtMs }) =>
      askedAtMs === undefined
        ? `on ${to}: ${getGuestCliTool(guest)} migrate ${vmid} ${home} ${guest === 'lxc' ? '--restart 1' : '--online 1'}`
        : `when it is down, on ${to}: ${getGuestCliTool(guest)} migrate ${vmid} ${home}; on ${home}: ${getGuestCliTool(guest)} start ${vmid}`,
  },
  'guest-stopped': {
    name: ({ title, home }) => `${title} stopped on ${home}`,
    text: ({ title, home, askedAtMs, on = home }) =>
      askedAtMs === undefined
        ? `${title} is stopped on ${home}`
        : `${title} was asked to shut down on ${home}, and may do so yet${on === home ? '' : ` on ${on}`}`,
    byHand: ({ on, ...loan }) =>
      `${loan.askedAtMs === undefined ? '' : 'when it is down, '}${formatStartCommand({ ...loan, home: on ?? loan.home })}`,
  },
  'guest-left': {
    name: ({ title, home }) => `${title} left on ${home}`,
    text: ({ title, home }) => `${title} may go down with ${home}`,
    byHand: formatStartCommand,
  },
  'ha-stopped': {
    name: ({ title, home }) => `${title} stopped on ${home}`,
    text: ({ title, home }) => `${title} is stopped on ${home}, and the HA manager does not start it`,
    byHand: (loan) => `ha-manager set ${getServiceId(loan)} --state ${loan.requested}`,
  },
  closed: {
    name: ({ node, doors }) => `${doors.join(', ')} of ${node}`,
    text: ({ text }) => text,
    byHand: ({ node, byHand }) => `on ${node}: ${byHand}`,
  },
  'ha-moved': {
    name: ({ title, home }) => `${title} away from ${home}`,
    text: ({ title, home }) => `${title} was moved away from ${home} by the HA manager`,
    byHand: (loan) => `ha-manager crm-command migrate ${getServiceId(loan)} ${loan.home}`,
  },
};

export const temporaryChangeKinds = Object.keys(formattersByKind) as readonly TemporaryChange['kind'][];

function getFormatters(loan: TemporaryChange): ChangeFormatters<TemporaryChange> {
  return formattersByKind[loan.kind] as ChangeFormatters<TemporaryChange>;
}

/** The same thing has the same id in journal, log and report. */
export function getTemporaryChangeId(loan: TemporaryChange): string {
  if (loan.kind === 'rebalance') return 'rebalance/cluster';
  return 'vmid' in loan ? `guest/${loan.vmid}` : `${loan.kind}/${loan.node}`;
}

export function getTemporaryChangeLabel(loan: TemporaryChange): string {
  return getFormatters(loan).name(loan);
}

export function describeTemporaryChange(loan: TemporaryChange): string {
  return getFormatters(loan).text(loan);
}

export function formatRevertCommand(loan: TemporaryChange): string {
  return getFormatters(loan).byHand(loan);
}

/** For reports: the change, and how to undo it by hand. */
export function formatUnrevertedChange(loan: TemporaryChange): string {
  return `${describeTemporaryChange(loan)} (undo it with: ${formatRevertCommand(loan)})`;
}
