/** Lists the services that must run on a node, and reads their states. */
import { readOnlyCommand, commandTimeoutsMs } from '../../../clients/core/command.ts';
import { rawQuery, nonEmptyLines, createUnparsableOutputError, type Query } from '../../../clients/core/query.ts';

/** The systemd services that a Proxmox VE node needs. On a standalone node, corosync is inactive. */
const nodeServices = [
  'pve-cluster',
  'corosync',
  'pvedaemon',
  'pveproxy',
  'pvestatd',
  'pvescheduler',
  'pve-ha-lrm',
  'pve-ha-crm',
  // This unit becomes active once all guests with "Start at boot" have been started.
  'pve-guests',
] as const;

/**
 * Returns the state of each essential Proxmox VE service, such as `active`, `inactive` or `failed`. The exit code of `systemctl` is
 * ignored, because it is 0 only if all services are active.
 */
export const pveServiceStatesQuery: Query<Readonly<Record<string, string>>> = rawQuery(
  readOnlyCommand(commandTimeoutsMs.systemd, 'systemctl', 'is-active', ...nodeServices),
  (result, source) => {
    const states = nonEmptyLines(result.stdout).map((line) => line.trim());
    if (states.length !== nodeServices.length) throw createUnparsableOutputError(source, 'the unit states', result.stdout || result.stderr);
    return Object.fromEntries(nodeServices.map((name, index) => [name, states[index] ?? '']));
  },
);
