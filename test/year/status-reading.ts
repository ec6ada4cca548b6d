/** Asks `proxroll status` as a person and as a script would. */
import { z } from 'zod';
import type { World } from '../../sim/world/world.ts';
import type { StatusReading } from './observations.ts';
import { listNamedMachines } from './received-message.ts';
import type { SimSystemd } from './systemd.ts';

const unpatched = z.array(z.object({ subject: z.string(), preventsSuccess: z.boolean().optional(), isResolved: z.boolean().optional() }));
const statusSchema = z.object({
  problems: z.array(z.object({ machine: z.string() })).default([]),
  machines: z.array(z.object({ name: z.string(), outcome: z.string() })).default([]),
  schedules: z.array(z.object({ lastRun: z.object({ unpatched: unpatched.optional() }).optional() })).default([]),
});

/** It is not enough that a machine appears in the text. The JSON must say that something is wrong with it. */
export async function readStatus(systemd: SimSystemd, world: World): Promise<StatusReading> {
  const { exit, output: text } = await systemd.run(['status']);
  const named = listNamedMachines(text, world);
  const json = named.length === 0 ? '' : (await systemd.run(['status', '--json'])).output;
  const { problems, machines, schedules } = statusSchema.parse(JSON.parse(/^\{(?:.*|\n[^]*^)\}$/m.exec(json)?.[0] ?? '{}'));
  const troubled = [
    ...problems.map(({ machine }) => machine),
    ...machines.flatMap(({ name, outcome }) => (['failed', 'paused', 'stopped'].includes(outcome) ? name : [])),
    ...schedules
      .flatMap(({ lastRun }) => lastRun?.unpatched ?? [])
      .flatMap(({ subject, preventsSuccess, isResolved }) => (preventsSuccess === true && isResolved !== true ? subject : [])),
  ];
  return { atMs: world.timers.now(), exit, text, warnsOf: named.filter((machine) => troubled.some((name) => name.startsWith(machine))) };
}
