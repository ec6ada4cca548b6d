/** The state that the HA manager keeps about nodes and services. */
import type { SimGuest } from '../../guests/guest.ts';
import type { HaMoveRequest } from '../../world/events.ts';

export interface SimHaNode {
  readonly name: string;
  /** The node's status as the master sees it. */
  status: 'online' | 'maintenance' | 'unknown' | 'fence';
  statusAtMs: number;
  /** True if maintenance mode has been requested. */
  requested: boolean;
  requestedAtMs: number;
  /** The request that gave `requested` its value. */
  request?: HaMoveRequest;
  lrmMode: 'active' | 'maintenance' | 'reboot' | 'restart';
  lrmModeAtMs: number;
  /** True if the node shut down cleanly, so that it is not fenced. */
  shutDownCleanly: boolean;
  /** True if the node has ever written a status. A node that was off from the start has not. */
  known: boolean;
  /** The last time at which the LRM had a service. It releases its lock and its watchdog ten minutes later. */
  busyAtMs: number;
  /** The LRM's last result for a service that has since left the node. */
  lastResult: { readonly uid: string; readonly sid: string; readonly state: string } | undefined;
  /** The time since which the node has been running without quorum. */
  noQuorumSinceMs: number | undefined;
  /** True if the LRM has just restarted. It then reports `active` once before it reads the maintenance request. */
  isLrmStarting: boolean;
  /** The time since which the LRM has not run, because systemd has skipped its start. Its last report then stays in place. */
  lrmStoppedAtMs: number | undefined;
  /** True if the master always reads the first report of a starting LRM. Otherwise that is left to chance. */
  isFirstReportSeen: boolean;
}

export type SimHaServiceState =
  | 'started'
  | 'stopped'
  | 'migrate'
  | 'relocate'
  | 'freeze'
  | 'fence'
  | 'recovery'
  | 'error'
  | 'request_start'
  | 'request_stop';

export interface SimHaService {
  readonly sid: string;
  readonly guest: SimGuest;
  readonly comment: string | undefined;
  failback: boolean;
  requested: 'started' | 'stopped' | 'ignored' | 'disabled';
  state: SimHaServiceState;
  node: string;
  target: string | undefined;
  /** The node that the service returns to when maintenance ends. */
  maintenanceNode: string | undefined;
  /** The state of the LRM's current job: requested, running, or finished but not yet seen by the master. */
  work: 'none' | 'asked' | 'running' | 'over';
  /** True if an operator set the requested state. The LRM may then stop the guest before the operator's own command does. */
  isRequestedByOperator?: boolean;
  /** The number of consecutive failed starts on the current node. */
  failedStarts: number;
  /** The nodes on which the service failed to start. */
  readonly failedNodes: string[];
  uid: string;
}

export type SimHaCommand =
  | { readonly kind: 'maintenance'; readonly node: string; readonly on: boolean; readonly atMs: number }
  | { readonly kind: 'move'; readonly sid: string; readonly node: string; readonly atMs: number };
