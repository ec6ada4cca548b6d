/** Copies the services and containers that the real plan expects a restart to end. */
import { formatGuestTitle } from '../../../src/model/guests/guest.ts';
import { parseUserServiceName, type WorkloadId } from '../../../src/model/health/workload.ts';
import type { Plan } from '../../../src/model/plan/plan.ts';
import type { OsSpec, WorldSpec } from '../../world/spec.ts';

export function addEndedWorkloadsToWorld(world: WorldSpec, { endedByRestart = [] }: Plan): WorldSpec {
  const byTitle = new Map(endedByRestart.map(({ machine, workloads }) => [machine, workloads]));
  const guests = Object.entries(world.guests ?? {}).map(([id, spec]) => {
    const ended = byTitle.get(formatGuestTitle({ kind: spec.kind ?? 'qemu', vmid: Number(id), name: spec.name ?? '' }));
    return [id, ended === undefined ? spec : { ...spec, inside: addWorkloads(spec.inside ?? {}, ended) }] as const;
  });
  const machines = Object.entries(world.machines ?? {}).map(([address, spec]) => {
    const ended = byTitle.get(spec.name ?? address);
    return [address, ended === undefined ? spec : { ...spec, ...addWorkloads(spec, ended) }] as const;
  });
  return { ...world, guests: Object.fromEntries(guests), ...(machines.length === 0 ? {} : { machines: Object.fromEntries(machines) }) };
}

/** The simulator has no users, so their services become the system's. */
function addWorkloads(spec: OsSpec, ended: readonly WorkloadId[]): OsSpec {
  const services = ended.flatMap(({ kind, name }) => (kind === 'service' ? parseUserServiceName(name).unit : []));
  const containers = ended.flatMap(({ kind, name }) => (kind === 'container' ? name : []));
  return {
    ...spec,
    services: [...new Set([...(spec.services ?? []), ...services])],
    containers,
    startedByHand: [...services, ...containers],
  };
}
