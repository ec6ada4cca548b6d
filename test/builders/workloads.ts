import type { Workload, WorkloadReading } from '../../src/model/health/workload.ts';
import { knownValue } from '../../src/model/query-result.ts';

/** Builds `wiki.service`, which starts at boot and has run for a day. */
export function buildWorkload(fields: Partial<Workload> = {}): Workload {
  return {
    kind: 'service',
    name: 'wiki.service',
    startMode: 'boot',
    state: 'running',
    restarts: 0,
    startedAtMs: 1,
    ageMs: 86_400_000,
    ...fields,
  };
}

export function buildReading(...all: readonly Partial<Workload>[]): WorkloadReading {
  const select = (wanted: Workload['kind']) => knownValue(all.map(buildWorkload).filter(({ kind }) => kind === wanted));
  return { service: select('service'), container: select('container') };
}
