/** Decides when `prove-all` starts each proof. Most proofs wait for their hosts half of the time, so several of them share a core. */
import { readFile } from 'node:fs/promises';
import { availableParallelism, loadavg, totalmem } from 'node:os';
import type { ProofCost } from '../catalog.ts';

export interface MachineCapacity {
  readonly cores: number;
  readonly memoryGib: number;
  /** The number of proofs that may run at once, however light they are. */
  readonly maxProofs: number;
}

/** The proofs may ask for more CPU time than there is, so that the cores stay busy while some of them wait. */
const cpuOvercommitFactor = 1.5;
/** The rest of the memory is left for the page cache and for tests that run beside the lab. */
const usableMemoryShare = 0.6;
/** Above this load average per core, another proof would only slow down everything else, such as the unit tests. */
const maxLoadPerCore = 2;
/** This many proofs may run whatever the load average is, because the load of other programs may never drop. */
const guaranteedProofs = 2;
/** Each booted host needs about nine inotify instances, and some proofs boot more than ten hosts. */
const inotifyInstancesPerProof = 64;

/** Returns true if the machine has room for the next proof. A proof that is too big for the machine runs alone. */
export function canStartProof(next: ProofCost, running: readonly ProofCost[], capacity: MachineCapacity, loadAverage: number): boolean {
  if (running.length === 0) return true;
  const sum = (resource: 'cores' | 'memoryGib') => running.reduce((total, cost) => total + cost[resource], next[resource]);
  return (
    running.length < capacity.maxProofs &&
    sum('cores') <= capacity.cores * cpuOvercommitFactor &&
    sum('memoryGib') <= capacity.memoryGib * usableMemoryShare &&
    (running.length < guaranteedProofs || loadAverage <= capacity.cores * maxLoadPerCore)
  );
}

/** @param maxProofs The limit that the user asked for, if any. */
export async function readMachineCapacity(maxProofs: number | undefined): Promise<MachineCapacity> {
  const inotifyInstances = Number(await readFile('/proc/sys/fs/inotify/max_user_instances', 'utf8'));
  return {
    cores: availableParallelism(),
    memoryGib: totalmem() / 2 ** 30,
    maxProofs: maxProofs ?? Math.floor(inotifyInstances / inotifyInstancesPerProof),
  };
}

/**
 * Runs the proofs as the machine has room for them, longest first so that the last ones to finish are short. No proof overtakes another,
 * because the light ones would otherwise keep a heavy one waiting until the end.
 *
 * @param runProof It must not reject.
 */
export async function runProofsWithinCapacity<Proof extends { readonly cost: ProofCost }>(
  proofs: readonly Proof[],
  capacity: MachineCapacity,
  stop: AbortSignal,
  runProof: (proof: Proof) => Promise<void>,
): Promise<void> {
  const running = new Map<Proof, Promise<unknown>>();
  const listRunningCosts = () => [...running.keys()].map(({ cost }) => cost);
  // The pause lets a new proof boot its hosts and show in the load average before the next one is considered.
  const pauseMs = 30_000 / capacity.cores;
  for (const proof of [...proofs].sort((a, b) => b.cost.minutes - a.cost.minutes)) {
    do await waitForAnyToFinish([...running.values()], pauseMs);
    while (!canStartProof(proof.cost, listRunningCosts(), capacity, loadavg()[0] ?? 0));
    if (stop.aborted) break;
    const finished = runProof(proof).then(() => running.delete(proof));
    running.set(proof, finished);
  }
  await Promise.all(running.values());
}

/** Resolves when one of the promises does, when the timeout expires, or at once if there is no promise. */
async function waitForAnyToFinish(promises: readonly Promise<unknown>[], timeoutMs: number): Promise<void> {
  if (promises.length === 0) return;
  let timer: NodeJS.Timeout | undefined;
  await Promise.race([...promises, new Promise((resolve) => (timer = setTimeout(resolve, timeoutMs)))]);
  clearTimeout(timer);
}
