/** What an administrator does while a cluster moves from Proxmox VE 8 to 9. */
import { z } from 'zod';
import { upgradeNodeToPve9 } from '../packages/release-change.ts';
import type { Fault } from './fault.ts';
import { defineFaultSyntax, faultVmidSchema } from './syntax.ts';

export const releaseFaults = {
  upgradesNode: (node: string, reboots: boolean): Fault => ({
    title: `a person upgrades ${node} to Proxmox VE 9${reboots ? ' and reboots it' : ''}`,
    operatorAction: 'upgrades-release',
    effect: { kind: 'upgrades-release', node, reboots },
    inject: ({ world }) => {
      upgradeNodeToPve9(world, world.node(node));
      if (reboots) world.boot.reboot(world.node(node));
    },
  }),
  suspendsHa: (vmid: number): Fault => ({
    title: `a person sets the HA state of guest ${vmid} to ignored`,
    operatorAction: 'suspends-ha',
    inject: ({ world }) => {
      const service = world.ha.services.find(world.guest(vmid).sid);
      if (service !== undefined) world.ha.services.request(service, 'ignored');
    },
  }),
} as const;

export const releaseFaultSyntax = [
  defineFaultSyntax({ person: z.literal('upgrades-release'), node: z.string(), reboots: z.boolean().optional() }, ({ node, reboots }) =>
    releaseFaults.upgradesNode(node, reboots ?? true),
  ),
  defineFaultSyntax({ person: z.literal('suspends-ha'), guest: faultVmidSchema }, ({ guest }) => releaseFaults.suspendsHa(guest)),
];
