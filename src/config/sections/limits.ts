/** Defines the settings under `limits`, `deadlines` and `attempts`. */
import { z } from 'zod';
import { integerKey, unlimited } from './key-builders.ts';

const minutesKey = (defaultValue: number, description: string) => integerKey(defaultValue, 1, 1440, `${description}, in minutes.`);
const attemptsKey = (defaultValue: number, description: string) => integerKey(defaultValue, 1, 20, `${description}.`);

export const limitsSchema = z
  .strictObject({
    root_used_percent: integerKey(
      90,
      1,
      100,
      'The maximum usage of the root file system, in percent. A machine that is above it is not patched.',
    ),
    boot_free_mib: integerKey(200, 0, unlimited, 'Free space needed in `/boot` and on the EFI partition for a new kernel, in MiB.'),
    pool_free_mib: integerKey(
      1024,
      0,
      unlimited,
      'Free space that the storage under a guest must have in addition to its upgrade, in MiB. Otherwise the guest is not patched. 0 turns the check off.',
    ),
    memory_reserve_percent: integerKey(10, 0, 90, 'The percentage of memory that must stay free on a node when guests migrate to it.'),
    copied_disks_gib: integerKey(
      100,
      1,
      unlimited,
      'The maximum total size of the local disks that `migrate-with-disks` copies for one guest, in GiB.',
    ),
    replica_age_minutes: integerKey(
      60,
      1,
      unlimited,
      'A replica that is older than this many minutes is synced before its guest migrates to it. If its replication job is failing, the guest cannot migrate there.',
    ),
    clock_offset_ms: integerKey(
      2000,
      100,
      unlimited,
      'How far the clocks of two nodes may differ, in milliseconds. The HA manager complains about 2 s or more.',
    ),
    failed_nodes: integerKey(
      0,
      0,
      unlimited,
      'How many nodes may be skipped because they could not be emptied, before a run that you have started pauses. The timer goes on in any case. A node that is half patched or does not come back always pauses the run.',
    ),
    guests_at_once: z
      .union([z.literal('auto'), z.int().min(1).max(16)])
      .default('auto')
      .describe(
        'How many guests are patched at the same time. The run starts with one guest and doubles the number as they succeed. With `auto` it ends at 4. For unrelated containers with an automatic rollback it ends at 8, and those that are only being watched do not count. VMs always restart one at a time.',
      ),
    moves_at_once: integerKey(
      2,
      1,
      16,
      'The maximum number of guests that migrate off a node, or back to it, at once. The total, including HA migrations, never exceeds `max_workers` in datacenter.cfg.',
    ),
    moves_per_target: integerKey(
      2,
      1,
      16,
      'The maximum number of guests that migrate to one node at once, including HA migrations. `max_workers` applies here too.',
    ),
    extra_moves: integerKey(
      2,
      0,
      16,
      'How many more guests may leave or return at once if they send no data: shutdowns, and containers on shared storage. Unless this is 0, shutdowns may also use as many workers as Proxmox VE does before a reboot. `max_workers` applies here too. If you set `moves_at_once` or `moves_per_target`, the default is 0.',
    ),
  })
  .prefault({})
  .describe('Limits and thresholds.');

const writtenLimitsSchema = z.looseObject({ limits: z.record(z.string(), z.unknown()) });

/** Turns `extra_moves` off in an unvalidated configuration that limits moves and does not mention it, so that the written limit holds. */
export function applyWrittenMoveLimits(written: unknown): unknown {
  const { limits } = writtenLimitsSchema.safeParse(written).data ?? {};
  if (limits === undefined || (limits['moves_at_once'] ?? limits['moves_per_target']) === undefined) return written;
  return { ...(written as object), limits: { extra_moves: 0, ...(written as { readonly limits: object }).limits } };
}

export const deadlinesSchema = z
  .strictObject({
    refresh: minutesKey(10, 'Timeout for `apt-get update`'),
    fetch: minutesKey(60, 'Timeout for downloading packages'),
    maintenance: minutesKey(10, 'Timeout for the HA manager to put a node into maintenance mode, or take it out'),
    drain: minutesKey(
      120,
      'Timeout for moving all guests off a node; also the longest wait for a backup, another task or Ceph rebalancing that delays a node or a scheduled run',
    ),
    guest: minutesKey(
      30,
      'Timeout for moving, stopping or starting one guest (extended to at least 50 s per GB of memory, and likewise for its disks)',
    ),
    upgrade: minutesKey(120, 'Timeout for `apt-get dist-upgrade`'),
    update: minutesKey(
      20,
      "Time for which an application's updater or an `update` command may be idle before it is stopped. One that keeps working gets twelve times that",
    ),
    reboot: minutesKey(30, 'Timeout for a node to reboot and respond again'),
    run: integerKey(1440, 1, 43_200, 'Time after which a run does not begin work on another node (pauses are not counted), in minutes.'),
    rejoin: minutesKey(
      20,
      'Timeout for a node to become healthy after booting (cluster, services, storage, HA and Ceph; starting its guests is not counted), and for a patched guest or machine to start its services',
    ),
  })
  .prefault({})
  .describe('How long a step may take before it counts as failed.');

export const attemptsSchema = z
  .strictObject({
    refresh: attemptsKey(3, 'Attempts for `apt-get update`'),
    fetch: attemptsKey(3, 'Attempts for downloading packages'),
    guest: attemptsKey(
      2,
      'Attempts to migrate a guest off its node (with a different target each time, if possible), and to live-migrate it back',
    ),
    upgrade: attemptsKey(3, 'Attempts for `apt-get dist-upgrade` while dpkg is locked; any other failure is not retried automatically'),
    reboot: attemptsKey(3, 'Attempts for the reboot command, if the node did not reboot'),
    other: attemptsKey(3, 'Number of attempts for all other steps, which are safe to repeat'),
  })
  .prefault({})
  .describe(
    'How many times a step is tried before it counts as failed. Before each retry, proxroll checks whether the step already took effect. Retries are logged.',
  );
