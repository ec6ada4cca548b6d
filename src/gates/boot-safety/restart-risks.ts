/**
 * Says what a restart would not bring back, for a node, a guest or another machine. The restart waits while any finding is blocking: for a
 * missing driver or disk, for storage that is being rebuilt, for an ISO image that is out of reach, for the owner's consent to a lock,
 * for a suspect update, and for whatever could not be started again.
 */
import type { StorageFacts } from '../../model/cluster/cluster-state.ts';
import { describeZfsPoolProblem, type ZfsPoolFacts } from '../../model/cluster/node.ts';
import { secretStorePrograms } from '../../model/database-detection/data-servers.ts';
import type { GuestFacts } from '../../model/guests/guest.ts';
import { listUnlockedItems, restartRiskCheck, type RestartRiskFacts } from '../../model/restart-facts/restart-risks.ts';
import { formatSuggestedFixes, type Finding } from '../../model/run/finding.ts';
import { isArrayRebuilding, type UnlockedItem } from '../../model/storage/volume-state.ts';
import { formatShortList } from '../../model/text/format.ts';
import { posixQuote } from '../../model/text/posix-quote.ts';
import { cmd, rich } from '../../model/text/rich-text.ts';
import { describeUnreadableFact, listMissingDrivers, type DriverInput, type RestartRisk } from './missing-drivers.ts';
import type { UnlockSetting } from '../../config/unlock.ts';
import { listMissingDisks } from './missing-disks.ts';
import type { EphemeralWorkload } from '../../model/restart-facts/ephemeral-workloads.ts';
import type { SuspectUpdate } from '../../model/packages/suspect-update.ts';
import { describeSuspectRestart } from '../failure-limits/suspect-versions.ts';

export interface RestartRiskInput extends DriverInput {
  readonly unlock: UnlockSetting;
  readonly guest?: GuestFacts | undefined;
  readonly storages?: readonly StorageFacts[];
  /** The installed updates that have never run here, and that have failed elsewhere. */
  readonly suspects?: readonly SuspectUpdate[] | undefined;
}

export function assessRestartRisks(input: RestartRiskInput): readonly Finding[] {
  const risks = [
    ...listMissingDrivers(input),
    ...listMissingDisks(input.machine, input.facts.fstab ?? {}),
    ...listResilvers(input),
    ...listRebuilds(input),
    ...listLocks(input),
    ...listOfflineImages(input),
    ...listEphemeralRisks(input),
    describeSuspectRestart(input.machine, input.suspects ?? []) ?? [],
  ].flat();
  return risks.map((risk) => ({ check: restartRiskCheck, subject: input.machine, ...risk }));
}

/** A rollback restarts the guest too. It needs the same consent, ends the same workloads, and cannot be verified while a disk is locked. */
export function isRollbackLockedOut(facts: RestartRiskFacts, unlock: UnlockSetting['value']): boolean {
  if (facts.ephemeral?.known === true) return true;
  return unlock !== 'automatic' && listUnlockedItems(facts).some(({ kind }) => unlock === undefined || kind !== 'secret-store');
}

export function describeResilver(machine: string, pool: ZfsPoolFacts): RestartRisk {
  return {
    severity: 'blocker',
    headline: describeZfsPoolProblem(machine, pool),
    evidence: pool.evidence,
    advice: rich`wait for the resilver to finish; on ${machine}: ${cmd`zpool status ${posixQuote(pool.name)}`}`,
    passes: true,
  };
}

function listResilvers({ machine, facts: { zfs } }: RestartRiskInput): readonly RestartRisk[] {
  if (zfs === undefined) return [];
  if (!zfs.known) return [describeUnreadableFact(machine, `whether a ZFS pool of ${machine} is being resilvered`, zfs.why)];
  const pools = zfs.value.kind === 'unhealthy' ? (zfs.value.pools ?? []) : [];
  return pools.filter(({ condition }) => condition === 'healing').map((pool) => describeResilver(machine, pool));
}

