/**
 * The one definition of what a plan interrupts, surely or possibly. The plan's text and JSON, the advance notice, the web UI and its
 * permissions, the digest and the admission gate all read it.
 */
import { listDisruptedGuests } from './disrupted-guests.ts';
import { type DisruptedGuest, type MachinePlan, type NodePlan, type Plan, listPlannedTurns, getTurnMachine } from './plan.ts';
import { hasStepRole } from './step.ts';

export interface PlannedInterruption {
  /** The name of the node, guest or other machine that is interrupted. */
  readonly title: string;
  readonly kind: 'node' | 'guest' | 'machine';
  readonly vmid?: number;
  /** The node or machine whose update causes the interruption. */
  readonly turn: string;
  readonly effect: DisruptedGuest['effect'] | 'freeze';
  /** A `possible` restart happens only if the upgrade turns out to need it, and a `freeze` only if a new backup is made. */
  readonly certainty: 'certain' | 'possible';
}

/** Lists the interruptions in the order of the turns. A guest appears once for each turn that interrupts it. */
export function listPlannedInterruptions(plan: Plan): readonly PlannedInterruption[] {
  return listPlannedTurns(plan).flatMap(listTurnInterruptions);
}

function listTurnInterruptions(turn: NodePlan | MachinePlan): readonly PlannedInterruption[] {
  const own = findOwnRestart(turn);
  const guests = listDisruptedGuests(turn).map((guest): PlannedInterruption => ({
    ...guest,
    kind: 'guest',
    turn: getTurnMachine(turn),
    certainty: 'certain',
  }));
  return [...listFreezes(turn), ...(own === undefined ? [] : [own]), ...guests];
}

function listFreezes(turn: NodePlan | MachinePlan): readonly PlannedInterruption[] {
  const guest = 'stage' in turn ? turn.steps.find(({ backup }) => backup?.freeze === 'copy')?.guest : undefined;
  if (guest === undefined) return [];
  return [
    { title: getTurnMachine(turn), kind: 'guest', vmid: guest.vmid, turn: getTurnMachine(turn), effect: 'freeze', certainty: 'possible' },
  ];
}

/** Returns the restart of the node, guest or machine that the turn patches, if the plan announces one. */
export function findOwnRestart(turn: NodePlan | MachinePlan): PlannedInterruption | undefined {
  const restart = { title: getTurnMachine(turn), turn: getTurnMachine(turn), effect: 'restart' } as const;
  const hasStep = turn.steps.some((step) => step.kind === 'reboot' || hasStepRole(step, 'restart', 'rollback'));
  if (!('stage' in turn)) return hasStep ? { ...restart, kind: 'node', certainty: 'certain' } : undefined;
  if (!hasStep && turn.restartCauses === undefined) return undefined;
  const certainty = hasStep ? 'certain' : 'possible';
  const guest = turn.steps.find((step) => step.guest !== undefined)?.guest;
  return guest === undefined ? { ...restart, kind: 'machine', certainty } : { ...restart, kind: 'guest', vmid: guest.vmid, certainty };
}
