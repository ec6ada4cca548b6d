/** Finds what may have been started in a way that leaves nothing to start it from again. Source: `man proc`, `man systemd-run`, `man docker-run`. */
import { listEphemeralWorkloads, type EphemeralCandidate, type EphemeralWorkload } from '../../model/restart-facts/ephemeral-workloads.ts';
import { commandTimeoutsMs, readOnlyCommand } from '../core/command.ts';
import { matchOutputOrThrow, nonEmptyLines, optionalQuery, textQuery, type CommandOutputOrigin, type Query } from '../core/query.ts';

/** Matches the cgroups of logins, with or without logind. `pct enter` gets `.lxc`. */
const loginCgroups = String.raw`:/\.lxc$|:/user\.slice/.*/(session|tmux-spawn)-[^/]*$|:/system\.slice/([^/]*\.slice/)?([a-z-]*getty|sshd?|dropbear|qemu-guest-agent)[@.][^/]*$`;

/**
 * Prints `KIND PID PARENT AGE LISTENS PROGRAM SCRIPT NAME` for the processes of logins, transient units, containers that are removed when
 * they stop, and the clients through which services run containers. Of a command line, which may hold a secret, it prints only the program
 * and the script. Ages come from one clock, because LXCFS replaces the uptime. Its argument is the root folder, and it works with BusyBox.
 */
export const ephemeralCandidatesScript = `cd "$1" || exit
set -f
start() { { read -r stat <"proc/$1/stat"; } 2>/dev/null && set -- \${stat##*) } && parent=$2 started=\${20}; }
search() { pattern=$1; set +f; set -- proc/[0-9]*/$2; set -f; grep -lsE -e "$pattern" "$@" | cut -d/ -f2; }
start self || exit
now=$started
sockets=$(ss -H -l -t -n -p 2>/dev/null | awk '$4 !~ /^(127\\.|\\[::1\\]|\\[::ffff:127\\.)/')
describe() {
  start "$2" || return
  case $sockets in *"pid=$2,"*) listens=1 ;; *) listens=0 ;; esac
  words=$({ tr '\\0' ' ' <"proc/$2/cmdline"; } 2>/dev/null | tr -c 'A-Za-z0-9 ./_+-' _ | awk '{
    for (i = 2; i <= NF && $i ~ /^-/; i++) {}
    isScript = $(i - 1) == "-m" || $i ~ /\\.([cm]?js|ts|py|php|rb|pl|jar|dll|sh)$/
    if (NF > 0) print substr($1, 1, 200), (isScript && i <= NF ? substr($i, 1, 200) : "-")
    exit
  }')
  echo "$1 $2 $parent $(((now - started) / 100)) $listens \${words:-- -} \${3:--}"
}
logins=$(search '${loginCgroups}' cgroup)
for pid in $logins; do start "$pid" && [ $((now - started)) -ge 100 ] && describe login "$pid"; done
for unit in $(ls run/systemd/transient 2>/dev/null | grep -xE '[A-Za-z0-9:_.@-]+\\.service'); do
  [ -e "run/systemd/transient/\${unit%.service}.timer" ] && continue
  for pid in $(search "/$unit(/|\\$)" cgroup); do describe unit "$pid" "$unit"; done
done
ls etc/systemd/system/multi-user.target.wants 2>/dev/null | grep -q '^pm2-' && echo 'pm2-unit 0 0 0 0 - - -'
[ -n "$(search '^(containerd-shim|conmon)' comm)" ] || exit 0
for pid in $(search '^(docker|docker-compose|podman|conmon)$' comm); do
  echo "$logins" | grep -qx "$pid" || { grep -qs '\\.service' "proc/$pid/cgroup" && describe client "$pid"; }
done
for engine in docker podman; do
  ids=$(timeout 10 $engine ps --quiet 2>/dev/null) && [ -n "$ids" ] || continue
  timeout 10 $engine inspect --type=container --format '{{.HostConfig.AutoRemove}} {{.State.Pid}} {{.Name}}' $ids 2>/dev/null |
    while read -r removes pid name; do [ "$removes" = true ] && describe container "$pid" "\${name#/}"; done
done
exit 0`;

const linePattern = /^(login|unit|container|client|pm2-unit) (\d{1,10}) (\d{1,10}) (-?\d{1,12}) ([01]) (\S+ \S+ [\w:.@-]{1,256})$/;

function parseCandidate(line: string, source: CommandOutputOrigin): EphemeralCandidate {
  const [origin, pid, parent, ageS, listens, words] = matchOutputOrThrow(line, linePattern, 'a process', source);
  const [program = '', script = '-', name = ''] = words.split(' ');
  return {
    origin: origin as EphemeralCandidate['origin'],
    pid: Number(pid),
    parent: Number(parent),
    ageS: Number(ageS),
    listens: listens === '1',
    program,
    ...(script === '-' ? {} : { script }),
    name,
  };
}

export const ephemeralWorkloadsQuery: Query<readonly EphemeralWorkload[]> = optionalQuery(
  textQuery(readOnlyCommand(commandTimeoutsMs.zpool, 'sh', '-c', ephemeralCandidatesScript, 'ephemeral', '/'), (text, source) =>
    listEphemeralWorkloads(nonEmptyLines(text).map((line) => parseCandidate(line, source))),
  ),
);
