/** Converts a `WorldSpec` back into the YAML form that `parse-world.ts` reads. */
import type { WorldSpec } from '../../world/spec.ts';

/** Returns plain data that `parseWorldFile` reads back as the same world. Latencies are omitted because they have no YAML form. */
export function serializeWorldSpec({
  latencies: _latencies,
  nodes,
  guests,
  storages,
  machines,
  controllers,
  ...rest
}: WorldSpec): Readonly<Record<string, unknown>> {
  const byName = Object.entries({ nodes, guests, storages, machines, controllers }).flatMap(([part, specs]) =>
    specs === undefined
      ? []
      : [[part, Object.fromEntries(Object.entries(specs).map(([name, spec]) => [name, serializeFields(spec as object)]))]],
  );
  return { ...serializeFields(rest), ...(Object.fromEntries(byName) as Readonly<Record<string, unknown>>) };
}

/** The YAML key of each spec field that has a unit. */
const sizeKeys: Readonly<Record<string, string>> = {
  memoryBytes: 'memory',
  otherMemoryBytes: 'other-memory',
  arcBytes: 'arc',
  takesBytes: 'takes',
  diskBytes: 'disk',
  archiveBytes: 'archive',
  thickDataBytes: 'thick-data',
  totalBytes: 'total',
  freeBytes: 'free',
  usedBytes: 'used',
};
const durationKeys: Readonly<Record<string, string>> = {
  bootMs: 'boot-time',
  shutdownMs: 'shutdown-time',
  startMs: 'start-time',
  healingMs: 'healing-time',
  resyncMs: 'resync-time',
  rebalancingMs: 'rebalancing-time',
  ageMs: 'age',
  backupMs: 'backup-time',
  backupAgeMs: 'backup-age',
  backupJobFailedMs: 'backup-job-failed',
  reportsEveryMs: 'reports-every',
  downloadMs: 'download-time',
  afterMs: 'after',
  answersAfterMs: 'answers-after',
  forMs: 'for',
  pinnedForMs: 'pinned-for',
  upForMs: 'up-for',
  runningMachine: 'running-machine',
  leftMs: 'left',
  replacedLeftMs: 'replaced-left',
  everyMs: 'every',
};

/** The keys inside these fields are external names, such as paths and packages, so they are not converted. */
const verbatimFields: readonly string[] = [
  'installed',
  'files',
  'config',
  'sickUnits',
  'checks',
  'priorities',
  'stores',
  'cables',
  'crushNames',
  'groupFlags',
  'stateFiles',
  'blockDevices',
  'thinMetadataPercent',
  'thinMetadataMib',
  'thinProfileThreshold',
  'networks',
  'unavailable',
  'hosts',
  'downloaded',
];

/** These fields map external names to specs. Only the keys of those specs are converted. */
const namedSpecFields: readonly string[] = ['fileSystems', 'storageRoom', 'devices', 'pools', 'mappings', 'replicas', 'certificates'];

function serializeFields(spec: object): Readonly<Record<string, unknown>> {
  return Object.fromEntries(Object.entries(spec).flatMap(([key, value]) => (value === undefined ? [] : [serializeField(key, value)])));
}

function serializeField(key: string, value: unknown): readonly [word: string, value: unknown] {
  const size = sizeKeys[key];
  if (size !== undefined && typeof value === 'number') return [size, formatExactSize(value)];
  const span = durationKeys[key];
  if (span !== undefined) return [span, typeof value === 'number' ? `${Math.round(value)}ms` : value];
  const yamlKey = key.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`);
  if (verbatimFields.includes(key)) return [yamlKey, value];
  if (namedSpecFields.includes(key))
    return [yamlKey, Object.fromEntries(Object.entries(value as object).map(([path, entry]) => [path, serializeFields(entry as object)]))];
  if (Array.isArray(value)) return [yamlKey, value.map((item: unknown) => (isObject(item) ? serializeFields(item) : item))];
  return [yamlKey, isObject(value) ? serializeFields(value) : value];
}

function isObject(value: unknown): value is object {
  return typeof value === 'object' && value !== null;
}

const units = ['B', 'KiB', 'MiB', 'GiB', 'TiB'] as const;

/** Formats a size in the largest unit that divides it exactly. Bytes have no unit. */
function formatExactSize(bytes: number): string | number {
  let amount = bytes;
  let unit = 0;
  while (amount >= 1024 && amount % 1024 === 0 && unit < units.length - 1) {
    amount /= 1024;
    unit++;
  }
  return unit === 0 ? Math.round(bytes) : `${amount}${units[unit] ?? 'B'}`;
}
