#!/bin/sh
# Boots one host and exits when it goes down: with 133 for a reboot, 0 for a power-off, and any other code if it was killed.
# Usage: boot.sh NETNS CGROUP COMMAND...
set -eu
netns=$1
cgroup=$2
shift 2
uptime=$(cut -d. -f1 /proc/uptime)
# shellcheck disable=SC2016 # the inner shell expands them
# Each boot gets its own time namespace, so that uptime and journalctl's boot list start at this boot.
exec nsenter "--net=/run/netns/$netns" unshare --mount --propagation private \
  unshare --time --fork "--boottime=-$uptime" "--monotonic=-$uptime" \
  sh -c 'mount -t sysfs sysfs /sys && mount -t cgroup2 cgroup2 /sys/fs/cgroup && echo $$ >"$1/cgroup.procs" && shift && exec "$@"' \
  sh "$cgroup" "$@"
