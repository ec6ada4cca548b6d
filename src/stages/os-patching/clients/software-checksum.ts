/**
 * Prints a checksum of a machine's packages, container images and program files, which shows whether an `update` command has changed any.
 * Contents count and times do not, because many updaters download the same files again.
 *
 * It errs towards a change, because a change that is missed would lose its restore point. For the same reason it fails if it takes too long.
 * Mounts outside the usual places of programs are skipped, because they hold data, often on disks that sleep.
 */
const programSuffixes = 'so so.* jar war dll php py js mjs cjs rb pl pm lua sh beam wasm html css snap version'.split(' ');
const programNames = [...programSuffixes.map((suffix) => `*.${suffix}`), 'version', 'version.*', 'package.json'];
const skippedPaths = ['tmp', 'var/tmp', 'var/log', 'var/lib/docker', 'var/lib/containerd', 'var/lib/containers', 'var/lib/proxroll-update'];
const timeoutS = 90;

/** Its argument is the root of the file system, with a trailing slash. */
export const softwareChecksumScript = String.raw`root=$1
if [ "$2" != list ]; then
  { timeout ${timeoutS} sh "$0" "$root" list || echo incomplete; } 2>/dev/null | sort >"$0.list" || exit 1
  ! grep -qx incomplete "$0.list" && cksum <"$0.list"
  status=$?; rm -f "$0.list"; exit $status
fi
cksum "$root"var/lib/dpkg/status "$root"lib/apk/db/installed
for engine in docker podman; do
  command -v $engine >/dev/null || continue
  $engine images --quiet --no-trunc
  $engine inspect --format '{{.Image}}' $($engine ps --all --quiet)
done
{ echo "$root"; awk -v root="$root" '$3 ~ /^(ext.|xfs|zfs|btrfs|f2fs)$/ && $2 ~ "^" root "(opt|srv|home|root|usr|var)(/|$)" && $2 !~ /\/var\/lib\/(docker|container)/ { print $2 }' /proc/mounts; } |
  while read -r folder; do
    find "$folder" -xdev -type d \( ${skippedPaths.map((path) => `-path "$root"${path}`).join(' -o ')} -o -name .git -o -name .cache -o -name cache \) -prune -o \
      -type l -exec stat -c %N {} + -o -type f \( -perm -100 ${programNames.map((name) => `-o -iname '${name}'`).join(' ')} \) -exec cksum {} +
  done | grep .`;
