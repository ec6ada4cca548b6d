/** What "fix the cause" means. The operator repairs only what the printed symptom points to, and nothing that merely lies behind it. */
import { injectFault, injectFaultUnlogged, type FaultContext } from '../faults/fault.ts';
import { operatorFaults } from '../faults/operator.ts';
import { repairRestartDamage } from '../faults/restart-damage.ts';
import type { SimGuest } from '../guests/guest.ts';
import type { SimNode } from '../hosts/node.ts';
import { cephFaults } from '../faults/ceph.ts';
import { listNamedGuests, listNamedNodes, repair, type AdviceActions, type Situation } from './action.ts';
import { startUnit } from './commands.ts';

/** The parts of the pattern, and the machines that the problem names. */
interface Symptom extends Situation {
  readonly name: string;
  readonly nodes: readonly SimNode[];
  readonly guests: readonly SimGuest[];
}

const repairsBySymptom: readonly (readonly [RegExp, (symptom: Symptom) => void])[] = [
  [/no space left/g, ({ context }) => (context.agent.disk.freeBytes = Number.POSITIVE_INFINITY)],
  [/storage (\S+) is not available on \S+/g, ({ name, nodes }) => nodes.forEach((node) => node.missingStorages.delete(name))],
  [/(\S+): its configuration cannot be read/g, ({ name, nodes }) => nodes.forEach(({ apt }) => apt.failing.delete(name))],
  [/Failed to fetch (\S+?)dists\//g, ({ name, nodes }) => nodes.forEach(({ apt }) => apt.brokenRepositories.delete(name))],
  [/network interface (\S+) on \S+/g, ({ name, nodes }) => nodes.forEach((node) => restoreInterface(name, node))],
  [/link (\d+) to node \d+ is not connected/g, ({ name, nodes }) => nodes.forEach((node) => node.deadCorosyncLinks.delete(Number(name)))],
  [/pool \S+ of \S+ is DEGRADED/g, ({ nodes }) => nodes.forEach((node) => (node.zfs = 'healthy'))],
  [/(\S+?)(?:\.service)? on \S+ (?:is|has) failed/g, ({ name, nodes, context }) => nodes.forEach((node) => startUnit(name, node, context))],
  [/\S+ is not reporting its status/g, ({ nodes, context }) => nodes.forEach((node) => startUnit('pvestatd', node, context))],
  [/(osd\.\d+) is not running/g, ({ name, context }) => injectFaultUnlogged(context, cephFaults.repairsDaemon(name))],
  [/guest agent refuses/g, ({ guests }) => guests.forEach((guest) => (guest.refusal = undefined))],
  [/container did not stop|failed to shut down/g, ({ guests, context }) => guests.forEach((guest) => makeStoppable(guest, context))],
  [/start failed|remote command failed|given up: |state(?: is)? error/g, ({ guests }) => guests.forEach(makeStartable)],
  [
    /not recovered from the restart|no longer works as before/g,
    (symptom) => symptom.guests.forEach((g) => repairRestartDamage(g, symptom.context.world)),
  ],
  [/^hook (\S+) (?:before|after) /g, repairHook],
];

/** The interface may be down, or may have got another name at the last boot. */
function restoreInterface(name: string, node: SimNode): void {
  node.downLinks.delete(name);
  node.links = [...new Set([...node.links, name])];
}

/** A guest that hangs can only be killed. */
function makeStoppable(guest: SimGuest, context: FaultContext): void {
  guest.shutdownMs = undefined;
  if (guest.hangs && guest.up) injectFault(context, operatorFaults.killsGuest(guest.vmid));
}

function makeStartable(guest: SimGuest): void {
  guest.failsToStart = false;
  guest.failsToStartOn = undefined;
}

function repairHook({ name, context: { world, agent }, config }: Symptom): void {
  const hook = (config['hooks'] as Readonly<Record<string, Readonly<Record<string, unknown>> | undefined>> | undefined)?.[name];
  for (const command of [hook?.['before'], hook?.['after']])
    if (typeof command === 'string') world.node(agent.ownNode).files.set(command.split(' ')[0] ?? '', '#!/bin/sh\ntrue\n');
}

/** Returns `undefined` if the text shows nothing that the operator could repair. */
export function listRepairs(situation: Situation, text = `${situation.problem.headline}; ${situation.problem.evidence}`): AdviceActions {
  const { context, problem } = situation;
  const guests = listNamedGuests(`${problem.headline}; ${text}`, context);
  const repairs = repairsBySymptom.flatMap(([pattern, remove]) =>
    [...text.matchAll(pattern)].map(([match, name = '']) => {
      const named = listNamedNodes(match, context);
      const nodes = named.length > 0 ? named : listNamedNodes(`${problem.headline}; ${text}`, context);
      return repair(() => remove({ ...situation, name, nodes, guests }));
    }),
  );
  return repairs.length === 0 ? undefined : repairs;
}
