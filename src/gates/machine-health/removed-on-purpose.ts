/** Decides which parts of a damaged machine's baseline its administrator has since given up. */
import { parseWorkload } from '../../model/health/workload.ts';

type Lists = Readonly<Record<string, readonly string[]>>;

/**
 * Lists the services, containers and mounts of a baseline that the machine is no longer set up to start, as keys such as `mounts /srv`.
 *
 * @param configured - What it is set up to start. A list that could not be read is missing, and proves no removal.
 */
export function listUnconfiguredItems(baseline: Lists, configured: Lists): readonly string[] {
  // Stryker disable next-line ArrayDeclaration: a further entry that names no item matches nothing.
  const { lasting = [], nofailShares = [] } = baseline;
  return Object.entries(configured).flatMap(([what, names]) =>
    (baseline[what] ?? [])
      .filter((name) => !names.includes(name))
      .filter((name) => what === 'services' || lasting.includes(`${what} ${name}`) || nofailShares.includes(name))
      .map((name) => `${what} ${name}`),
  );
}

/** A TCP port goes with its service. DNS probes, workers and ports without a known owner go with any service. Checks stay. */
export function omitRemovedItems(baseline: Lists, removed: readonly string[]): Lists {
  const gone = (baseline['workloads'] ?? []).filter((text) => {
    const { kind, name } = parseWorkload(text);
    return removed.includes(`${kind}s ${name}`);
  });
  const keys = [
    ...removed,
    ...gone.flatMap((text) => [`workloads ${text}`, ...(parseWorkload(text).ports ?? []).map((port) => `lasting ports ${port}`)]),
  ];
  const kept = Object.fromEntries(
    Object.entries(baseline).map(([what, names]) => [what, names.filter((name) => !keys.includes(`${what} ${name}`))]),
  );
  if (removed.every((key) => key.startsWith('mounts '))) return kept;
  const { ports, unattributedPorts: _unattributed, udpPorts: _udp, workers: _workers, answers = [], ...others } = kept;
  const knowsOwners = baseline['workloads'] !== undefined && ports !== undefined;
  return { ...others, ...(knowsOwners ? { ports } : {}), answers: answers.filter((name) => name.includes('://')) };
}
