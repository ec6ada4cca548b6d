/** Warns if a plan's backups may not fit or be incomplete, or if earlier copies are in their way. */
import { buildNodeConnectionTarget } from '../../../clients/core/command.ts';
import { readMachineRecords } from '../../../engine/records/record-store.ts';
import type { Runtime } from '../../../engine/context/runtime.ts';
import { findNewest, hasAmpleBackupSpace, sumBackedUpBytes } from '../../../gates/backups/backup-before-update.ts';
import { findCopyPileUp } from '../copies/retention-policy.ts';
import type { ClusterState, StorageFacts } from '../../../model/cluster/cluster-state.ts';
import type { GuestFacts } from '../../../model/guests/guest.ts';
import type { Plan } from '../../../model/plan/plan.ts';
import { findPlannedBackup, takesSnapshot } from '../../../model/plan/protection.ts';
import { findMachineRecord } from '../../../model/records/machine-record.ts';
import { valueOrDefault } from '../../../model/query-result.ts';
import type { Finding } from '../../../model/run/finding.ts';
import { formatBytes, mib } from '../../../model/text/format.ts';
import { queryBackups } from './plan-backup.ts';
import { checkTemporarySpace } from './temporary-space.ts';
import { listExclusionWarnings } from './exclusion-warnings.ts';

interface BackupTarget {
  readonly row: StorageFacts;
  readonly guests: readonly GuestFacts[];
  /** The containers among them that vzdump first copies to a temporary folder. */
  readonly copied: readonly GuestFacts[];
}

export async function listBackupWarnings(
  plan: Plan,
  cluster: ClusterState,
  runtime: Pick<Runtime, 'ports' | 'config'>,
): Promise<readonly Finding[]> {
  const checks = listBackupTargets(plan, cluster).flatMap((target) => [
    checkTarget(target, cluster, runtime),
    checkTemporaryCopies(target, cluster, runtime),
  ]);
  return (await Promise.all([...checks, checkPileUps(plan, cluster, runtime), listExclusionWarnings(plan, cluster, runtime)])).flat();
}

/** The guest stays in the plan, because its turn first looks whether the copy can go by now. */
async function checkPileUps(
  { machines = [] }: Plan,
  cluster: ClusterState,
  { ports }: Pick<Runtime, 'ports'>,
): Promise<readonly Finding[]> {
  const turns = machines.filter((turn) => takesSnapshot(turn) || findPlannedBackup(turn) !== undefined);
  const records = turns.length === 0 ? [] : await readMachineRecords(ports.store, cluster);
  return turns.flatMap((turn): readonly Finding[] => {
    const { why, remedy = '' } =
      findCopyPileUp(findMachineRecord(records, turn.machine)?.copies ?? [], findPlannedBackup(turn)?.storage) ?? {};
    const headline = `${turn.machine} may get no snapshot or backup, and would then not be patched`;
    return why === undefined
      ? []
      : [{ check: 'backups', severity: 'warning', subject: turn.machine, headline, evidence: why, advice: remedy }];
  });
}

async function checkTemporaryCopies(
  { row, copied }: BackupTarget,
  { nodes, ownNode }: ClusterState,
  { ports: { shell } }: Pick<Runtime, 'ports'>,
): Promise<readonly Finding[]> {
  const findings: Finding[] = [];
  for (const guest of copied) {
    const host = buildNodeConnectionTarget(nodes.find(({ name }) => name === guest.node) ?? { name: guest.node }, ownNode);
    findings.push(...(await checkTemporarySpace(guest, row, { shell, host })));
  }
  return findings;
}

/** A storage that is not shared has its own space on each node. */
function listBackupTargets({ machines = [] }: Plan, { guests, storages }: ClusterState): readonly BackupTarget[] {
  const targets = new Map<string, BackupTarget>();
  for (const { backup, guest: planned } of machines.flatMap(({ steps }) => steps)) {
    if (backup === undefined) continue;
    const guest = valueOrDefault(guests, []).find(({ vmid }) => vmid === planned?.vmid);
    const row = valueOrDefault(storages, []).find(({ node, storage }) => node === guest?.node && storage === backup.storage);
    if (guest === undefined || row === undefined) continue;
    const key = row.shared ? row.storage : `${row.node}/${row.storage}`;
    const { guests: others = [], copied = [] } = targets.get(key) ?? {};
    targets.set(key, { row, guests: [...others, guest], copied: backup.freeze === 'copy' ? [...copied, guest] : copied });
  }
  return [...targets.values()];
}

async function checkTarget(
  { row, guests }: BackupTarget,
  cluster: ClusterState,
  { ports, config }: Pick<Runtime, 'ports' | 'config'>,
): Promise<readonly Finding[]> {
  const { node, storage, shared, plugin, capacity } = row;
  if (capacity === undefined) return [];
  const reserveBytes = config.limits.pool_free_mib * mib;
  const share = { ...row, capacity: { ...capacity, freeBytes: (capacity.freeBytes - reserveBytes) / guests.length } };
  // A listing takes a second, and may spin up a disk.
  if (guests.every((guest) => guest.config.known && hasAmpleBackupSpace(share, guest.config.value, 0))) return [];
  let neededBytes = reserveBytes;
  for (const guest of guests) {
    // An unreadable listing counts as an empty one. The guest's own turn reports it.
    const existing = valueOrDefault(await queryBackups(guest, storage, cluster, ports), []);
    // Proxmox Backup Server stores only what has changed, but lists the full size.
    if (plugin !== 'pbs' || existing.length === 0) neededBytes += findNewest(existing)?.bytes ?? sumBackedUpBytes(guest);
  }
  if (neededBytes <= capacity.freeBytes) return [];
  const need = Number.isFinite(neededBytes)
    ? `they may need ${formatBytes(neededBytes)}, judging by their last sizes, or by its disks for a guest's first backup`
    : 'the size of a disk is unknown';
  return [
    {
      check: 'backups',
      severity: 'warning',
      subject: shared ? 'cluster' : node,
      headline: `the planned backups may not all fit on storage ${storage}, so guests may be skipped`,
      evidence: `it has ${formatBytes(capacity.freeBytes)} free, and ${need}`,
      advice: `free space on storage ${storage}, or name another storage in the setting backup`,
    },
  ];
}
