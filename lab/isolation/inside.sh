#!/bin/sh
# This is the first process in the lab's namespaces. It mounts what the hosts need without touching the machine, then starts the lab.
# Usage: inside.sh RUN COMMAND...
set -eu
mount -t tmpfs -o mode=755 tmpfs /run
mkdir /run/systemd
mount -t cgroup2 cgroup2 /sys/fs/cgroup
mkdir -p "/sys/fs/cgroup/$1/lab"
echo $$ >"/sys/fs/cgroup/$1/lab/cgroup.procs"
shift
exec "$@"
