/** Captures a world in the middle of a run as a spec, so that later turns can be rehearsed from that point. */
import type { SimGuest } from '../guests/guest.ts';
import type { SimNode } from '../hosts/node.ts';
import { saveReplicationTimes } from '../cluster/replication.ts';
import type { GuestSpec, NodeSpec, WorldSpec } from './spec.ts';
import type { World } from './world.ts';

/**
 * Returns a spec of the world's current state. Nothing is in progress between two turns, so guest placement, packages and
 * kernels are enough.
 */
export function captureWorldSpec(world: World): WorldSpec {
  saveReplicationTimes(world);
  return {
    ...world.spec,
    nodes: Object.fromEntries(world.nodes.map((node) => [node.name, captureNodeSpec(node, world)])),
    guests: Object.fromEntries(
      world.guests.all.map((guest) => [guest.vmid, captureGuestSpec(guest, world.spec.guests?.[guest.vmid], world.timers.now())]),
    ),
  };
}

function captureNodeSpec(node: SimNode, { storages }: World): NodeSpec {
  const { newKernel: _newKernel, newSeries: _newSeries, pinnedKernel: _pinned, ...spec } = node.spec;
  const { apt } = node;
  const storageUsage = storages.changedOn(node).map((id) => {
    const { totalBytes, usedBytes } = storages.getUsage(id, node);
    return [id, { totalBytes, freeBytes: totalBytes - usedBytes }] as const;
  });
  return {
    ...spec,
    pending: apt.pending.map(({ name, from, to, origin, bytes, source, needs, breaks }) => ({
      name,
      to,
      origin,
      bytes,
      source,
      needs,
      breaks,
      ...(from === undefined ? {} : { from }),
    })),
    installed: { ...Object.fromEntries(apt.pending.map(({ name }) => [name, ''])), ...Object.fromEntries(apt.installed) },
    removals: apt.removals,
    held: apt.held,
    kernel: node.runningKernel,
    kernels: node.kernels.filter((release) => release !== node.runningKernel),
    ...(node.pinnedKernel === undefined ? {} : { pinnedKernel: node.pinnedKernel }),
    rebootRequired: node.rebootRequired,
    sickUnits: Object.fromEntries(node.sickUnits),
    missingStorages: [...node.missingStorages],
    ...(storageUsage.length === 0 ? {} : { storageRoom: { ...spec.storageRoom, ...Object.fromEntries(storageUsage) } }),
    off: node.power === 'off',
  };
}

function captureGuestSpec(guest: SimGuest, spec: GuestSpec | undefined, nowMs: number): GuestSpec {
  const { lock: _lock, replicas: _replicas, ...rest } = spec ?? { on: guest.node };
  const replicas = Object.fromEntries(
    [...guest.replicas].map(([node, { syncedAtMs, failedAttempts: _failedAttempts, retryAtMs: _retryAtMs, ...replica }]) => [
      node,
      { ...replica, ...(syncedAtMs === undefined ? {} : { ageMs: Math.max(0, nowMs - syncedAtMs) }) },
    ]),
  );
  return {
    ...rest,
    on: guest.node,
    status: guest.status === 'io-error' ? 'paused' : guest.status,
    ...(guest.lock === undefined ? {} : { lock: guest.lock }),
    ...(guest.replicas.size === 0 ? {} : { replicas }),
  };
}
