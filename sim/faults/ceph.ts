/** Faults that affect Ceph: rebalancing, and daemons that crash or do not start. */
import { z } from 'zod';
import { formatCephDaemon } from '../../src/model/cluster/ceph.ts';
import { formatDuration } from '../../src/model/text/format.ts';
import { timeSpanSchema } from '../scenario/yaml/parse-yaml.ts';
import type { World } from '../world/world.ts';
import type { Fault } from './fault.ts';
import { defineFaultSyntax } from './syntax.ts';

export const cephFaults = {
  rebalances: (forMs: number): Fault => ({
    title: `Ceph rebalances for ${formatDuration(forMs)}`,
    inject: ({ world }) => void (world.ceph.rebalancesUntilMs = world.timers.now() + forMs),
  }),
  breaksDaemon: (name: string): Fault => ({
    title: `${name} will crash whenever it starts`,
    inject: ({ world }) => void (getDaemon(world, name).isBroken = true),
  }),
  crashesDaemon: (name: string): Fault => ({
    title: `${name} crashes`,
    effect: { kind: 'crashes-daemon', daemon: name },
    inject: ({ world }) => world.ceph.daemons.crash(getDaemon(world, name)),
  }),
  repairsDaemon: (name: string): Fault => ({
    title: `somebody repairs and starts ${name}`,
    inject: ({ world }) => {
      const daemon = getDaemon(world, name);
      daemon.isBroken = false;
      world.ceph.daemons.start(daemon);
    },
  }),
};

function getDaemon(world: World, name: string) {
  const daemon = world.ceph.daemons.all.find((candidate) => formatCephDaemon(candidate) === name);
  if (daemon === undefined) throw new Error(`there is no Ceph daemon named ${name}`);
  return daemon;
}

export const cephFaultSyntax = [
  defineFaultSyntax({ ceph: z.literal('rebalances'), for: timeSpanSchema }, (fields) => cephFaults.rebalances(fields.for)),
  defineFaultSyntax({ ceph: z.literal('breaks'), daemon: z.string() }, ({ daemon }) => cephFaults.breaksDaemon(daemon)),
  defineFaultSyntax({ ceph: z.literal('crashes'), daemon: z.string() }, ({ daemon }) => cephFaults.crashesDaemon(daemon)),
  defineFaultSyntax({ ceph: z.literal('is-repaired'), daemon: z.string() }, ({ daemon }) => cephFaults.repairsDaemon(daemon)),
];
