/**
 * Writes, finds and deletes the streams of a save on ZFS. The scripts run as systemd units, so they contain no `${`, which systemd would
 * expand. Source: `man zfs-send`, `man zstream`.
 */
import { assertNotCliOption, commandTimeoutsMs, mutatingCommand, readOnlyCommand } from '../../../clients/core/command.ts';
import { matchOutputOrThrow, nonEmptyLines, textQuery, type Query } from '../../../clients/core/query.ts';
import { zfsSaveRoot, zfsSaveSnapshot, type ZfsSave } from '../../../model/guests/zfs-save.ts';
import type { Argv, ShellCommand } from '../../../ports/shell.ts';

const functions = `set -eu
umask 077
exists() { zfs list -H -o name "$1" >/dev/null 2>&1; }
get() { zfs get -Hp -o value "$1" "$2"; }
fail() { echo "error: $1" >&2; exit 1; }
drop_snapshots() { for v; do if exists "$v@${zfsSaveSnapshot}"; then zfs destroy "$v@${zfsSaveSnapshot}"; fi; done; }
drop_save() {
  for v; do
    save=$(dirname "$v")/$name
    if exists "$save"; then zfs destroy -r "$save"; fi
    rmdir "${zfsSaveRoot}/$save" 2>/dev/null || true
  done
}`;

/**
 * The stream of an encrypted volume is plain, so it is written only to a dataset with the volume's own key. A raw stream (`-w`) would hold
 * that key, and receiving it into a clone overwrites the origin's. After `zfs change-key`, that locks the guest's volume at the next boot.
 *
 * `-Lc` keeps the blocks as large and as compressed as they are on disk. The quota keeps the file from filling the pool.
 * `zstream` verifies each record's checksum, but exits with 0 at the first bad or missing one, so only its last record proves a whole file.
 */
const sendFunction = `send() {
  save=$(dirname "$1")/$name folder=${zfsSaveRoot}/$save
  file=$folder/$(basename "$1")@$from
  exists "$save" || zfs create -o "mountpoint=$folder" -o canmount=on -o readonly=off "$save"
  [ "$(get mounted "$save")" = yes ] || zfs mount "$save"
  chmod 700 "$folder"
  root=$(get encryptionroot "$1")
  [ "$root" = - ] || [ "$root" = "$(get encryptionroot "$save")" ] || fail "$1 is encrypted with another key than $save"
  room=$(($(get available "$(dirname "$1")") - reserve))
  [ "$room" -gt 0 ] || fail "$(dirname "$1") is out of space"
  zfs set "quota=$(($(get used "$save") + room))" "$save"
  zfs send -Lc -i "$1@$from" "$1@$to" >"$file.part" && sync "$file.part" || { rm -f "$file.part"; fail "the changes of $1 could not be written to $save, which may be out of space"; }
  zstream dump <"$file.part" | grep -q '^END checksum' || { rm -f "$file.part"; fail "the saved changes of $1 are damaged"; }
  mv "$file.part" "$file"
  sync "$folder"
  zfs set quota=none "$save"
}`;

const readArguments = 'name=$1 from=$2 to=$3 reserve=$4; shift 4';

/** Something on the node, such as its Samba server, can write to the volume of a stopped guest. */
const create = `drop_snapshots "$@"
drop_save "$@"
trap 'drop_snapshots "$@"; drop_save "$@"' EXIT
trap 'exit 1' TERM
for v; do zfs snapshot "$v@$to"; done
for v; do send "$v"; done
for v; do
  zpool sync "$(echo "$v" | cut -d/ -f1)"
  [ "$(get "written@$to" "$v")" = 0 ] || fail "something on the node has written to $v while the guest was stopped"
done
drop_snapshots "$@"
trap - EXIT`;

/** The arguments of each are the save's name, two snapshots, the bytes that must stay free, and the volumes' datasets. */
export const zfsSaveScripts = {
  create: [functions, sendFunction, readArguments, create].join('\n'),
  extend: [functions, sendFunction, readArguments, 'for v; do send "$v"; done'].join('\n'),
  delete: [functions, readArguments, 'drop_snapshots "$@"', 'drop_save "$@"'].join('\n'),
} as const;

export interface ZfsSaveTarget {
  readonly name: string;
  readonly datasets: readonly string[];
}

export function toZfsSaveTarget(name: string, { volumes }: ZfsSave): ZfsSaveTarget {
  return { name, datasets: volumes.map(({ dataset }) => dataset) };
}

function scriptArgv(script: string, { name, datasets }: ZfsSaveTarget, from = 'none', to = 'none', reserveBytes = 0): Argv {
  return ['sh', '-c', script, 'zfs-save', ...[name, from, to, `${Math.ceil(reserveBytes)}`, ...datasets].map(assertNotCliOption)];
}

/** Saves what the volumes have got since a snapshot. It leaves a whole save or nothing, unless the node loses power. */
export function createZfsSaveArgv(target: ZfsSaveTarget, from: string, reserveBytes: number): Argv {
  return scriptArgv(zfsSaveScripts.create, target, from, zfsSaveSnapshot, reserveBytes);
}

/** Adds the changes between two snapshots to a save, which then no longer needs the newer one. */
export function extendZfsSaveArgv(target: ZfsSaveTarget, from: string, to: string, reserveBytes: number): Argv {
  return scriptArgv(zfsSaveScripts.extend, target, from, to, reserveBytes);
}

/** Also removes what an interrupted save has left, and succeeds if there is nothing. */
export function deleteZfsSaveCommand(target: ZfsSaveTarget): ShellCommand {
  return mutatingCommand(commandTimeoutsMs.guestTool, ...scriptArgv(zfsSaveScripts.delete, target));
}

/** Lists the datasets of the saves below a storage's dataset, with their sizes. */
export function zfsSavesQuery(parent: string): Query<readonly { readonly name: string; readonly bytes: number }[]> {
  const options = ['-Hp', '-d1', '-t', 'filesystem', '-o', 'name,used'];
  return textQuery(readOnlyCommand(commandTimeoutsMs.guestTool, 'zfs', 'list', ...options, assertNotCliOption(parent)), (text, source) =>
    nonEmptyLines(text).flatMap((line) => {
      const [path, bytes] = matchOutputOrThrow(line, /^([^\t]+)\t(\d{1,20})$/, 'a dataset', source);
      const name = path.slice(parent.length + 1);
      return name.startsWith('proxroll-save-') ? [{ name, bytes: Number(bytes) }] : [];
    }),
  );
}
