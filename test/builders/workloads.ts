import { parseWorkload, type Workload, type WorkloadReading } from '../../src/model/health/workload.ts';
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

/** Replaces the stored workloads in a baseline or an event with their names and states, because their times vary. */
export function summarizeWorkloads(value: unknown): unknown {
  const summarize = (text: string): string => `${parseWorkload(text).name} ${parseWorkload(text).state}`;
  return JSON.parse(JSON.stringify(value), (key, field: unknown) => (key === 'workloads' ? (field as string[]).map(summarize) : field));
}

export const webServerWorkloads = ['cron.service running', 'dbus.service running', 'nginx.service running', 'ssh.service running'];
