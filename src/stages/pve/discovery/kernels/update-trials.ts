/** Reads and writes the state file that records how new kernels and canary guests have fared. */
import { isDeepStrictEqual } from 'node:util';
import { z } from 'zod';
import { clearFailuresOfRunningGuests } from '../../../../gates/canaries/guest-failures.ts';
import { createWaitContext, waitUntil } from '../../../../engine/waiting/wait.ts';
import { cephDaemonTypes } from '../../../../model/cluster/ceph.ts';
import type { ClusterState } from '../../../../model/cluster/cluster-state.ts';
import { redundancySystems } from '../../../../model/storage/storage-redundancy.ts';
import {
  kernelFailureCauses,
  noUpdateTrials,
  updateTrialsPath,
  listKernelRecords,
  type KernelRecord,
  type UpdateTrials,
} from '../../../../model/kernels/update-trials.ts';
import { knownValue, unknownValue, type QueryResult } from '../../../../model/query-result.ts';
import type { Ports } from '../../../../ports/ports.ts';
import { ignoreDiskFullError, type StateStore, type StoreLock } from '../../../../ports/store.ts';
import { canaryRecordSchema, failedGuestSchema } from './canary-records.ts';

/** Older records concern versions that no repository offers any more. */
const maxRecords = 200;
const lockTimeoutMs = 10_000;

export const nameSchema = z.string().regex(/^[\w.:+~-]{1,200}$/);
const textSchema = z.string().max(2000);

const namesSchema = z.array(z.string()).readonly();

export const baselineSchema = z.object({
  bootId: z.string(),
  failedUnits: namesSchema,
  restartingUnits: namesSchema.exactOptional(),
  activeServices: namesSchema,
  storages: namesSchema,
  zfsPools: namesSchema.exactOptional(),
  degradedPools: namesSchema.exactOptional(),
  redundantVolumes: z.array(z.object({ system: z.enum(redundancySystems), name: z.string(), healthyMembers: z.int() })).exactOptional(),
  kernel: z.string().exactOptional(),
  pveVersion: z.string().exactOptional(),
  links: namesSchema.exactOptional(),
  corosyncLinks: namesSchema.exactOptional(),
  kernelErrors: namesSchema.exactOptional(),
  clockSynchronised: z.boolean().exactOptional(),
  onBoot: z.array(z.int()).exactOptional(),
  cephDaemons: z.array(z.object({ type: z.enum(cephDaemonTypes), id: z.string(), host: z.string() })).exactOptional(),
});

export const soakSchema = z.object({ bootId: textSchema, startUptimeMs: z.number(), hasRebooted: z.boolean() });

const updateTrialsSchema = z.object({
  kernels: z
    .array(
      z.object({
        node: nameSchema,
        kernel: nameSchema,
        run: nameSchema,
        stage: z.enum(['planned', 'rebooting', 'verified']),
        bootId: textSchema,
        companions: z.array(textSchema),
        failure: z
          .object({
            cause: z.enum(kernelFailureCauses),
            detail: textSchema,
            silentAtMs: z.number().optional(),
            guests: z.array(failedGuestSchema).min(1).optional(),
            workedOn: nameSchema.optional(),
          })
          .optional(),
        baseline: baselineSchema.optional(),
        acceptedIds: namesSchema.optional(),
        provenBootId: textSchema.optional(),
        openAreas: namesSchema.optional(),
        soak: soakSchema.extend({ cleanDays: z.number().optional(), damage: z.enum(['open', 'ended']).optional() }).optional(),
        faults: namesSchema.optional(),
      }),
    )
    .max(maxRecords),
  canaries: z.array(canaryRecordSchema).max(maxRecords),
});

/** A damaged or unreadable file is unknown, and never means that nothing has failed. */
export async function readUpdateTrials(store: StateStore): Promise<QueryResult<UpdateTrials>> {
  try {
    const text = await store.read(updateTrialsPath);
    if (text === undefined) return knownValue(noUpdateTrials);
    const { data } = updateTrialsSchema.safeParse(JSON.parse(text));
    return data === undefined ? unknownValue(`${updateTrialsPath} is damaged`) : knownValue(data);
  } catch (error) {
    if (error instanceof SyntaxError) return unknownValue(`${updateTrialsPath} is damaged`);
    if (error instanceof Error && 'code' in error) return unknownValue(`cannot read ${updateTrialsPath}: ${error.message}`);
    throw error;
  }
}

