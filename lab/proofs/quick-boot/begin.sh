#!/bin/sh
# Runs at each boot of the emulated node. It reports how it was booted, then runs the next task file. The file's first line is the systemctl
# action to take afterwards, and the other lines are a command with one argument per line.
say() { echo "LAB: $*" >/dev/ttyS0; }

case $(cat /proc/cmdline) in BOOT_IMAGE=*) ;; *) say "command line $(cat /proc/cmdline)" ;; esac
dmesg | grep -q 'EXT4-fs.*recovery' && disk=recovered || disk=clean
say "$(uname -r) is up, bootloader_type $(cat /proc/sys/kernel/bootloader_type), file system $disk, kernel.panic $(cat /proc/sys/kernel/panic)"

task=$(ls /lab/tasks | head -n 1)
[ -n "$task" ] || exit 0
mv "/lab/tasks/$task" /lab/task
sync
tail -n +2 /lab/task | xargs -d '\n' env >/dev/ttyS0 2>&1
loaded="exit code $?, kexec_loaded $(cat /sys/kernel/kexec_loaded)"
next=$(head -n 1 /lab/task)
say "$loaded, then: $next"
[ "$next" = wait ] || systemctl "$next" >/dev/ttyS0 2>&1
