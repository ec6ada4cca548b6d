/** Tells `proxroll check` which guests a rollback could not save, and what would help. Nothing is changed. */
import { isDeepStrictEqual } from 'node:util';
import { findMachineConfigByVmid, getGuestSettings, isGuestConfiguredForPatching } from '../../config/machine-settings.ts';
import type { Config } from '../../config/schema.ts';
import type { Runtime } from '../../engine/context/runtime.ts';
import { findSaveGap, findSaveOverrun, maxAutomaticSaveMs } from '../../gates/rollback/save-before-rollback.ts';
import type { ClusterState } from '../../model/cluster/cluster-state.ts';
import { resolveGuestSetting } from '../../model/guest-selectors/selected-setting.ts';
import { parseGuestSelector } from '../../model/guest-selectors/selector.ts';
import { formatGuestTitle, type GuestFacts } from '../../model/guests/guest.ts';
import { valueOrDefault } from '../../model/query-result.ts';
import { formatSuggestedFixes, type Finding, type SuggestedFix } from '../../model/run/finding.ts';
import { formatShortList, pluralize } from '../../model/text/format.ts';
import { measureSave } from '../../stages/os-patching/saved-state/measure-save.ts';
import { predictRollbackSave } from '../../stages/os-patching/saved-state/plan-save.ts';
import { suggestSetting } from '../../stages/os-patching/snapshots/snapshot-support.ts';
import { listTightStorages } from '../../stages/os-patching/storage/backup-size.ts';
import { chooseGuestStorage } from '../config-suggest/snapshot-or-backup.ts';
import { quoteName } from '../config-suggest/yaml-text.ts';

interface SaveGap {
  readonly title: string;
  readonly why: string;
  readonly fix: SuggestedFix;
}

/** Guests that the same change would help share a finding. */
export async function checkRollbackSaves(cluster: ClusterState, runtime: Runtime): Promise<readonly Finding[]> {
  const guests = valueOrDefault(cluster.guests, []).filter((guest) => getsSnapshot(guest, cluster, runtime.config));
  const gaps = (await Promise.all(guests.map((guest) => findGap(guest, cluster, runtime)))).flatMap((gap) => gap ?? []);
  const listAlike = ({ fix }: SaveGap): readonly SaveGap[] => gaps.filter((other) => isDeepStrictEqual(other.fix, fix));
  return gaps
    .filter((gap) => listAlike(gap)[0] === gap)
    .map((gap): Finding => {
      const alike = listAlike(gap);
      const [titles, reasons] = [alike.map(({ title }) => title), [...new Set(alike.map(({ why }) => why))]];
      const who = titles.length === 1 ? titles.join() : pluralize(titles.length, 'guest');
      return {
        check: 'backups',
        severity: 'warning',
        subject: 'cluster',
        headline: `${who} cannot be saved before a rollback, which would lose the latest changes`,
        evidence: `${titles.length === 1 ? '' : `${formatShortList(titles)}: `}${reasons.slice(0, 3).join('; ')}`,
        advice: formatSuggestedFixes([gap.fix]),
        ...(gap.fix.lines === undefined ? {} : { fixes: [gap.fix] }),
        ...(titles.length === 1 ? {} : { guests: titles }),
      };
    });
}

/** A guest with a bind mount has no snapshot, and its plan says what protects it instead. Other checks report a node that is offline. */
function getsSnapshot(guest: GuestFacts, { nodes }: ClusterState, config: Config): boolean {
  if (guest.template || !guest.config.known || guest.config.value.volumes.some(({ use }) => use === 'bind-mount')) return false;
  if (!nodes.some(({ name, host }) => name === guest.node && host.answered)) return false;
  return isGuestConfiguredForPatching(config, guest) && getGuestSettings(config, guest).snapshot !== false;
}

async function findGap(guest: GuestFacts, cluster: ClusterState, runtime: Runtime): Promise<SaveGap | undefined> {
  const [title, settings] = [formatGuestTitle(guest), getGuestSettings(runtime.config, guest)];
  // The full plan of a save also lists the guest's backups, which would take a second for each guest.
  const save = await measureSave(guest, await predictRollbackSave(guest, settings, cluster, runtime), cluster, runtime);
  // Only an automatic rollback goes on without a slow save.
  const overrun = settings.snapshot === 'keep' ? undefined : findSaveOverrun(save, maxAutomaticSaveMs);
  if (overrun !== undefined)
    return {
      title,
      why: overrun,
      fix: { how: `to leave its rollback to you, with time for the save, ${suggestSetting(guest, 'snapshot: keep', runtime.config)}` },
    };
  const why = findSaveGap(save);
  if (why === undefined) return undefined;
  if (save.kind === 'none') return { title, why, fix: await suggestStorage(guest, cluster, runtime) };
  return { title, why, fix: { how: 'turn on Backup for that volume in Proxmox VE' } };
}

async function suggestStorage(guest: GuestFacts, cluster: ClusterState, runtime: Runtime): Promise<SuggestedFix> {
  const { config } = runtime;
  const { backup } = getGuestSettings(config, guest);
  const unsuitable = [...(await listTightStorages(guest, cluster, runtime)), ...(typeof backup === 'string' ? [backup] : [])];
  const storage = chooseGuestStorage(guest, unsuitable, { cluster, config, jobs: [] });
  if (storage === undefined) return { how: `give ${guest.node} a storage with room for backups, and name it in the setting backup` };
  const setting = `backup: ${quoteName(storage)}`;
  const entry = backup === undefined ? findSnapshotEntry(guest, config) : undefined;
  if (entry === undefined) return { how: suggestSetting(guest, setting, config) };
  // A name, tag or pool may contain dots, so an appended line cannot add a setting to its entry.
  if (!['vmid', 'type', 'all'].includes(parseGuestSelector(entry)?.kind ?? '')) return { how: `set ${setting} in guests.patch.${entry}` };
  return { how: `save to storage ${storage}`, lines: [`guests.patch.${entry}.${setting}`] };
}

/** Returns the key of the entry under `guests.patch` that turns the guest's snapshot on. */
function findSnapshotEntry(guest: GuestFacts, config: Config): string | undefined {
  if (findMachineConfigByVmid(config, guest.vmid) !== undefined) return undefined;
  const entry = resolveGuestSetting(config.guests.patch, guest, (own) => (typeof own === 'object' ? own.snapshot : undefined));
  return entry.kind === 'set' ? entry.selector : undefined;
}
