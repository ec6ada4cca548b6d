/** Decides what an account may see and do on the page, from its privileges in Proxmox VE. Anything that is not granted is denied. */
import type { ClusterResources } from '../../model/cluster/cluster-resources.ts';
import type { PermissionScope } from './scope.ts';
import type { WebUiAction } from '../page-actions.ts';

/** The answer of `GET /access/permissions`: for each path, the privileges that are granted there and whether they propagate. */
export type PvePermissionsByPath = Readonly<Record<string, Readonly<Record<string, boolean>>>>;

type Privileges = readonly string[];

export interface AccountPermissions {
  readonly nodes: ReadonlyMap<string, Privileges>;
  readonly guests: ReadonlyMap<number, { readonly node: string; readonly privileges: Privileges }>;
  /**
   * The privileges that the account holds on every node: they propagate from `/nodes`, and no node's ACL removes them. They also apply to
   * nodes that no longer exist.
   */
  readonly everyNode: Privileges;
  /**
   * The privileges that the account holds on every guest: they propagate from `/vms`, and no guest's ACL removes them. They also apply to
   * guests that no longer exist.
   */
  readonly everyGuest: Privileges;
}

/**
 * Works out an account's privileges on each node and guest.
 *
 * The response of `GET /access/permissions` lists a guest only if the guest has an ACL entry or is in a pool, and it omits paths on which
 * the account has no privileges. A guest that is not listed therefore either inherits its privileges from `/vms` or has `NoAccess`. The
 * list of auditable guests is needed to tell these two cases apart.
 *
 * @param dump - The response of `GET /access/permissions`. It must include every node on which the account has a privilege.
 * @param auditableGuests - The guests that `GET /cluster/resources` shows to the account.
 */
export function resolvePermissions(
  dump: PvePermissionsByPath,
  resources: ClusterResources,
  auditableGuests: ReadonlySet<number>,
): AccountPermissions {
  const inherited = getPropagated(dump['/vms']);
  const nodes = new Map(resources.nodes.map((node) => [node, Object.keys(dump[`/nodes/${node}`] ?? {})]));
  const guests = new Map(
    resources.guests.map(({ vmid, node }) => {
      const own = dump[`/vms/${vmid}`];
      const privileges = own === undefined ? inherited : Object.keys(own);
      return [vmid, { node, privileges: auditableGuests.has(vmid) ? privileges : [] }];
    }),
  );
  const onGuests = [...guests.values()].map(({ privileges }) => privileges);
  return {
    nodes,
    guests,
    everyNode: intersect(getPropagated(dump['/nodes']), [...nodes.values()]),
    everyGuest: intersect(inherited, onGuests),
  };
}

function getPropagated(granted: PvePermissionsByPath[string] = {}): Privileges {
  return Object.keys(granted).filter((privilege) => granted[privilege]);
}

function intersect(first: Privileges, others: readonly Privileges[]): Privileges {
  return first.filter((privilege) => others.every((other) => other.includes(privilege)));
}

function getNodePrivileges({ nodes, everyNode }: AccountPermissions, node: string): Privileges {
  return nodes.get(node) ?? everyNode;
}

function getGuestPrivileges({ guests, everyGuest }: AccountPermissions, vmid: number): Privileges {
  return guests.get(vmid)?.privileges ?? everyGuest;
}

export function mayAuditNode(permissions: AccountPermissions, node: string): boolean {
  return getNodePrivileges(permissions, node).includes('Sys.Audit');
}

export function mayAuditGuest(permissions: AccountPermissions, vmid: number): boolean {
  return getGuestPrivileges(permissions, vmid).includes('VM.Audit');
}

/**
 * How much of the cluster an account may see. Logs, findings and error messages are only shown with `full` visibility, because their free
 * text can mention any machine.
 */
export type AccountClusterVisibility = 'full' | 'partial' | 'none';

export function getClusterVisibility(permissions: AccountPermissions): AccountClusterVisibility {
  if (permissions.everyNode.includes('Sys.Audit') && permissions.everyGuest.includes('VM.Audit')) return 'full';
  const seesNode = [...permissions.nodes.keys()].some((node) => mayAuditNode(permissions, node));
  const seesGuest = [...permissions.guests.keys()].some((vmid) => mayAuditGuest(permissions, vmid));
  return seesNode || seesGuest ? 'partial' : 'none';
}

/** A log is another program's output from any node or guest, so it needs the privilege with which Proxmox VE shows the system log. */
export function mayReadLogs(permissions: AccountPermissions): boolean {
  return getClusterVisibility(permissions) === 'full' && permissions.everyNode.includes('Sys.Syslog');
}

/** Returns whether the account has lost the audit privilege on any node or guest that it could see before. */
export function hasLostAuditPrivileges(before: AccountPermissions, now: AccountPermissions): boolean {
  return (
    (getClusterVisibility(before) === 'full' && getClusterVisibility(now) !== 'full') ||
    [...before.nodes.keys()].some((node) => mayAuditNode(before, node) && !mayAuditNode(now, node)) ||
    [...before.guests.keys()].some((vmid) => mayAuditGuest(before, vmid) && !mayAuditGuest(now, vmid))
  );
}

interface Requirement {
  readonly node: Privileges;
  /** The privileges needed on each guest that may be migrated, shut down or started. */
  readonly guest: Privileges;
  /** Whether the action lets proxroll run commands inside guests, and roll them back. */
  readonly patchesGuests: boolean;
}

