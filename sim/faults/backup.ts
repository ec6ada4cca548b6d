/** Faults of backups and of the storages that hold them. */
import { z } from 'zod';
import { backupFaultKinds, restoreFaultKinds, type BackupFaultKind } from '../guests/guest.ts';
import type { World } from '../world/world.ts';
import type { Fault } from './fault.ts';
import { defineFaultSyntax, faultVmidSchema } from './syntax.ts';

const outcomeTexts: Readonly<Record<BackupFaultKind, string>> = {
  fails: 'fail',
  hangs: 'hang',
  'is-killed': 'be killed, and leave its lock',
  vanishes: 'succeed, but be missing from its storage',
};

export const backupFaults = {
  goesWrong: (vmid: number, kind: BackupFaultKind): Fault => ({
    title: `the next backup of guest ${vmid} will ${outcomeTexts[kind]}`,
    inject: ({ world }) => void world.guests.find(vmid)?.backupFaults.push(kind),
  }),
  storageFillsUp: (storage: string): Fault => ({
    title: `storage ${storage} is full`,
    inject: ({ world }) => fillStorage(world, storage),
  }),
} as const;

function fillStorage({ storages, nodes }: World, id: string): void {
  if (storages.find(id) === undefined) throw new Error(`this world has no storage ${id}`);
  for (const node of nodes) {
    const { totalBytes, usedBytes } = storages.getUsage(id, node);
    storages.write(id, node, totalBytes - usedBytes);
  }
}

const restoreFaultTitles = {
  'refuses-owners': 'will fail to set the owners of its mount points',
  'is-truncated': 'will find its archive truncated',
  hangs: 'will hang',
  'is-killed': 'will be killed',
} as const;

export const backupFaultSyntax = [
  defineFaultSyntax({ guest: faultVmidSchema, 'next-backup': z.enum(backupFaultKinds) }, (fields) =>
    backupFaults.goesWrong(fields.guest, fields['next-backup']),
  ),
  defineFaultSyntax({ guest: faultVmidSchema, 'next-restore': z.enum(restoreFaultKinds) }, (fields) => ({
    title: `the next restore of guest ${fields.guest} ${restoreFaultTitles[fields['next-restore']]}`,
    inject: ({ world }) => void world.guest(fields.guest).restoreFaults.push(fields['next-restore']),
  })),
  defineFaultSyntax({ 'storage-fills-up': z.string() }, (fields) => backupFaults.storageFillsUp(fields['storage-fills-up'])),
];
