/** Reads and edits a guest's configuration as text, so that a restore keeps every line that proxroll does not understand. */
import { parseGuestConfig } from '../../../clients/proxmox/guests/guest-config.ts';
import { getPropertyStringUnnamedValue } from '../../../clients/proxmox/guests/property-string.ts';
import { isInBackup } from '../../../model/guests/backup.ts';
import type { GuestKind } from '../../../model/guests/guest.ts';
import type { RestoreConfig, RestoredResources } from '../../../model/guests/guest-restore.ts';

const volumeKeyPattern = /^(rootfs|(mp|unused|ide|sata|scsi|virtio|efidisk|tpmstate)\d+)$/;

/** Only a line feed ends a line. A regular expression's `m` flag would also end it at U+2028, which a value may hold. */
function splitSections(text: string): readonly string[] {
  return text.split(/(?<=^|\n)\[/);
}

function listCurrentLines(text: string): readonly string[] {
  const [current = ''] = splitSections(text);
  return current.split('\n').filter((line) => line.trim() !== '');
}

function listPendingLines(text: string): readonly string[] {
  const pending = splitSections(text).find((section) => /^(PENDING|pve:pending)\]/.test(section));
  return pending?.split('\n').slice(1) ?? [];
}

/** A comment has the empty key. */
function getKey(line: string): string {
  return /^[A-Za-z][\w.-]*(?=\s*[:=])/.exec(line)?.[0] ?? '';
}

/** Returns a setting of the current section, which precedes the snapshots and the pending changes. */
export function findSetting(text: string, key: string): string | undefined {
  return listCurrentLines(text)
    .find((line) => getKey(line) === key)
    ?.slice(key.length + 1)
    .trim();
}

export function findVolume(text: string, key: string): string | undefined {
  const value = findSetting(text, key) ?? '';
  return getPropertyStringUnnamedValue(value, /^(rootfs|mp)/.test(key) ? 'volume' : 'file');
}

/** Lists the options of a volume, such as `mp=/data`, without the volume itself. */
export function listVolumeOptions(text: string, key: string): readonly string[] {
  return (findSetting(text, key) ?? '').split(',').filter((part) => /^(?!volume=|file=)[\w-]+=/.test(part));
}

/** Returns true if any section names the volume. */
export function mentionsVolume(text: string, volume: string): boolean {
  return text.split(/[\s,=]/).includes(volume);
}

export function parseRestoreConfig(kind: GuestKind, text: string): RestoreConfig {
  const lines = listCurrentLines(text);
  const { volumes, snapshots = [] } = parseGuestConfig(kind, text.split('\n'));
  const networkCards = lines.filter((line) => /^net\d+$/.test(getKey(line))).join(' ');
  return {
    volumes,
    snapshots,
    isProtected: /^(1|on|yes|true)$/i.test(findSetting(text, 'protection') ?? ''),
    hasPendingVolumes: listPendingLines(text).some((line) => volumeKeyPattern.test(getKey(line))),
    macs: networkCards.toLowerCase().match(/(?<==)(?:[\da-f]{2}:){5}[\da-f]{2}/g) ?? [],
    otherSettings: lines.filter((line) => getKey(line) !== '' && !volumeKeyPattern.test(getKey(line))),
  };
}

const hostKeyPattern = /^(lxc\..*|hookscript|args|(dev|usb|hostpci|virtiofs|parallel|rng)\d+)$/;