const manageNode = ['Sys.Audit', 'Sys.PowerMgmt', 'Sys.Modify'];
const view: Requirement = { node: ['Sys.Audit'], guest: ['VM.Audit'], patchesGuests: false };
const pause: Requirement = { node: ['Sys.Audit', 'Sys.PowerMgmt'], guest: ['VM.Audit', 'VM.PowerMgmt'], patchesGuests: false };
const manage: Requirement = { node: manageNode, guest: ['VM.Audit'], patchesGuests: false };
const execute: Requirement = { node: manageNode, guest: ['VM.Audit', 'VM.PowerMgmt', 'VM.Migrate'], patchesGuests: true };
/** Every rollback stops and starts its guest. `rollback-rights.ts` adds what its plan needs. */
const rollBack: Requirement = { node: manageNode, guest: ['VM.Audit', 'VM.PowerMgmt', 'VM.Snapshot.Rollback'], patchesGuests: false };
/** A dismissal changes what the administrators hear of a guest, and may free its snapshot. A hold keeps its fixes away. */
const dismiss: Requirement = { node: manageNode, guest: ['VM.Audit', 'VM.PowerMgmt', 'VM.Snapshot'], patchesGuests: false };

const requirements: Readonly<Record<WebUiAction['wish'], Requirement>> = {
  // Listing all nodes and guests needs no privilege. The web server uses the list only to work out permissions, and never shows it.
  resources: { node: [], guest: [], patchesGuests: false },
  'approval-needed': { node: [], guest: [], patchesGuests: false },
  facts: view,
  pause,
  look: manage,
  'what-if': manage,
  hold: manage,
  unhold: manage,
  withdraw: manage,
  dismiss,
  'undo-dismissal': dismiss,
  'hold-machine': dismiss,
  'unhold-machine': dismiss,
  'plan-machine': execute,
  'plan-rollback': rollBack,
  rollback: rollBack,
  start: execute,
  approve: execute,
  resume: execute,
  cancel: execute,
};

/** These are the privileges that Proxmox VE itself requires to run a command as root in a guest, and to take or roll back a snapshot. */
const patchPrivileges = { lxc: ['VM.Snapshot', 'VM.Console'], qemu: ['VM.Snapshot', 'VM.GuestAgent.Unrestricted'] } as const;

export interface MissingPrivileges {
  /**
   * Where the privileges are missing. This is an ACL path, or a generic description if the path would reveal a node or guest that the
   * account may not see.
   */
  readonly on: string;
  readonly privileges: Privileges;
}

/**
 * Lists the privileges that the account lacks for an action.
 *
 * @returns An empty list if the account may perform the action.
 */
export function findMissingPrivileges(
  permissions: AccountPermissions,
  action: WebUiAction['wish'],
  scope: PermissionScope,
): readonly MissingPrivileges[] {
  const { node: onNode, guest: onGuest, patchesGuests } = requirements[action];
  const missing = new Map<string, Privileges>();
  const check = (on: string, held: Privileges, needed: Privileges): void => {
    const lacking = needed.filter((privilege) => !hasPrivilege(held, privilege));
    if (lacking.length > 0) missing.set(on, [...new Set([...(missing.get(on) ?? []), ...lacking])]);
  };
  const checkGuest = (vmid: number, needed: Privileges): void =>
    check(mayAuditGuest(permissions, vmid) ? `/vms/${vmid}` : 'other guests', getGuestPrivileges(permissions, vmid), needed);

  if (scope === 'cluster') {
    check('every node (/nodes, propagated)', permissions.everyNode, onNode);
    const needed = patchesGuests ? [...onGuest, ...patchPrivileges.lxc, ...patchPrivileges.qemu] : onGuest;
    check('every guest (/vms, propagated)', permissions.everyGuest, needed);
  } else {
    for (const node of scope.nodes)
      check(mayAuditNode(permissions, node) ? `/nodes/${node}` : 'other nodes', getNodePrivileges(permissions, node), onNode);
    for (const vmid of scope.guests) checkGuest(vmid, onGuest);
    // The account needs privileges on all guests of each affected node, even if the plan does not move them. The node may still turn out to
    // need a reboot after its upgrade.
    for (const [vmid, { node }] of permissions.guests) if (scope.nodes.includes(node)) checkGuest(vmid, onGuest);
    for (const { vmid, kind, isBackedUp } of scope.patchedGuests)
      checkGuest(vmid, patchesGuests ? [...onGuest, ...patchPrivileges[kind], ...(isBackedUp === true ? ['VM.Backup'] : [])] : onGuest);
  }
  return [...missing].map(([on, privileges]) => ({ on, privileges }));
}

/** Proxmox VE 8 uses `VM.Monitor` for all guest agent commands, and every release accepts either snapshot privilege for a rollback. */
const alternativePrivileges: Readonly<Record<string, string>> = {
  'VM.GuestAgent.Unrestricted': 'VM.Monitor',
  'VM.Snapshot.Rollback': 'VM.Snapshot',
};

function hasPrivilege(held: Privileges, privilege: string): boolean {
  return held.some((one) => one === privilege || one === alternativePrivileges[privilege]);
}

const maxListed = 3;

/** Formats missing privileges for display, for example as `Sys.Modify on /nodes/pve2; VM.PowerMgmt, VM.Migrate on /vms/101`. */
export function formatMissingPrivileges(missing: readonly MissingPrivileges[]): string {
  const listed = missing.slice(0, maxListed).map(({ on, privileges }) => `${privileges.join(', ')} on ${on}`);
  return [...listed, ...(missing.length > maxListed ? [`and ${missing.length - maxListed} more`] : [])].join('; ');
}
