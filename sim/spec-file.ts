/** A world as people write it down: YAML with units, in the words of the operator. Turned into the plain data of `spec.ts`. */
import { z } from 'zod';
import { readYaml, size, span } from './located-yaml.ts';
import { systemNames, type WorldSpec } from './spec.ts';
import { packageSets } from './worlds.ts';

const packages = z.union([
  z.enum(Object.keys(packageSets) as [string, ...string[]]).transform((name) => packageSets[name] ?? []),
  z.array(
    z.strictObject({
      name: z.string(),
      from: z.string().optional(),
      to: z.string(),
      origin: z.string().optional(),
      bytes: size.optional(),
    }),
  ),
]);

const authority = z
  .strictObject({
    user: z.string().optional(),
    certificate: z.string().optional(),
    key: z.string().optional(),
    step: z.boolean().optional(),
    'drops-names': z.boolean().optional(),
    'adds-names': z.array(z.string()).optional(),
    left: span.optional(),
    'is-new': z.boolean().optional(),
  })
  .transform(renamed);
const tls = z
  .strictObject({
    certificate: z.string(),
    key: z.string(),
    names: z.array(z.string()).optional(),
    left: span.optional(),
    'ignores-reloads': z.int().optional(),
    'requests-also': z.array(z.string()).optional(),
  })
  .transform(renamed);

const node = z.strictObject({
  authority: authority.optional(),
  tls: tls.optional(),
  address: z.string().optional(),
  addresses: z.array(z.string()).optional(),
  'second-address': z.string().optional(),
  votes: z.number().int().min(0).optional(),
  pve: z.union([z.literal(8), z.literal(9)]).optional(),
  memory: size.optional(),
  'other-memory': size.optional(),
  arc: size.optional(),
  cpus: z.number().int().min(1).optional(),
  'cpu-model': z.string().optional(),
  pending: packages.optional(),
  'new-kernel': z.string().optional(),
  kernel: z.string().optional(),
  kernels: z.array(z.string()).optional(),
  'pinned-kernel': z.string().optional(),
  'grub-default': z.string().optional(),
  'block-devices': z.record(z.string(), z.string()).optional(),
  esps: z.array(z.string()).optional(),
  'stale-esp': z.boolean().optional(),
  loader: z.enum(['systemd-boot', 'grub']).optional(),
  'read-only-firmware': z.boolean().optional(),
  'grub-on': z.string().startsWith('/dev/').optional(),
  held: z.array(z.string()).optional(),
  removals: z.array(z.string()).optional(),
  unused: z.array(z.string()).optional(),
  installed: z.record(z.string(), z.string()).optional(),
  repositories: z
    .array(
      z.strictObject({
        uri: z.string(),
        suite: z.string(),
        component: z.string(),
        trusted: z.boolean().optional(),
        origin: z.string().optional(),
      }),
    )
    .optional(),
  subscribed: z.boolean().optional(),
  'dpkg-audit': z.string().optional(),
  'file-systems': z.record(z.string(), z.strictObject({ total: size, free: size }).transform(renamed)).optional(),
  zfs: z.enum(['absent', 'healthy', 'degraded']).optional(),
  osds: z.array(z.number().int().min(0)).optional(),
  'failed-units': z.array(z.string()).optional(),
  links: z.array(z.string()).optional(),
  'corosync-links': z.number().int().min(1).optional(),
  'kernel-errors': z.array(z.string()).optional(),
  'sick-units': z.record(z.string(), z.string()).optional(),
  'missing-storages': z.array(z.string()).optional(),
  'storage-room': z.record(z.string(), z.strictObject({ total: size, free: size }).transform(renamed)).optional(),
  'reboot-required': z.array(z.string()).optional(),
  'installed-after-boot': z.array(z.string()).optional(),
  'quick-boots': z.enum(['earned', 'lost']).optional(),
  'backup-job-failed': span.optional(),
  hold: z.string().optional(),
  files: z.record(z.string(), z.string()).optional(),
  proxlb: z.boolean().optional(),
  clock: z.strictObject({ synchronised: z.boolean().optional(), 'offset-ms': z.number().optional() }).transform(renamed).optional(),
  login: z.enum(['works', 'host-key', 'refused']).optional(),
  off: z.boolean().optional(),
  'boot-time': span.optional(),
  'shutdown-time': span.optional(),
});

