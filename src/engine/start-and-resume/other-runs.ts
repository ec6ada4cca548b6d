/** Keeps a run away from what the paused runs reserve, and tells those what has happened while they were paused. */
import { toReservedSkip } from '../../gates/run-control/reservations.ts';
import { isNodeExcluded } from '../../config/node-settings.ts';
import type { RunEventPayload } from '../../model/run/event.ts';
import type { Reservation } from '../../model/run/reservation.ts';
import type { StateStore } from '../../ports/store.ts';
import { includesWindowWait, type RunState } from '../journal/run-state.ts';
import { readMachineRecords } from '../records/record-store.ts';
import { excludeAllNodes, type MachinePatchStage, type Runtime } from '../context/runtime.ts';
import { findReservation } from '../paused-runs/reservations.ts';
import { findSchedule } from '../../config/schedules.ts';
import { getScheduleName } from '../../model/schedules/run-schedule.ts';
import { listStartsMs } from '../../model/schedules/schedule-times.ts';

/**
 * Returns a runtime whose checks, plans and cluster lock know the reservations.
 *
 * @param unfinished - The unfinished runs, which may include `own`.
 * @param own - The run that is to continue. It keeps the nodes that it has planned.
 */
export function withReservations(runtime: Runtime, unfinished: readonly RunState[], own?: RunState): Runtime {
  const reservations = unfinished.flatMap((state) => (state.run === own?.run ? [] : (findReservation(state) ?? [])));
  return applyReservations(runtime, reservations, (own?.plan?.nodePlans.length ?? 0) > 0);
}

export function applyReservations(runtime: Runtime, reservations: readonly Reservation[] = [], keepsNodes = false): Runtime {
  if (reservations.length === 0) return runtime;
  const informed = { ...runtime, config: { ...runtime.config, reservations } };
  const reserved = reservations.find(({ hasNodeWork }) => hasNodeWork);
  if (reserved === undefined || keepsNodes) return informed;
  const nodes = excludeAllNodes(runtime.stages.nodes);
  const plan: typeof nodes.plan = (cluster, config, only) => ({
    ...nodes.plan(cluster, config, only),
    skippedMachines: cluster.nodes.flatMap(({ name }) =>
      isNodeExcluded(config, name) ? [] : { subject: name, ...toReservedSkip(reserved) },
    ),
  });
  const later = runtime.stages.later.map((stage) => (stage.affectsNodes === true ? skipStage(stage, reserved) : stage));
  return { ...informed, stages: { nodes: { ...nodes, plan }, later } };
}

function skipStage(stage: MachinePatchStage, reservation: Reservation): MachinePatchStage {
  const reason = toReservedSkip(reservation);
  return {
    ...stage,
    plan: ({ config }, cluster) => {
      const titles = stage.listConfiguredMachines?.(config, cluster) ?? [];
      return Promise.resolve({ machines: [], skippedMachines: titles.map((subject) => ({ subject, ...reason })) });
    },
    findSkipReason: () => ({ code: 'turn.skipped', headline: reason.why }),
  };
}

/** This file has the number of the pause during which another run or a refresh has given the run's machines new package lists. */
const getPassedPath = (run: string): string => `runs/${run}/passed`;

export async function markAsPassed(store: StateStore, { run, pauses }: RunState): Promise<void> {
  await store.write(getPassedPath(run), `${pauses.length}\n`);
}

export async function readChangesDuringPause(
  store: StateStore,
  { run, phase, pauses, beganAtMs }: RunState,
): Promise<Pick<RunEventPayload<'run.resumed'>, 'patchedMeanwhile'>> {
  if (phase !== 'paused' || Number(await store.read(getPassedPath(run))) !== pauses.length) return {};
  const sinceMs = pauses.at(-1)?.startedAtMs ?? beganAtMs;
  const records = await readMachineRecords(store);
  return {
    patchedMeanwhile: records.flatMap(({ title, lastTurn }) => (lastTurn && lastTurn.run !== run && lastTurn.atMs > sinceMs ? title : [])),
  };
}

/** A run that has waited for its window takes the start of its schedule instead. */
export function hasMissedStartDuringPause(state: RunState, { config, ports }: Runtime): boolean {
  const { trigger, phase, paused, plan, lastAtMs, pauses } = state;
  if (trigger !== 'timer' || phase !== 'paused' || includesWindowWait(paused) || (plan?.nodePlans.length ?? 0) === 0) return false;
  const { times = [] } = findSchedule(config, getScheduleName(state)) ?? {};
  return listStartsMs(times, config.time_zone, pauses.at(-1)?.startedAtMs ?? lastAtMs, ports.clock.now()).length > 0;
}
