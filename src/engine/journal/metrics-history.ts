/**
 * Stores when each machine was last patched and how long its updates have been pending. Both the metrics and the guest list use this data.
 */
import { z } from 'zod';
import type { StateStore } from '../../ports/store.ts';

const nodeHistorySchema = z.object({
  rebootDueSinceMs: z.number().optional(),
  securitySinceMs: z.number().optional(),
  patchedAtMs: z.number().optional(),
  exposureMs: z.number().optional(),
  /** The time when this node's oldest pending security fix was published. */
  publishedAtMs: z.number().optional(),
});
const machineHistorySchema = z.object({
  stage: z.string(),
  atMs: z.number(),
  patchedAtMs: z.number().optional(),
  failed: z.boolean(),
  /** The machine was removed from the configuration or the cluster, but journals of earlier runs still mention it. */
  gone: z.literal(true).optional(),
});
const historySchema = z.object({
  lastSuccessMs: z.number().optional(),
  refusedAtMs: z.number().optional(),
  failedRun: z.string().optional(),
  nodes: z.record(z.string(), nodeHistorySchema).default({}),
  machines: z.record(z.string(), machineHistorySchema).optional(),
});

export type MetricsHistory = z.infer<typeof historySchema>;

const historyPath = 'metrics.json';

export async function readMetricsHistory(store: StateStore): Promise<MetricsHistory> {
  try {
    const parsed = historySchema.safeParse(JSON.parse((await store.read(historyPath)) ?? '{}'));
    return parsed.success ? parsed.data : { nodes: {} };
  } catch (error) {
    if (error instanceof SyntaxError) return { nodes: {} };
    throw error;
  }
}

/**
 * Resolves once the history is on disk.
 *
 * @throws If the state directory is full.
 */
export async function writeMetricsHistory(store: StateStore, history: MetricsHistory): Promise<void> {
  await store.write(historyPath, `${JSON.stringify(history)}\n`);
}