const work = z.strictObject({
  task: z.string().optional(),
  writer: z.string().optional(),
  of: z.string(),
  after: span.optional(),
  for: span,
});
const inside = node
  .pick({
    pending: true,
    held: true,
    installed: true,
    unused: true,
    kernel: true,
    kernels: true,
    'failed-units': true,
    'file-systems': true,
    files: true,
    'reboot-required': true,
  })
  .extend({
    system: z.enum(systemNames).optional(),
    services: z.array(z.string()).optional(),
    containers: z.array(z.string()).optional(),
    'started-by-hand': z.array(z.string()).optional(),
    failing: z.array(z.string()).optional(),
    hanging: z.array(z.string()).optional(),
    'loses-services': z.array(z.string()).optional(),
    'hangs-once-upgraded': z.boolean().optional(),
    'answers-after': span.optional(),
    product: z.enum(['pbs', 'omv']).optional(),
    stores: z.record(z.string(), z.string()).optional(),
    work: z.array(work.transform(renamed)).optional(),
    settings: z.array(z.string()).optional(),
    'changes-settings': z.array(z.string()).optional(),
    'renames-links': z.boolean().optional(),
    'also-at': z.array(z.string()).optional(),
    'old-samba': z.boolean().optional(),
    authority: authority.optional(),
    tls: tls.optional(),
    manager: z
      .strictObject({
        certificates: z
          .record(
            z.string(),
            z
              .strictObject({
                names: z.array(z.string()).optional(),
                left: span.optional(),
                provider: z.string().optional(),
                'replaced-left': span.optional(),
              })
              .transform(renamed),
          )
          .optional(),
        hosts: z.record(z.string(), z.string()).optional(),
        'dead-hosts': z.record(z.string(), z.string()).optional(),
        streams: z.record(z.string(), z.string()).optional(),
        offline: z.array(z.string()).optional(),
        version: z.string().optional(),
        'sites-port': z.int().optional(),
        'sees-own': z.boolean().optional(),
        'ignores-reloads': z.int().optional(),
        'second-factor': z.boolean().optional(),
        'read-only': z.boolean().optional(),
      })
      .transform(renamed)
      .optional(),
  });
const machine = inside.extend({
  name: z.string().optional(),
  ...node.pick({ 'boot-time': true, 'shutdown-time': true, login: true, off: true }).shape,
});

const guest = z.strictObject({
  inside: inside.transform(renamed).optional(),
  kind: z.enum(['qemu', 'lxc']).optional(),
  name: z.string().optional(),
  on: z.string().optional(),
  memory: size.optional(),
  takes: size.optional(),
  cores: z.number().int().min(1).optional(),
  status: z.enum(['running', 'stopped', 'paused']).optional(),
  template: z.boolean().optional(),
  tags: z.array(z.string()).optional(),
  lock: z.string().optional(),
  'on-boot': z.boolean().optional(),
  storage: z.string().optional(),
  disk: size.optional(),
  config: z.record(z.string(), z.string()).optional(),
  ha: z
    .strictObject({
      state: z.enum(['started', 'stopped', 'ignored', 'disabled']).optional(),
      failback: z.boolean().optional(),
      comment: z.string().optional(),
    })
    .optional(),
  'shutdown-time': z.union([z.literal('never'), span]).optional(),
  'start-time': span.optional(),
  'up-for': span.optional(),
  backup: z
    .union([
      z.literal('none'),
      z
        .strictObject({
          age: span.optional(),
          failed: z.boolean().optional(),
          storage: z.string().optional(),
          deleted: z.boolean().optional(),
          'of-destroyed': z.enum(['qemu', 'lxc']).optional(),
        })
        .transform(renamed),
    ])
    .optional(),
  replicas: z
    .record(
      z.string(),
      z.strictObject({ age: span.optional(), error: z.string().optional(), disabled: z.boolean().optional() }).transform(renamed),
    )
    .optional(),
  snapshots: z.array(z.string()).optional(),
  'without-snapshots': z.boolean().optional(),
  unavailable: z.record(z.string(), z.array(z.string())).optional(),
  damaged: z.boolean().optional(),
});

const storage = z.strictObject({
  type: z.string().optional(),
  shared: z.boolean().optional(),
  content: z.string().optional(),
  nodes: z.array(z.string()).optional(),
  total: size.optional(),
  used: size.optional(),
  'served-by': z.number().int().optional(),
  server: z.string().optional(),
});

const mac = z.string().regex(/^([0-9a-f]{2}:){5}[0-9a-f]{2}$/, 'must be a hardware address');
const device = z.strictObject({
  type: z.enum(['udm', 'ugw', 'usw', 'uap']),
  name: z.string().optional(),
  model: z.string().optional(),
  uplink: mac.optional(),
  mesh: z.boolean().optional(),
  version: z.string().optional(),
  newer: z.string().optional(),
  state: z.number().int().optional(),
  'boot-time': span.optional(),
  'never-returns': z.boolean().optional(),
  'is-deaf': z.boolean().optional(),
  'without-ssh': z.boolean().optional(),
  'ignores-orders': z.number().int().optional(),
  'loses-orders': z.number().int().optional(),
  'loses-answers': z.number().int().optional(),
});
const controller = z.strictObject({
  devices: z.record(mac, device.transform(renamed)),
  cables: z.record(z.string(), z.array(z.union([mac, z.literal('-')]))).optional(),
  'listed-links': z.number().int().min(0).optional(),
  site: z.string().optional(),
  'backup-age': span.optional(),
  'reports-every': span.optional(),
  'download-time': span.optional(),
  'read-only': z.boolean().optional(),
  classic: z.boolean().optional(),
  'second-factor': z.boolean().optional(),
});

