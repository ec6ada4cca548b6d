/** Faults that affect the proxroll process, its disk and its clock. */
import { z } from 'zod';
import { timeSpanSchema } from '../scenario/yaml/parse-yaml.ts';
import type { Fault } from './fault.ts';
import { defineFaultSyntax } from './syntax.ts';

export const agentFaults = {
  /** The lab does this with `systemctl kill -s KILL`. */
  kill: (restartAfterMs?: number): Fault => ({
    title: 'agent killed',
    inject: ({ agent }) => {
      agent.kill();
      if (restartAfterMs !== undefined) agent.startAfter(restartAfterMs);
    },
  }),
  /** Kills the agent in the middle of its next write. */
  killInWrite: (restartAfterMs?: number): Fault => ({
    title: 'agent killed in the middle of its next line',
    inject: ({ agent }) => {
      const { disk } = agent;
      disk.onWrite = () => {
        disk.onWrite = undefined;
        disk.timers.after(1, () => {
          agent.kill();
          if (restartAfterMs !== undefined) agent.startAfter(restartAfterMs);
        });
      };
    },
  }),
  /** The lab does this with a size-limited tmpfs. */
  diskFull: (): Fault => ({ title: 'disk full', inject: ({ agent }) => (agent.disk.freeBytes = 0) }),
  diskRoomy: (): Fault => ({ title: 'disk has room again', inject: ({ agent }) => (agent.disk.freeBytes = Number.POSITIVE_INFINITY) }),
  /** The clocks of all nodes jump together, as they would if their time server were wrong. */
  clockJumps: (ms: number): Fault => ({
    title: `clock jumps by ${ms / 1000} s`,
    effect: { kind: 'sets-clock' },
    inject: ({ world }) => {
      for (const node of world.nodes) node.setClockOffset(node.clockOffsetMs + ms, world.timers.now());
    },
  }),
} as const;

export const agentFaultSyntax = [
  defineFaultSyntax({ kill: z.literal('agent'), torn: z.boolean().optional(), 'restart-after': timeSpanSchema.optional() }, (fields) =>
    (fields.torn === true ? agentFaults.killInWrite : agentFaults.kill)(fields['restart-after']),
  ),
  defineFaultSyntax({ disk: z.enum(['full', 'roomy']) }, ({ disk }) =>
    disk === 'full' ? agentFaults.diskFull() : agentFaults.diskRoomy(),
  ),
  defineFaultSyntax({ clock: z.enum(['jumps', 'is-set-back']), by: timeSpanSchema }, ({ clock, by }) =>
    agentFaults.clockJumps(clock === 'jumps' ? by : -by),
  ),
];
