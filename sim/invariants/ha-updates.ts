/** Checks that an update which only restarts a node's HA services leaves the guests outside HA alone. */
import { getConfigAt, splitIntoRuns, type RunHistory } from './history.ts';

/** Besides the HA services, these packages restart only the API daemons. None of them needs a reboot. */
const haServicePackages = /^(pve-manager|pve-ha-manager|qemu-server|pve-container|libpve-.+)$/;

export function checkOnlyHaGuestsMoved(history: RunHistory): string | undefined {
  return splitIntoRuns(history.journal).flatMap((run) => listViolations(run, history))[0];
}

/** Judges each turn that has ended without a reboot and without remaining work, from its last plan to its upgrade. */
function listViolations(run: RunHistory['journal'], history: RunHistory): readonly string[] {
  const { facts, world } = history;
  return run.flatMap(({ event, at: endedAt }) => {
    if (event.type !== 'node.done' || event.rebooted || event.left.length > 0) return [];
    const { node } = event;
    const began = run.filter((entry) => entry.event.type === 'steps.planned' && entry.event.wave === `before:${node}`).at(-1);
    if (began === undefined || getConfigAt(history, began.atMs).drain === 'always') return [];
    // A version that is rejected during the turn may have been the reason for its drain.
    const wasReduced = run.some(
      (entry) => entry.event.type === 'step.done' && entry.event.step === `pve/${node}/upgrade` && entry.event.installed !== undefined,
    );
    if (wasReduced) return [];
    const during = facts.slice(began.at, endedAt);
    const changes = during.flatMap(({ event: fact, index }) =>
      fact.type === 'package.changed' && fact.node === node ? [{ name: fact.name, index }] : [],
    );
    const [first] = changes;
    if (first === undefined || !changes.every(({ name }) => haServicePackages.test(name))) return [];
    // A boot for another reason, such as a power cut, may have made the planned reboot unnecessary.
    if (during.some(({ event: fact }) => fact.type === 'node.up' && fact.node === node)) return [];
    return world.log.commands.flatMap((command) => {
      if (command.action !== 'migrate' && command.action !== 'shutdown') return [];
      const isInDrain = command.node === node && command.wasUp && command.at >= began.at && command.at <= first.index;
      const ha = world.spec.guests?.[command.vmid]?.ha;
      if (!isInDrain || (ha !== undefined && ha.state !== 'ignored')) return [];
      return [
        `${command.machine} is not under HA, but had to ${command.action === 'migrate' ? 'leave' : 'stop on'} ${node} for ${first.name}`,
      ];
    });
  });
}
