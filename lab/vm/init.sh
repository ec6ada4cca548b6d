#!/bin/sh
# This is the first process of a host that boots without GRUB and systemd. It starts only what LVM and ZFS need.
set -e
export PATH=/usr/sbin:/usr/bin
mount -t proc proc /proc
mount -t sysfs sysfs /sys
mount -t tmpfs -o mode=755 tmpfs /run
mkdir /run/lock
ln -s /proc/self/fd /dev/fd
modprobe --all virtio_rng virtio_console dm_mod
/usr/lib/systemd/systemd-udevd --daemon
udevadm trigger --action=add --subsystem-match=block --settle
# The shell stays, because it reaps the processes that lose their parent.
/usr/local/lib/proxroll-lab/agent
