/** Checks that guests shut down for a node's reboot are not also down during its upgrade. */
import { wasShutDownByOperator, type RunHistory } from './history.ts';
import { networkDisruptingPackages } from './nodes.ts';
import { readGuestPolicyAt } from './configuration.ts';

export function checkGuestDowntime(history: RunHistory): string | undefined {
  const { facts, config } = history;
  if (config.drain === 'always') return undefined;
  /** The guests that were shut down and have not started again, by VMID. */
  const down = new Map<number, { readonly node: string; readonly title: string }>();
  const upgraded = new Map<string, readonly string[]>();
  // A rollback takes over the guests that the bad version has kept from starting.
  const rollbackStarts = history.journal.flatMap(({ at, event }) =>
    event.type === 'run.began' && event.rollback !== undefined ? [at] : [],
  );
  for (const { event, index } of facts) {
    if (rollbackStarts.includes(index)) down.clear();
    if (event.type === 'guest.runs') down.delete(event.vmid);
    if (event.type === 'guest.stopped' && event.cause === 'shutdown' && !wasShutDownByOperator(facts, event.node, index)) {
      const policy = readGuestPolicyAt(event.vmid, index, history);
      const isExempt =
        arrivedDuringTurn(event.vmid, event.node, index, history) ||
        (ignoredEarlierShutdown(event.vmid, index, history) && precedesRestartMigration(event.node, index, history));
      if (policy === 'shutdown' && !isExempt) down.set(event.vmid, event);
    }
    if (event.type === 'apt.started' && event.what === 'upgrade')
      upgraded.set(
        event.node,
        [...down.values()].flatMap(({ node, title }) => (node === event.node ? [title] : [])),
      );
    // An upgrade that interrupts the network may stop guests early, because they would be unreachable anyway.
    if (event.type === 'package.changed' && networkDisruptingPackages.test(event.name)) upgraded.delete(event.node);
    if (event.type === 'apt.ended' && event.exitCode !== 0 && isNetworkUpdatePending(event.node, index, history))
      upgraded.delete(event.node);
    const guests = event.type === 'apt.ended' && event.what === 'upgrade' ? (upgraded.get(event.node) ?? []) : [];
    if (event.type === 'apt.ended' && guests.length > 0) return `${guests.join(', ')} stayed down while ${event.node} was upgraded`;
  }
  return undefined;
}

/** An upgrade that fails or is interrupted may not have reached the package for which the guests were stopped. */
function isNetworkUpdatePending(node: string, index: number, { facts, world }: RunHistory): boolean {
  const isInstalled = (name: string): boolean =>
    facts.slice(0, index).some(({ event }) => event.type === 'package.changed' && event.node === node && event.name === name);
  return (world.findNode(node)?.spec.pending ?? []).some(({ name }) => networkDisruptingPackages.test(name) && !isInstalled(name));
}

/** Such a guest is asked before others are restarted, so that they are spared if it still refuses. */
function ignoredEarlierShutdown(vmid: number, index: number, { world, journal }: RunHistory): boolean {
  const beganAtMs = journal.filter(({ at, event }) => at <= index && event.type === 'run.began').at(-1)?.atMs ?? -Infinity;
  const requests = world.guests.find(vmid)?.shutdownRequests ?? [];
  return requests.filter(({ atMs }) => atMs < beganAtMs).at(-1)?.timesOut === true;
}

/** Returns true if a container is restarted on another node between this event and the node's upgrade. */
function precedesRestartMigration(node: string, index: number, { facts }: RunHistory): boolean {
  for (const { event } of facts.slice(index)) {
    if (event.type === 'guest.stopped' && event.node === node && event.cause === 'restart-migration') return true;
    if (event.type === 'apt.started' && event.node === node && event.what === 'upgrade') return false;
  }
  return false;
}

/** The guest states that the cluster reports can be this old, because pvestatd broadcasts every 10 s. */
const statusDelayMs = 10_000;

/** Returns whether the guest arrived or started too late for the turn's plan to include it. */
function arrivedDuringTurn(vmid: number, node: string, before: number, { facts, journal }: RunHistory): boolean {
  const plan = journal.filter(({ event, at }) => at <= before && event.type === 'steps.planned' && event.wave === `before:${node}`).at(-1);
  const sinceMs = (plan?.atMs ?? 0) - statusDelayMs;
  return facts
    .slice(0, before)
    .some(
      ({ atMs, event }) =>
        atMs >= sinceMs && (event.type === 'guest.moved' || event.type === 'guest.runs') && event.vmid === vmid && event.node === node,
    );
}
