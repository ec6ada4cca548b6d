/** Decides which guests are upgraded before the nodes, so that the restart by their node is their only one. Pure. */
import type { MachineTrack, Plan } from '../model/plan.ts';
import { stepWord } from '../model/step.ts';
import { goesAway, startsAnew } from '../model/way.ts';
import type { PlannedMachine } from './site.ts';

export function scheduleAroundNodes(machines: readonly PlannedMachine[], plan: Plan): readonly MachineTrack[] {
  return machines.map((track) => onceIsEnough(track, plan));
}

/**
 * A guest that restarts with its node anyway is patched before that. Not if it has a snapshot and has to move, which Proxmox VE may refuse; nor if
 * other machines need it: it is checked before the next one is touched.
 */
function onceIsEnough(planned: PlannedMachine, { tracks }: Plan): MachineTrack {
  const { restart, getsWithNode, ...track } = planned;
  const guest = track.steps[0]?.guest;
  const way = tracks.flatMap(({ guests }) => guests).find(({ vmid }) => vmid === guest?.vmid)?.way;
  if (restart === undefined || guest === undefined || way === undefined || !startsAnew(way, guest.kind) || track.alone === true)
    return track;
  if (goesAway(way) && track.steps.some(({ kind }) => stepWord(kind) === 'snapshot')) return track;
  return { ...track, gets: getsWithNode ?? track.gets, beforeNodes: true, note: 'patched before the nodes, whose turn restarts it anyway' };
}