/** @param archived - The configuration in the backup `archive`. */
export function listRestoredResources(kind: GuestKind, archive: string, archived: string): RestoredResources {
  const { volumes, bridges } = parseGuestConfig(kind, archived.split('\n'));
  const hostVolumes = volumes.filter(({ storage, use }) => storage === undefined && use !== 'iso');
  const hostSettings = listCurrentLines(archived).filter((line) => hostKeyPattern.test(getKey(line)) || /^serial\d+: \//.test(line));
  const restored = volumes.filter(({ key, use }) => use === 'cloud-init' || listArchivedKeys(kind, archived).includes(key));
  return {
    storages: [...new Set([archive.replace(/:.*/, ''), ...restored.flatMap(({ storage }) => storage ?? [])])],
    bridges,
    hostKeys: [...new Set([...hostVolumes.map(({ key }) => key), ...hostSettings.map(getKey)])],
    isPrivileged: kind === 'lxc' && findSetting(archived, 'unprivileged') !== '1',
  };
}

/** Lists the keys of the volumes whose data is in a backup. vzdump adds a comment for each to the configuration of a VM. */
export function listArchivedKeys(kind: GuestKind, archived: string): readonly string[] {
  if (kind === 'qemu') return [...archived.matchAll(/(?<=^|\n)#qmdump#map:([a-z]+\d+):/g)].map(([, key = '']) => key);
  return parseGuestConfig(kind, archived.split('\n')).volumes.flatMap((volume) => (isInBackup(kind, volume) ? volume.key : []));
}

export interface ConfigTexts {
  /** The configuration in the backup. */
  readonly archived: string;
  /** The guest's configuration when the restore began. */
  readonly present: string;
  /** What Proxmox VE has written at the end of its restore. */
  readonly extracted: string;
}

function isNote(line: string): boolean {
  return line.startsWith('#') || getKey(line) === 'description';
}

/** Lists the keys of the settings that a restore changes, and of the pending changes that it drops. Their values may be secrets. */
export function listRevertedKeys(
  { archived, present }: Omit<ConfigTexts, 'extracted'>,
  replacedKeys: readonly string[],
): readonly string[] {
  const pending = listPendingLines(present).flatMap((line) =>
    getKey(line) === 'delete' ? (line.match(/(?<=[\s,;!])[a-z][\w.-]*/g) ?? []) : getKey(line),
  );
  const read = (text: string, key: string): string =>
    (replacedKeys.includes(key)
      ? [...listVolumeOptions(text, key)].sort()
      : listCurrentLines(text).filter((line) => getKey(line) === key)
    ).join('\n');
  const changed = [...listCurrentLines(present), ...listCurrentLines(archived)]
    .map(getKey)
    .filter((key) => (replacedKeys.includes(key) || !volumeKeyPattern.test(key)) && read(archived, key) !== read(present, key));
  return [...new Set([...changed, ...pending])].filter((key) => !['', 'description', 'lock', 'parent', 'vmgenid'].includes(key)).sort();
}

/**
 * Builds the configuration of a restored guest. It has the backup's settings, the new volumes for `replacedKeys`, and the notes and every
 * other volume as they are at present. A VM keeps the new `vmgenid`, which tells it that it has gone back in time.
 *
 * @returns `undefined` unless Proxmox VE has made a new volume for each of those keys.
 */
export function buildRestoredConfig({ archived, present, extracted }: ConfigTexts, replacedKeys: readonly string[]): string | undefined {
  const volumeLines = new Map(
    listCurrentLines(present).flatMap((line) => (volumeKeyPattern.test(getKey(line)) ? [[getKey(line), line]] : [])),
  );
  for (const key of replacedKeys) {
    const volume = findVolume(extracted, key);
    if (volume === undefined || mentionsVolume(present, volume)) return undefined;
    volumeLines.set(key, `${key}: ${[volume, ...listVolumeOptions(archived, key)].join(',')}`);
  }
  const generation = findSetting(extracted, 'vmgenid');
  const lines = listCurrentLines(archived).flatMap((line) => {
    const key = getKey(line);
    if (isNote(line) || key === 'lock' || key === 'parent') return [];
    if (key === 'vmgenid' && generation !== undefined) return `vmgenid: ${generation}`;
    return volumeKeyPattern.test(key) ? (volumeLines.get(key) ?? []) : line;
  });
  // Proxmox VE sorts the keys, and puts LXC's own settings last.
  for (const [key, line] of volumeLines) {
    if (lines.includes(line)) continue;
    const next = lines.findIndex((other) => getKey(other) > key || getKey(other).startsWith('lxc.'));
    lines.splice(next === -1 ? lines.length : next, 0, line);
  }
  return `${[...listCurrentLines(present).filter(isNote), ...lines].join('\n')}\n`;
}
