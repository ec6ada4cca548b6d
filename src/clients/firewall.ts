/** Reads the state of Proxmox VE's firewall. Source: PVE/Service/pve_firewall.pm and PVE/API2/Firewall/IPSet.pm of pve-firewall. */
import { z } from 'zod';
import { deadlines, reads } from './at.ts';
import { jsonQuery } from './foreign-json.ts';
import { pveshGet } from './pvesh.ts';
import { partsOf, textQuery, type Query } from './query.ts';

export const firewallEnabledQuery: Query<boolean> = textQuery(
  reads(deadlines.pvesh, 'pve-firewall', 'status'),
  (text, source) => partsOf(text, /^Status: (enabled|disabled)\//m, 'Status', source)[0] === 'enabled',
);

/** The network that the firewall always admits to the web interface. */
export const localNetworkQuery: Query<string> = textQuery(
  reads(deadlines.pvesh, 'pve-firewall', 'localnet'),
  (text, source) => partsOf(text, /^using (?:detected|user defined) local_network: ([0-9a-f.:]+(?:\/\d+)?)$/im, 'local_network', source)[0],
);

/** Whether the administrator has created the IP set `management`. The API rejects a rule that names it otherwise. */
export const hasManagementSetQuery: Query<boolean> = jsonQuery(
  pveshGet('/cluster/firewall/ipset'),
  z.array(z.object({ name: z.string() })),
  (sets) => sets.some(({ name }) => name === 'management'),
);
