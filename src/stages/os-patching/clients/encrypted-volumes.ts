/** Finds out which of a guest's volumes their node encrypts. Source: `man zfsprops`, `man lsblk`, and storage.cfg in `man pvesm`. */
import { assertNotCliOption, commandTimeoutsMs, readOnlyCommand } from '../../../clients/core/command.ts';
import { createUnparsableOutputError, nonEmptyLines, textQuery, type Query } from '../../../clients/core/query.ts';

/**
 * Prints each volume that is in an encrypted ZFS dataset, or whose pool, volume group or folder has a dm-crypt device below it. It fails
 * if that cannot be read. What a storage server or the guest itself encrypts is not visible here.
 *
 * Its arguments are the root folder and the volume IDs. It reads storage.cfg itself, because `pvesm path` takes a second.
 */
export const encryptedVolumesScript = String.raw`config=$1/etc/pve/storage.cfg
has_crypt=$(grep -hs '^CRYPT-' "$1"/sys/block/dm-*/dm/uuid)
shift
setting() { awk -v id="$storage" -v key="$1" '/^[a-z]+:/ { is = $2 == id; if (is && key == "type") print $1 } is && $1 == key { print $2 }' "$config"; }
devices() {
  for device; do
    case $device in /dev/*) layers=$(lsblk -nslo TYPE "$device") || exit; case $layers in *crypt*) return 0 ;; esac ;; esac
  done
  return 1
}
dataset() {
  cipher=$(zfs get -H -o value encryption "$1" 2>&1) || case $cipher in *"invalid property"*) cipher=off ;; *) echo "$cipher" >&2; exit 1 ;; esac
  [ "$cipher" = off ] || return 0
  [ -n "$has_crypt" ] || return 1
  members=$(zpool list -HPv -o name "${'$'}{1%%/*}") || exit
  devices $members
}
group() { [ -n "$has_crypt" ] || return 1; members=$(vgs --noheadings -o pv_name "$1") || exit; devices $members; }
folder() {
  mount=$(findmnt -nvfo FSTYPE,SOURCE -d backward -T "$1") || { echo "cannot find the mount of $1" >&2; exit 1; }
  source=${'$'}{mount##* }
  case $mount in zfs\ *) dataset "$source" ;; *) [ -n "$has_crypt" ] && devices "$source" ;; esac
}
[ -r "$config" ] || config=/dev/null
for volume; do
  storage=${'$'}{volume%%:*} name=${'$'}{volume#*:}
  case $(setting type):$storage in
    zfspool::*) dataset "$(setting pool)/${'$'}{name##*/}" ;;
    lvm::* | lvmthin::*) group "$(setting vgname)" ;;
    dir::* | btrfs::*) folder "$(setting path)" ;;
    :local) folder /var/lib/vz ;;
    :*) echo "storage $storage is not in $config" >&2; exit 1 ;;
    *) false ;;
  esac && echo "$volume"
done
exit 0`;

export function encryptedVolumesQuery(volumes: readonly string[]): Query<readonly string[]> {
  const args = ['encrypted-volumes', '/', ...volumes.map(assertNotCliOption)];
  return textQuery(readOnlyCommand(commandTimeoutsMs.zpool, 'sh', '-c', encryptedVolumesScript, ...args), (text, source) => {
    const lines = nonEmptyLines(text);
    if (lines.every((line) => volumes.includes(line))) return lines;
    throw createUnparsableOutputError(source, 'a list of volumes', text);
  });
}
