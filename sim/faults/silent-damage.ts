/** Damage that follows an upgrade or a live migration, although every command has succeeded. */
import { z } from 'zod';
import { bridgeFilterPath } from '../runtime/net.ts';
import type { Fault } from './fault.ts';
import { defineFaultSyntax, faultVmidSchema } from './syntax.ts';

/** The migration has long been reported as a success by then. */
const migrationDamageDelayMs = 5000;

export const silentFaults = {
  failsAfterMigration: (vmid: number, symptom: 'crashes' | 'hangs'): Fault => ({
    title: `guest ${vmid} ${symptom} after its next live migration`,
    inject: ({ world }) => {
      const guest = world.guest(vmid);
      const stopListening = world.log.listen(({ event }) => {
        if (event.type !== 'guest.runs' || event.vmid !== vmid || event.how !== 'moved') return;
        stopListening();
        world.timers.after(migrationDamageDelayMs, () => {
          if (symptom === 'hangs') guest.hangs = true;
          else world.guests.halt(guest, 'crash');
          world.ha.scheduleRound();
        });
      });
    },
  }),
  dropsGuestTraffic: (node: string): Fault => ({
    title: `${node} drops the packets of its guests`,
    inject: ({ world }) => void world.node(node).files.set(bridgeFilterPath, '1\n'),
  }),
  failsService: (node: string, service: string): Fault => ({
    title: `${service} fails on ${node}`,
    inject: ({ world }) => void world.node(node).sickUnits.set(service, 'failed'),
  }),
  losesInterface: (node: string, link: string): Fault => ({
    title: `${link} goes down on ${node}`,
    inject: ({ world }) => void world.node(node).downLinks.add(link),
  }),
  degradesPool: (node: string): Fault => ({
    title: `the ZFS pool of ${node} loses a disk`,
    inject: ({ world }) => void (world.node(node).zfs = 'degraded'),
  }),
  /** Unlike `loses-storage`, this lasts through a boot, and leaves the storage's last status in the cluster's broadcast. */
  losesPlugin: (node: string, storage: string): Fault => ({
    title: `the plugin of storage ${storage} no longer loads on ${node}`,
    inject: ({ world }) => {
      const host = world.node(node);
      host.missingStorages.add(storage);
      host.nextBoot = { ...host.nextBoot, withoutStorages: [storage] };
      world.storages.lastBroadcastsMs.set(`${node}/${storage}`, world.timers.now());
    },
  }),
  changesFile: (node: string, path: string, text: string | undefined): Fault => ({
    title: `${path} ${text === undefined ? 'disappears' : 'changes'} on ${node}`,
    inject: ({ world }) => void (text === undefined ? world.node(node).files.delete(path) : world.node(node).files.set(path, text)),
  }),
} as const;

const node = z.string();

export const silentDamageSyntax = [
  defineFaultSyntax({ guest: faultVmidSchema, 'after-migration': z.enum(['crashes', 'hangs']) }, (fields) =>
    silentFaults.failsAfterMigration(fields.guest, fields['after-migration']),
  ),
  defineFaultSyntax({ node, drops: z.literal('guest-traffic') }, (fields) => silentFaults.dropsGuestTraffic(fields.node)),
  defineFaultSyntax({ node, 'fails-service': z.string() }, (fields) => silentFaults.failsService(fields.node, fields['fails-service'])),
  defineFaultSyntax({ node, 'loses-interface': z.string() }, (fields) =>
    silentFaults.losesInterface(fields.node, fields['loses-interface']),
  ),
  defineFaultSyntax({ node, pool: z.literal('degrades') }, (fields) => silentFaults.degradesPool(fields.node)),
  defineFaultSyntax({ node, 'loses-plugin-of': z.string() }, (fields) => silentFaults.losesPlugin(fields.node, fields['loses-plugin-of'])),
  defineFaultSyntax({ node, 'changes-file': z.string(), to: z.string().optional() }, (fields) =>
    silentFaults.changesFile(fields.node, fields['changes-file'], fields.to),
  ),
];
