/** Reads the state of Proxmox VE's firewall. Source: PVE/Service/pve_firewall.pm and PVE/API2/Firewall/IPSet.pm of pve-firewall. */
import { z } from 'zod';
import { commandTimeoutsMs, readOnlyCommand } from '../core/command.ts';
import { jsonQuery } from '../core/lenient-json.ts';
import { pveshGetCommand } from './pvesh.ts';
import { matchOutputOrThrow, textQuery, type Query } from '../core/query.ts';

export const firewallEnabledQuery: Query<boolean> = textQuery(
  readOnlyCommand(commandTimeoutsMs.pvesh, 'pve-firewall', 'status'),
  (text, source) => matchOutputOrThrow(text, /^Status: (enabled|disabled)\//m, 'Status', source)[0] === 'enabled',
);

/** Returns the network from which the firewall always allows access to the Proxmox VE web interface. */
export const firewallLocalNetworkQuery: Query<string> = textQuery(
  readOnlyCommand(commandTimeoutsMs.pvesh, 'pve-firewall', 'localnet'),
  (text, source) =>
    matchOutputOrThrow(text, /^using (?:detected|user defined) local_network: ([0-9a-f.:]+(?:\/\d+)?)$/im, 'local_network', source)[0],
);

/** Checks whether the administrator has created the IP set `management`. If not, the API rejects rules that refer to it. */
export const hasManagementIpSetQuery: Query<boolean> = jsonQuery(
  pveshGetCommand('/cluster/firewall/ipset'),
  z.array(z.object({ name: z.string() })),
  (sets) => sets.some(({ name }) => name === 'management'),
);
