/** Finds what a person has unlocked on a machine. No key, configuration or environment is printed. */
import type { UnlockedItem } from '../../model/storage/volume-state.ts';
import { commandTimeoutsMs, readOnlyCommand, splitCommandLineAtSpaces, withLargeOutputLimit } from '../core/command.ts';
import { matchOutputOrThrow, nonEmptyLines, rawQuery, textQuery, type Query } from '../core/query.ts';
import { forEachSecretStore } from './server-processes.ts';
import { isZfsUnavailable } from './zpool.ts';

/** Only an encryption root has a key location. One whose key is not loaded, such as a received backup, loses nothing in a restart. */
export const unlockedDatasetsQuery: Query<readonly UnlockedItem[]> = rawQuery(
  withLargeOutputLimit(
    readOnlyCommand(commandTimeoutsMs.zpool, ...splitCommandLineAtSpaces('zfs list -H -t filesystem,volume -o name,keylocation,keystatus')),
  ),
  (result, source, fail) => {
    if (isZfsUnavailable(result)) return [];
    if (result.exitCode !== 0) throw fail();
    return nonEmptyLines(result.stdout).flatMap((line): readonly UnlockedItem[] => {
      const [name, location, status] = matchOutputOrThrow(line, datasetRow, 'a dataset', source);
      return location === 'prompt' && status === 'available' ? [{ kind: 'zfs', name }] : [];
    });
  },
);

const datasetRow = /^(\w[\w.:/% -]{0,255})\t([^\t]+)\t(-|none|available|unavailable)$/;

const printIfSealedAfterRestart = String.raw`  echo "$words" | grep -qx -e -dev && continue
  [ "$2" != container ] && grep -qs ':/lxc/' "$process/cgroup" && continue
  tr '\0' '\n' <"$process/environ" | grep -E '^(VAULT|BAO)_SEAL_TYPE=.' | grep -qv shamir && continue
  echo "$words" | sed -n '/^--*config$/{n;p;}' | while read -r path; do
    case $path in /*) path=$process/root$path ;; *) path=$process/cwd/$path ;; esac
    grep -hsE '^[[:space:]]*seal[[:space:]]|"seal"[[:space:]]*:' "$path" "$path"/*.hcl "$path"/*.json
  done | grep -qv shamir || echo "secret-store $name"`;

/**
 * Prints a line for each open LUKS volume that has no key file, key script, TPM without a PIN or Clevis binding (`man crypttab`), and for
 * each Vault or OpenBao server without a `seal` that opens it. The servers in a node's containers are not the node's.
 *
 * Its arguments are the root folder, and `container` if the volumes in /sys belong to another machine.
 */
export const unlockedItemsScript = String.raw`cd "$1" || exit
[ "$2" = container ] || for dm in sys/block/dm-*; do
  grep -qs '^CRYPT-LUKS' "$dm/dm/uuid" && read -r name <"$dm/dm/name" || continue
  [ -e "etc/cryptsetup-keys.d/$name.key" ] && continue
  header=$(cryptsetup luksDump --disable-locks "/dev/$(ls "$dm/slaves")" 2>/dev/null | tr -d ' \t')
  case $header in *:clevis*) continue ;; *tpm2-pin:true*) ;; *:systemd-tpm2*) continue ;; esac
  case $(awk -v name="$name" '$1 == name { print $3 " " $4 }' etc/crypttab 2>/dev/null) in
    *decrypt_keyctl*) ;;
    /* | *keyscript=*) continue ;;
  esac
  echo "luks $name"
done
${forEachSecretStore(printIfSealedAfterRestart)}
exit 0`;

/** Ceph (by the UUID of a logical volume), LINSTOR and Kubernetes open their own volumes. */
const managedVolumePattern = /^(\w{6}(-\w{4}){5}-\w{6}$|ceph-|Linstor-Crypt-|pvc-|luks-rbd-)/;

function buildUnlockedItemsQuery(kind: 'host' | 'container'): Query<readonly UnlockedItem[]> {
  return textQuery(readOnlyCommand(commandTimeoutsMs.zpool, 'sh', '-c', unlockedItemsScript, 'unlocked', '/', kind), (text, source) =>
    [...new Set(nonEmptyLines(text))].flatMap((line): readonly UnlockedItem[] => {
      const [word, name] = matchOutputOrThrow(line, /^(luks|secret-store) (.{1,128})$/, 'an unlocked volume or store', source);
      return managedVolumePattern.test(name) ? [] : [{ kind: word === 'luks' ? 'luks' : 'secret-store', name }];
    }),
  );
}

export const unlockedItemsQuery = buildUnlockedItemsQuery('host');
export const containerUnlockedItemsQuery = buildUnlockedItemsQuery('container');
