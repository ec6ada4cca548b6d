/** Asks a VM's guest agent for its addresses, which works on any system. Source: `guest-network-get-interfaces` in `man qemu-ga-ref`. */
import { isIP } from 'node:net';
import { z } from 'zod';
import type { AgentAddress } from '../../../model/health/interface-address.ts';
import { commandTimeoutsMs, readOnlyCommand } from '../../core/command.ts';
import { parseJsonOutput } from '../../core/lenient-json.ts';
import { textQuery, type Query } from '../../core/query.ts';

const interfacesSchema = z.array(
  z.object({
    name: z.string(),
    'hardware-address': z.string().optional(),
    'ip-addresses': z.array(z.object({ 'ip-address': z.string() })).optional(),
  }),
);

export function guestAgentAddressesQuery(vmid: number): Query<readonly AgentAddress[]> {
  return textQuery(readOnlyCommand(commandTimeoutsMs.guestTool, 'qm', 'agent', `${vmid}`, 'network-get-interfaces'), (text, source) =>
    parseJsonOutput(interfacesSchema, text, source).flatMap(({ name: link, 'hardware-address': mac = '', 'ip-addresses': all = [] }) =>
      all.flatMap((one) => {
        // Windows appends the index of the interface to a link-local address.
        const address = one['ip-address'].replace(/%.*/s, '').toLowerCase();
        return isIP(address) === 0 || !/^([\da-f]{2}:){5}[\da-f]{2}$/i.test(mac) ? [] : { link, mac: mac.toLowerCase(), address };
      }),
    ),
  );
}
