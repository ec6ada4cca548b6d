/** Parses the YAML form of a world, which uses units and kebab-case keys, into a `WorldSpec`. */
import { z } from 'zod';
import { parseYamlWithLines, byteSizeSchema, timeSpanSchema } from './parse-yaml.ts';
import { osNames, type WorldSpec } from '../../world/spec.ts';
import { packageSets } from '../../world/presets.ts';

const packagesSchema = z.union([
  z.enum(Object.keys(packageSets) as [string, ...string[]]).transform((name) => packageSets[name] ?? []),
  z.array(
    z
      .strictObject({
        name: z.string(),
        from: z.string().optional(),
        to: z.string(),
        origin: z.string().optional(),
        bytes: byteSizeSchema.optional(),
        source: z.string().optional(),
        changelog: z.union([z.array(z.string()), z.enum(['unreachable', 'missing', 'malformed', 'huge'])]).optional(),
        'requests-reboot': z.boolean().optional(),
        'stops-containers': z.boolean().optional(),
        older: z.array(z.string()).optional(),
        needs: z.array(z.string()).optional(),
        breaks: z.array(z.string()).optional(),
      })
      .transform(toSpecFields),
  ),
]);

const authoritySchema = z
  .strictObject({
    user: z.string().optional(),
    certificate: z.string().optional(),
    key: z.string().optional(),
    step: z.boolean().optional(),
    'drops-names': z.boolean().optional(),
    'adds-names': z.array(z.string()).optional(),
    left: timeSpanSchema.optional(),
    'is-new': z.boolean().optional(),
  })
  .transform(toSpecFields);
const tlsSchema = z
  .strictObject({
    certificate: z.string(),
    key: z.string(),
    names: z.array(z.string()).optional(),
    left: timeSpanSchema.optional(),
    'ignores-reloads': z.int().optional(),
    'requests-also': z.array(z.string()).optional(),
  })
  .transform(toSpecFields);

const nodeSchema = z.strictObject({
  authority: authoritySchema.optional(),
  tls: tlsSchema.optional(),
  address: z.string().optional(),
  addresses: z.array(z.string()).optional(),
  'second-address': z.string().optional(),
  votes: z.number().int().min(0).optional(),
  'boot-id': z.string().optional(),
  'crashed-boots': z.array(z.string()).optional(),
  'up-for': timeSpanSchema.optional(),
  pve: z.union([z.literal(8), z.literal(9)]).optional(),
  memory: byteSizeSchema.optional(),
  'other-memory': byteSizeSchema.optional(),
  arc: byteSizeSchema.optional(),
  cpus: z.number().int().min(1).optional(),
  'cpu-model': z.string().optional(),
  pending: packagesSchema.optional(),
  'new-kernel': z.string().optional(),
  'new-series': z.string().optional(),
  kernel: z.string().optional(),
  kernels: z.array(z.string()).optional(),
  'pinned-kernel': z.string().optional(),
  'pinned-for': timeSpanSchema.optional(),
  'grub-default': z.string().optional(),
  'block-devices': z.record(z.string(), z.string()).optional(),
  esps: z.array(z.string()).optional(),
  'esp-free-mib': z.number().nonnegative().optional(),
  'kernel-mib': z.number().nonnegative().optional(),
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
  'file-systems': z.record(z.string(), z.strictObject({ total: byteSizeSchema, free: byteSizeSchema }).transform(toSpecFields)).optional(),
  downloaded: z.record(z.string(), z.number().int().nonnegative()).optional(),
  zfs: z.enum(['absent', 'healthy', 'degraded']).optional(),
  unlocked: z.array(z.string().regex(/^(zfs|luks|secret-store) ./)).optional(),
  resilvering: z.array(z.string()).optional(),
  'zfs-pools': z.array(z.string()).optional(),
  'zfs-pools-lost-at-boot': z.array(z.string()).optional(),
  'redundant-storage': z.array(z.enum(['drbd', 'multipath', 'glusterfs', 'nvme'])).optional(),
  'resync-time': timeSpanSchema.optional(),
  'redundancy-failed': z.boolean().optional(),
  osds: z.array(z.number().int().min(0)).optional(),
  'failed-units': z.array(z.string()).optional(),
  links: z.array(z.string()).optional(),
  'corosync-links': z.number().int().min(1).optional(),
  'kernel-errors': z.array(z.string()).optional(),
  'sick-units': z.record(z.string(), z.string()).optional(),
  'missing-storages': z.array(z.string()).optional(),
  'storage-room': z.record(z.string(), z.strictObject({ total: byteSizeSchema, free: byteSizeSchema }).transform(toSpecFields)).optional(),
  'thin-metadata-percent': z.record(z.string(), z.number().min(0).max(100)).optional(),
  'thin-metadata-mib': z.record(z.string(), z.number().positive()).optional(),
  'thin-threshold': z.number().int().min(0).max(100).optional(),
  'thin-profile-threshold': z.record(z.string(), z.number().int().min(0).max(100)).optional(),
  'reboot-required': z.array(z.string()).optional(),
  'installed-after-boot': z.array(z.string()).optional(),
  'quick-boots': z.enum(['earned', 'lost']).optional(),
  'backup-job-failed': timeSpanSchema.optional(),
  hold: z.string().optional(),
  files: z.record(z.string(), z.string()).optional(),
  'blocked-commands': z.array(z.string()).optional(),
  proxlb: z.boolean().optional(),
  proxpatch: z.enum(['active', 'enabled', 'off']).optional(),
  clock: z.strictObject({ synchronised: z.boolean().optional(), 'offset-ms': z.number().optional() }).transform(toSpecFields).optional(),
  'ssh-port': z.number().int().min(1).max(65_535).optional(),
  login: z.enum(['works', 'host-key', 'refused']).optional(),
  off: z.boolean().optional(),
  'boot-time': timeSpanSchema.optional(),
  'shutdown-time': timeSpanSchema.optional(),
});

