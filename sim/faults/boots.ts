/** Boots that have nothing to do with an update, and journals that forget them. */
import { z } from 'zod';
import type { Fault } from './fault.ts';
import { defineFaultSyntax } from './syntax.ts';

export const bootFaults = {
  isRebooted: (node: string): Fault => ({
    title: `${node} is rebooted by hand`,
    operatorAction: 'reboots-node',
    effect: { kind: 'shuts-down', node },
    inject: ({ world }) => world.boot.reboot(world.node(node)),
  }),
  bootsKernelFromMenu: (node: string, kernel: string): Fault => ({
    title: `${node} is rebooted by hand, with kernel ${kernel} chosen from the boot menu`,
    operatorAction: 'reboots-node',
    effect: { kind: 'shuts-down', node },
    inject: ({ world }) => {
      const host = world.node(node);
      host.nextBoot = { ...host.nextBoot, fromMenu: kernel };
      world.boot.reboot(host);
    },
  }),
  losePower: (nodes: readonly string[]): Fault => ({
    title: `${nodes.join(', ')} lose power for a moment`,
    inject: ({ world }) => {
      for (const node of nodes) world.boot.cutPower(world.node(node), 'power', true);
    },
  }),
  hasVolatileJournal: (node: string): Fault => ({
    title: `${node} keeps its system journal only in memory`,
    inject: ({ world }) => world.bootJournals.makeVolatile(node),
  }),
  losesJournal: (node: string): Fault => ({
    title: `the system journal of ${node} is vacuumed`,
    inject: ({ world }) => world.bootJournals.vacuum(world.node(node), world.timers.now()),
  }),
} as const;

const node = z.string();

export const bootFaultSyntax = [
  defineFaultSyntax({ person: z.literal('reboots-node'), node }, (fields) => bootFaults.isRebooted(fields.node)),
  defineFaultSyntax({ person: z.literal('boots-from-menu'), node, kernel: z.string() }, (fields) =>
    bootFaults.bootsKernelFromMenu(fields.node, fields.kernel),
  ),
  defineFaultSyntax({ 'power-cut': z.array(node).min(2) }, (fields) => bootFaults.losePower(fields['power-cut'])),
  defineFaultSyntax({ node, journal: z.literal('is-volatile') }, (fields) => bootFaults.hasVolatileJournal(fields.node)),
  defineFaultSyntax({ node, journal: z.literal('is-vacuumed') }, (fields) => bootFaults.losesJournal(fields.node)),
];