/** The parts of a world that a scenario may say anew. */
export const worldParts = {
  name: z.string().optional(),
  clustered: z.boolean().optional(),
  nodes: z
    .record(z.string().regex(/^[a-z\d]([a-z\d-]*[a-z\d])?$/i, 'must be a name that a node can have'), node.transform(renamed))
    .optional(),
  guests: z.record(z.string().regex(/^[1-9]\d{2,8}$/, 'must be a vmid'), guest.transform(renamed)).optional(),
  storages: z.record(z.string(), storage.transform(renamed)).optional(),
  machines: z.record(z.string(), machine.transform(renamed)).optional(),
  controllers: z.record(z.string(), controller.transform(renamed)).optional(),
  prometheus: z
    .strictObject({ at: z.string(), targets: z.array(z.string()), every: span.optional() })
    .transform(renamed)
    .optional(),
  mappings: z
    .record(z.string(), z.strictObject({ kind: z.enum(['pci', 'usb', 'dir']), nodes: z.array(z.string()), live: z.boolean().optional() }))
    .optional(),
  networks: z.record(z.string(), z.array(z.string())).optional(),
  crs: z.string().optional(),
  'backup-jobs': z.array(z.strictObject({ storage: z.string(), after: span }).transform(renamed)).optional(),
  'migration-network': z.string().optional(),
  'max-workers': z.number().int().min(1).max(64).optional(),
  quorum: z
    .strictObject({
      'two-node': z.boolean().optional(),
      qdevice: z
        .strictObject({ votes: z.number().int().min(0).optional(), connected: z.boolean().optional(), on: z.number().int().optional() })
        .optional(),
    })
    .transform(renamed)
    .optional(),
  ha: z
    .strictObject({
      master: z.string().optional(),
      rules: z
        .array(
          z.strictObject({
            services: z.array(z.string()),
            nodes: z.array(z.string()).optional(),
            priorities: z.record(z.string(), z.number().int().min(0)).optional(),
            strict: z.boolean().optional(),
            affinity: z.enum(['positive', 'negative']).optional(),
          }),
        )
        .optional(),
    })
    .optional(),
  ceph: z
    .strictObject({
      checks: z.record(z.string(), z.strictObject({ severity: z.string().optional(), message: z.string().optional() })).optional(),
      'noout-hosts': z.array(z.string()).optional(),
      flags: z.array(z.string()).optional(),
      'spare-hosts': z.number().int().min(0).optional(),
      'healing-time': span.optional(),
      monitors: z.array(z.string()).optional(),
      managers: z.array(z.string()).optional(),
    })
    .transform(renamed)
    .optional(),
} as const;

const worldDiff = z.strictObject(worldParts);
export type WorldDiff = z.infer<typeof worldDiff>;

/** @throws SpecProblem naming file, line and word */
export function readWorld(text: string, file: string): WorldSpec {
  return withDifferences({ nodes: {} }, readYaml(text, file, worldDiff).said);
}

/** A settled world with differences: what the difference says of a node or a guest replaces that and leaves the rest. */
export function withDifferences(base: WorldSpec, diff: WorldDiff): WorldSpec {
  const merged: Record<string, unknown> = { ...base };
  for (const [key, value] of Object.entries(diff)) {
    if (value === undefined) continue;
    const part = key.replace(/-(\w)/g, (_whole, letter: string) => letter.toUpperCase());
    merged[part] =
      key === 'nodes' || key === 'guests' || key === 'storages' || key === 'machines'
        ? mergedByName(base[key] ?? {}, value as object)
        : value;
  }
  return merged as unknown as WorldSpec;
}

function mergedByName(base: object, diff: object): object {
  const named = base as Record<string, object | undefined>;
  return { ...base, ...Object.fromEntries(Object.entries(diff).map(([name, value]) => [name, { ...named[name], ...(value as object) }])) };
}

/** How words with a unit or a dash are called in the plain data. */
const renames: Readonly<Record<string, string>> = {
  memory: 'memoryBytes',
  'other-memory': 'otherMemoryBytes',
  arc: 'arcBytes',
  takes: 'takesBytes',
  disk: 'diskBytes',
  total: 'totalBytes',
  free: 'freeBytes',
  used: 'usedBytes',
  'boot-time': 'bootMs',
  'healing-time': 'healingMs',
  'shutdown-time': 'shutdownMs',
  'start-time': 'startMs',
  'up-for': 'upForMs',
  'answers-after': 'answersAfterMs',
  age: 'ageMs',
  'backup-age': 'backupAgeMs',
  'backup-job-failed': 'backupJobFailedMs',
  'reports-every': 'reportsEveryMs',
  'download-time': 'downloadMs',
  every: 'everyMs',
  after: 'afterMs',
  for: 'forMs',
  left: 'leftMs',
  'replaced-left': 'replacedLeftMs',
};

function renamed(words: object): Record<string, unknown> {
  const camel = (word: string): string => renames[word] ?? word.replace(/-(\w)/g, (_whole, letter: string) => letter.toUpperCase());
  return Object.fromEntries(
    Object.entries(words)
      .filter(([, value]) => value !== undefined)
      .map(([word, value]) => [camel(word), value]),
  );
}