const workSchema = z.strictObject({
  task: z.string().optional(),
  writer: z.string().optional(),
  of: z.string(),
  after: timeSpanSchema.optional(),
  for: timeSpanSchema,
});
const osSchema = nodeSchema
  .pick({
    address: true,
    pending: true,
    held: true,
    'blocked-commands': true,
    installed: true,
    unused: true,
    kernel: true,
    kernels: true,
    'failed-units': true,
    'file-systems': true,
    downloaded: true,
    files: true,
    unlocked: true,
    resilvering: true,
    'reboot-required': true,
    'installed-after-boot': true,
    removals: true,
  })
  .extend({
    system: z.enum(osNames).optional(),
    services: z.array(z.string()).optional(),
    containers: z.array(z.string()).optional(),
    'database-files': z.array(z.strictObject({ path: z.string(), age: timeSpanSchema.optional() }).transform(toSpecFields)).optional(),
    ephemeral: z.array(z.string().regex(/^(container|service|program) ./)).optional(),
    'started-by-hand': z.array(z.string()).optional(),
    failing: z.array(z.string()).optional(),
    hanging: z.array(z.string()).optional(),
    'loses-services': z.array(z.string()).optional(),
    'update-command': z
      .strictObject({
        for: timeSpanSchema.optional(),
        'exit-code': z.int().min(0).max(255).optional(),
        prints: z.array(z.string()).optional(),
        upgrades: z.enum(['all', 'without-pins']).optional(),
        unchanged: z.boolean().optional(),
        'is-idle': z.boolean().optional(),
        'updated-by': z.string().optional(),
        'requests-reboot': z.boolean().optional(),
        breaks: z.array(z.string()).optional(),
      })
      .transform(toSpecFields)
      .optional(),
    'hangs-once-upgraded': z.boolean().optional(),
    'answers-after': timeSpanSchema.optional(),
    product: z.enum(['pbs', 'omv']).optional(),
    stores: z.record(z.string(), z.string()).optional(),
    work: z.array(workSchema.transform(toSpecFields)).optional(),
    settings: z.array(z.string()).optional(),
    'changes-settings': z.array(z.string()).optional(),
    'renames-links': z.boolean().optional(),
    'also-at': z.array(z.string()).optional(),
    'old-samba': z.boolean().optional(),
    authority: authoritySchema.optional(),
    tls: tlsSchema.optional(),
    manager: z
      .strictObject({
        certificates: z
          .record(
            z.string(),
            z
              .strictObject({
                names: z.array(z.string()).optional(),
                left: timeSpanSchema.optional(),
                provider: z.string().optional(),
                'replaced-left': timeSpanSchema.optional(),
              })
              .transform(toSpecFields),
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
      .transform(toSpecFields)
      .optional(),
  });
const machineSchema = osSchema.extend({
  name: z.string().optional(),
  ...nodeSchema.pick({ 'boot-time': true, 'shutdown-time': true, login: true, off: true }).shape,
});

const storedBackupShape = {
  age: timeSpanSchema.optional(),
  storage: z.string().optional(),
  node: z.string().optional(),
  archive: byteSizeSchema.optional(),
  notes: z.string().optional(),
  protected: z.boolean().optional(),
  'by-proxroll': z.boolean().optional(),
};

const guestSchema = z.strictObject({
  inside: osSchema.transform(toSpecFields).optional(),
  kind: z.enum(['qemu', 'lxc']).optional(),
  name: z.string().optional(),
  on: z.string().optional(),
  addresses: z.array(z.string()).optional(),
  memory: byteSizeSchema.optional(),
  takes: byteSizeSchema.optional(),
  cores: z.number().int().min(1).optional(),
  status: z.enum(['running', 'stopped', 'paused']).optional(),
  template: z.boolean().optional(),
  tags: z.array(z.string()).optional(),
  pool: z.string().optional(),
  lock: z.string().optional(),
  'on-boot': z.boolean().optional(),
  storage: z.string().optional(),
  disk: byteSizeSchema.optional(),
  config: z.record(z.string(), z.string()).optional(),
  ha: z
    .strictObject({
      state: z.enum(['started', 'stopped', 'ignored', 'disabled']).optional(),
      failback: z.boolean().optional(),
      comment: z.string().optional(),
    })
    .optional(),
  'shutdown-time': z.union([z.literal('never'), timeSpanSchema]).optional(),
  'start-time': timeSpanSchema.optional(),
  'running-machine': z.string().optional(),
  'up-for': timeSpanSchema.optional(),
  backup: z
    .union([
      z.literal('none'),
      z
        .strictObject({
          ...storedBackupShape,
          failed: z.boolean().optional(),
          deleted: z.boolean().optional(),
          'of-destroyed': z.enum(['qemu', 'lxc']).optional(),
        })
        .transform(toSpecFields),
    ])
    .optional(),
  replicas: z
    .record(
      z.string(),
      z
        .strictObject({ age: timeSpanSchema.optional(), error: z.string().optional(), disabled: z.boolean().optional() })
        .transform(toSpecFields),
    )
    .optional(),
  'other-backups': z.array(z.strictObject(storedBackupShape).transform(toSpecFields)).optional(),
  archive: byteSizeSchema.optional(),
  'backup-time': timeSpanSchema.optional(),
  snapshots: z.array(z.string()).optional(),
  'zfs-snapshots': z.array(z.string()).optional(),
  'thick-data': byteSizeSchema.optional(),
  'without-snapshots': z.boolean().optional(),
  unavailable: z.record(z.string(), z.array(z.string())).optional(),
  damaged: z.boolean().optional(),
});

const storageSchema = z.strictObject({
  type: z.string().optional(),
  shared: z.boolean().optional(),
  content: z.string().optional(),
  nodes: z.array(z.string()).optional(),
  total: byteSizeSchema.optional(),
  used: byteSizeSchema.optional(),
  'served-by': z.number().int().optional(),
  'prune-backups': z.string().optional(),
  'max-protected-backups': z.number().int().min(0).optional(),
  'refuses-deletion': z.boolean().optional(),
  'alias-of': z.string().optional(),
  server: z.string().optional(),
});

const macSchema = z.string().regex(/^([0-9a-f]{2}:){5}[0-9a-f]{2}$/, 'must be a lower-case MAC address');
const deviceSchema = z.strictObject({
  type: z.enum(['udm', 'ugw', 'usw', 'uap']),
  name: z.string().optional(),
  model: z.string().optional(),
  uplink: macSchema.optional(),
  mesh: z.boolean().optional(),
  version: z.string().optional(),
  newer: z.string().optional(),
  state: z.number().int().optional(),
  'boot-time': timeSpanSchema.optional(),
  'never-returns': z.boolean().optional(),
  'is-deaf': z.boolean().optional(),
  'without-ssh': z.boolean().optional(),
  'ignores-orders': z.number().int().optional(),
  'loses-orders': z.number().int().optional(),
  'loses-answers': z.number().int().optional(),
});
const controllerSchema = z.strictObject({
  devices: z.record(macSchema, deviceSchema.transform(toSpecFields)),
  cables: z.record(z.string(), z.array(z.union([macSchema, z.literal('-')]))).optional(),
  'listed-links': z.number().int().min(0).optional(),
  site: z.string().optional(),
  'backup-age': timeSpanSchema.optional(),
  'reports-every': timeSpanSchema.optional(),
  'download-time': timeSpanSchema.optional(),
  'read-only': z.boolean().optional(),
  classic: z.boolean().optional(),
  'second-factor': z.boolean().optional(),
});

/** The parts of a world that a scenario may override. */
export const worldSchemaShape = {
  name: z.string().optional(),
  clustered: z.boolean().optional(),
  nodes: z
    .record(
      z.string().regex(/^[a-z\d]([a-z\d-]*[a-z\d])?$/i, 'must be a valid node name (letters, digits and hyphens)'),
      nodeSchema.transform(toSpecFields),
    )
    .optional(),
  guests: z.record(z.string().regex(/^[1-9]\d{2,8}$/, 'must be a VMID (100 to 999999999)'), guestSchema.transform(toSpecFields)).optional(),
  storages: z.record(z.string(), storageSchema.transform(toSpecFields)).optional(),
  machines: z.record(z.string(), machineSchema.transform(toSpecFields)).optional(),
  controllers: z.record(z.string(), controllerSchema.transform(toSpecFields)).optional(),
  prometheus: z
    .strictObject({ at: z.string(), targets: z.array(z.string()), every: timeSpanSchema.optional() })
    .transform(toSpecFields)
    .optional(),
  alertmanager: z.string().optional(),
  mappings: z
    .record(
      z.string(),
      z.strictObject({
        kind: z.enum(['pci', 'usb', 'dir']),
        nodes: z.array(z.string()),
        live: z.boolean().optional(),
        path: z.string().optional(),
      }),
    )
    .optional(),
  networks: z.record(z.string(), z.array(z.string())).optional(),
  rejections: z
    .union([
      z.literal('damaged'),
      z.array(z.strictObject({ package: z.string(), version: z.string(), reason: z.string().optional(), machine: z.string().optional() })),
    ])
    .optional(),
  routes: z
    .array(
      z.strictObject({ through: z.int().optional(), to: z.string(), from: z.array(z.string()).optional(), hidden: z.boolean().optional() }),
    )
    .optional(),
  'host-names': z.array(z.strictObject({ name: z.string(), address: z.string() })).optional(),
  'other-hosts': z.array(z.string()).optional(),
  'state-files': z.record(z.string(), z.string()).optional(),
  crs: z.string().optional(),
  'backup-jobs': z
    .array(
      z
        .strictObject({
          storage: z.string(),
          after: timeSpanSchema,
          every: timeSpanSchema.refine((ms) => ms >= 60_000, 'must be at least a minute').optional(),
          schedule: z.string().optional(),
          node: z.string().optional(),
          vmids: z.array(z.number().int()).optional(),
          exclude: z.array(z.number().int()).optional(),
        })
        .transform(toSpecFields),
    )
    .optional(),
  'migration-network': z.string().optional(),
  'link-mbit': z.number().int().min(1).optional(),
  'kernel-noise': z.boolean().optional(),
  'max-workers': z.number().int().min(1).max(64).optional(),
  quorum: z
    .strictObject({
      'two-node': z.boolean().optional(),
      qdevice: z
        .strictObject({
          votes: z.number().int().min(0).optional(),
          connected: z.boolean().optional(),
          on: z.number().int().optional(),
          address: z.string().optional(),
        })
        .optional(),
    })
    .transform(toSpecFields)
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
            options: z.record(z.string(), z.string()).optional(),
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
      'healing-time': timeSpanSchema.optional(),
      monitors: z.array(z.string()).optional(),
      managers: z.array(z.string()).optional(),
      mds: z.array(z.string()).optional(),
      outdated: z.array(z.string()).optional(),
      'out-osds': z.array(z.number().int().min(0)).optional(),
      'crush-names': z.record(z.string(), z.string()).optional(),
      'group-flags': z.record(z.string(), z.array(z.string())).optional(),
      muted: z.array(z.string()).optional(),
      pools: z
        .record(
          z.string(),
          z
            .strictObject({ size: z.number().int().min(1), 'min-size': z.number().int().min(1), 'erasure-coded': z.boolean().optional() })
            .transform(toSpecFields),
        )
        .optional(),
      'rebalancing-time': timeSpanSchema.optional(),
    })
    .transform(toSpecFields)
    .optional(),
} as const;

const worldOverridesSchema = z.strictObject(worldSchemaShape);
export type WorldOverrides = z.infer<typeof worldOverridesSchema>;

/**
 * Parses and validates the text of a world file.
 *
 * @throws ScenarioFileError with the file, line and key of each problem.
 */
export function parseWorldFile(text: string, file: string): WorldSpec {
  return applyWorldOverrides({ nodes: {} }, parseYamlWithLines(text, file, worldOverridesSchema).said);
}

/** Applies overrides to a preset world. For a node, guest, storage or machine, only the listed fields are replaced. */
export function applyWorldOverrides(base: WorldSpec, diff: WorldOverrides): WorldSpec {
  const merged: Record<string, unknown> = { ...base };
  for (const [key, value] of Object.entries(diff)) {
    if (value === undefined) continue;
    const part = key.replace(/-(\w)/g, (_whole, letter: string) => letter.toUpperCase());
    merged[part] =
      key === 'nodes' || key === 'guests' || key === 'storages' || key === 'machines'
        ? mergeByName(base[key] ?? {}, value as object)
        : value;
  }
  return merged as unknown as WorldSpec;
}

function mergeByName(base: object, diff: object): object {
  const named = base as Record<string, object | undefined>;
  return { ...base, ...Object.fromEntries(Object.entries(diff).map(([name, value]) => [name, { ...named[name], ...(value as object) }])) };
}

/** The spec fields whose names are not simply the camel-case form of their YAML key. */
const fieldByYamlKey: Readonly<Record<string, string>> = {
  memory: 'memoryBytes',
  'other-memory': 'otherMemoryBytes',
  arc: 'arcBytes',
  takes: 'takesBytes',
  disk: 'diskBytes',
  archive: 'archiveBytes',
  'thick-data': 'thickDataBytes',
  'backup-time': 'backupMs',
  total: 'totalBytes',
  free: 'freeBytes',
  used: 'usedBytes',
  'boot-time': 'bootMs',
  'healing-time': 'healingMs',
  'resync-time': 'resyncMs',
  'rebalancing-time': 'rebalancingMs',
  'shutdown-time': 'shutdownMs',
  'start-time': 'startMs',
  'running-machine': 'runningMachine',
  'up-for': 'upForMs',
  'pinned-for': 'pinnedForMs',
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

function toSpecFields(fields: object): Record<string, unknown> {
  const camel = (key: string): string => fieldByYamlKey[key] ?? key.replace(/-(\w)/g, (_whole, letter: string) => letter.toUpperCase());
  return Object.fromEntries(
    Object.entries(fields)
      .filter(([, value]) => value !== undefined)
      .map(([key, value]) => [camel(key), value]),
  );
}