/** Returns the field of the cluster state, which stays out of it while nothing is recorded. */
export async function readRecordedTrials(store: StateStore): Promise<{ readonly updateTrials?: QueryResult<UpdateTrials> }> {
  const updateTrials = await readUpdateTrials(store);
  return updateTrials.known && updateTrials.value === noUpdateTrials ? {} : { updateTrials };
}

/** Leaves out the failures of guests that now run on their node, so that every check and report agrees about them. */
export function withoutClearedFailures(cluster: ClusterState): ClusterState {
  const { updateTrials } = cluster;
  if (updateTrials?.known !== true) return cluster;
  return { ...cluster, updateTrials: knownValue(clearFailuresOfRunningGuests(updateTrials.value, cluster)) };
}

export function withKernelRecords(cluster: ClusterState, kernels: readonly KernelRecord[]): ClusterState {
  const { canaries } = cluster.updateTrials?.known === true ? cluster.updateTrials.value : noUpdateTrials;
  return { ...cluster, updateTrials: knownValue({ kernels, canaries }) };
}

/** Stores what an observation has made of the cluster state's records. Those of a node that a run has changed meanwhile are newer. */
export async function storeKernelRecords(cluster: ClusterState, kernels: readonly KernelRecord[], ports: Ports): Promise<ClusterState> {
  const before = listKernelRecords(cluster);
  if (isSameJson(kernels, before)) return cluster;
  const change: TrialsChange = ({ kernels: stored }) => {
    const ofNode = (records: readonly KernelRecord[], node: string) => records.filter((record) => record.node === node);
    const isStale = ({ node }: KernelRecord): boolean => !isSameJson(ofNode(before, node), ofNode(stored, node));
    return { kernels: [...kernels.filter((record) => !isStale(record)), ...stored.filter(isStale)] };
  };
  await ignoreDiskFullError(changeUpdateTrials(ports, change));
  return withKernelRecords(cluster, kernels);
}

function isSameJson(first: object, second: object): boolean {
  return isDeepStrictEqual(JSON.parse(JSON.stringify(first)), JSON.parse(JSON.stringify(second)));
}

/**
 * Changes the file, unless it is damaged. The checks then block every update that would need it.
 *
 * @throws DiskFullError
 */
export async function changeUpdateTrials({ store, clock }: Pick<Ports, 'store' | 'clock'>, change: TrialsChange): Promise<void> {
  if ((await buildChangedFile(store, change)) === undefined) return;
  // `check` and the metrics also write the file, even during a run. A stuck process must not keep a failure from being recorded.
  const poll = async () => {
    const value = await store.lock('update-trials');
    return value === 'busy' ? { waitingFor: `the lock of ${updateTrialsPath}`, onTimeout: () => undefined } : { value };
  };
  const lock = await waitUntil<StoreLock | undefined>(
    { purpose: 'completion', timeoutMs: lockTimeoutMs, pollMs: 100, poll },
    createWaitContext(clock),
  );
  try {
    const text = await buildChangedFile(store, change);
    if (text !== undefined) await store.write(updateTrialsPath, `${text}\n`);
  } finally {
    await lock?.release();
  }
}

/** It may be called more than once. */
type TrialsChange = (trials: UpdateTrials) => Partial<UpdateTrials>;

/** Returns `undefined` if there is nothing to write. */
async function buildChangedFile(store: StateStore, change: TrialsChange): Promise<string | undefined> {
  const old = await readUpdateTrials(store);
  if (!old.known) return undefined;
  const { kernels, canaries } = { ...old.value, ...change(old.value) };
  const text = JSON.stringify({ kernels: kernels.slice(-maxRecords), canaries: canaries.slice(-maxRecords) });
  return isDeepStrictEqual(JSON.parse(text), old.value) ? undefined : text;
}