function listRebuilds({ machine, facts: { mdArrays } }: RestartRiskInput): readonly RestartRisk[] {
  if (mdArrays === undefined) return [];
  if (!mdArrays.known) return [describeUnreadableFact(machine, `whether a RAID array of ${machine} is being rebuilt`, mdArrays.why)];
  return mdArrays.value.filter(isArrayRebuilding).map(({ name, work = '' }) => ({
    severity: 'blocker',
    headline: `array ${name} on ${machine} is being rebuilt`,
    evidence: work,
    advice: rich`wait for the rebuild to finish; on ${machine}: ${cmd`cat /proc/mdstat`}`,
    passes: true,
  }));
}

const lockDescriptions: Readonly<Record<UnlockedItem['kind'], (name: string) => string>> = {
  zfs: (name) => `the encrypted ZFS dataset ${name} needs its passphrase`,
  luks: (name) => `the LUKS volume ${name} needs its passphrase`,
  'secret-store': (name) => `${secretStorePrograms[name] ?? name} comes back sealed`,
};

function listLocks({ machine, role, facts, unlock }: RestartRiskInput): readonly RestartRisk[] {
  if (unlock.value === 'automatic') return [];
  const items = listUnlockedItems(facts);
  if (items.length === 0) {
    const unread = [facts.unlockedDatasets, facts.unlockedItems].find((result) => result?.known === false);
    if (unread?.known !== false || unlock.value === 'manual') return [];
    return [describeUnreadableFact(machine, `whether ${machine} must be unlocked after a restart`, unread.why)];
  }
  const guests =
    role === 'node' && items.some(({ kind }) => kind !== 'secret-store') ? '; guests stored there cannot start until then' : '';
  const lock = {
    headline: `somebody must unlock ${machine} after a restart`,
    evidence: `${formatShortList(items.map(({ kind, name }) => lockDescriptions[kind](name)))}${guests}`,
  };
  if (unlock.value === 'manual')
    return [{ ...lock, severity: 'warning', advice: 'unlock it as soon as it has restarted', needsUnlock: true }];
  const how = 'allow such restarts, with automatic instead of manual if it unlocks itself';
  const fixes = [
    unlock.replacesEntry === true ? { how: `${how}: change its entry to ${unlock.consent}` } : { how, lines: [unlock.consent] },
  ];
  return [{ ...lock, severity: 'blocker', advice: formatSuggestedFixes(fixes), fixes }];
}

/** A VM keeps running without its ISO image, but does not start. A node that reports no storage at all says nothing about this one. */
function listOfflineImages({ machine, guest, storages = [] }: RestartRiskInput): readonly RestartRisk[] {
  if (guest?.config.known !== true) return [];
  const active = storages.filter(({ node, available }) => available && node === guest.node).map(({ storage }) => storage);
  return guest.config.value.volumes.flatMap(({ key, use, storage }): readonly RestartRisk[] => {
    if (use !== 'iso' || storage === undefined || active.length === 0 || active.includes(storage)) return [];
    return [
      {
        severity: 'blocker',
        headline: `${machine} would not start again without its ISO image`,
        evidence: `the image in ${key} is on storage ${storage}, which is not available on ${guest.node}`,
        advice: rich`bring the storage back, or eject the image; on ${guest.node}: ${cmd`qm set ${guest.vmid} --${key} none,media=cdrom`}`,
      },
    ];
  });
}

const ephemeralTexts: Readonly<Record<EphemeralWorkload['kind'], { readonly origin: string; readonly remedy: string }>> = {
  container: { origin: 'was started with --rm', remedy: 'create the container with a restart policy instead of --rm' },
  service: { origin: 'is a transient unit', remedy: 'give the service a unit file' },
  program: { origin: 'was started from a login', remedy: 'run the program as a service' },
};

function listEphemeralRisks({ machine, facts: { ephemeral } }: RestartRiskInput): readonly RestartRisk[] {
  if (ephemeral === undefined) return [];
  if (!ephemeral.known) return [describeUnreadableFact(machine, `whether everything in ${machine} can be started again`, ephemeral.why)];
  const remedies = new Set(ephemeral.value.map(({ kind }) => ephemeralTexts[kind].remedy));
  return [
    {
      severity: 'blocker',
      headline: `${machine} runs something that could not be started again`,
      evidence: formatShortList(ephemeral.value.map(({ kind, name }) => `${kind} ${name} ${ephemeralTexts[kind].origin}`)),
      advice: `${formatShortList([...remedies])}, or stop it, or restart ${machine} yourself`,
      key: { kind: 'started-by-hand', names: [] },
    },
  ];
}
