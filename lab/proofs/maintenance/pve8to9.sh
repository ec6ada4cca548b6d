#!/bin/sh
# Stands in for Proxmox's upgrade checklist. It performs a few of its checks on this host and prints them in the same format.
# Like the real program, it prints colours into a pipe, resets them after the newline, and exits with 0 despite failures.
passed=0 skipped=0 warnings=0 failures=0

colour() { [ -n "${ANSI_COLORS_DISABLED:-}" ] || printf '\033[%sm' "$1"; }
coloured() { colour "$1" && printf '%b\n' "$2" && colour 0; }
heading() { printf '\n= %s =\n\n' "$1"; }
info() { printf 'INFO: %s\n' "$1" && colour 0; }
skip() { skipped=$((skipped + 1)) && printf 'SKIP: %s\n' "$1" && colour 0; }
pass() { passed=$((passed + 1)) && coloured 32 "PASS: $1"; }
warn() { warnings=$((warnings + 1)) && coloured 33 "WARN: $1"; }
fail() { failures=$((failures + 1)) && coloured '1;31' "FAIL: $1"; }

printf '= CHECKING VERSION INFORMATION FOR PVE PACKAGES =\n\nChecking for package updates..\n'
updates=$(apt-get --simulate -o Dir::Cache::pkgcache= -o Dir::Cache::srcpkgcache= dist-upgrade | awk '$1 == "Inst" { printf "%s%s", comma, $2; comma = ", " }')
if [ -z "$updates" ]; then pass 'all packages up-to-date'; else warn "updates for the following packages are available:\n  $updates"; fi

printf '\nChecking proxmox-ve package version..\n'
version=$(dpkg-query --show --showformat='${Version}' proxmox-ve)
case $version in
9.*) pass 'already upgraded to Proxmox VE 9' ;;
8.4.*) pass 'proxmox-ve package has version >= 8.4-0' ;;
*) fail 'proxmox-ve package is too old, please upgrade to >= 8.4-0!' ;;
esac

printf '\nChecking running kernel version..\n'
kernel=$(uname -r)
case "$version $kernel" in
8.*) pass "running kernel '$kernel' is considered suitable for upgrade." ;;
*' 6.8.'*) warn "a suitable kernel (proxmox-kernel-6.14) is installed, but an unsuitable ($kernel) is booted, missing reboot?!" ;;
*) pass "running new kernel '$kernel' after upgrade." ;;
esac

heading 'CHECKING CLUSTER HEALTH/SETTINGS'
for unit in pve-cluster.service corosync.service; do
  if state=$(systemctl is-active "$unit"); then level=pass; else level=fail; fi
  $level "systemd unit '$unit' is in state '$state'"
done
if corosync-quorumtool -s >/dev/null; then pass 'Cluster Filesystem is quorate.'; else fail 'Cluster Filesystem readonly, lost quorum?!'; fi

# A proof creates this file to end the output early. Nothing else then shows that checks are missing.
[ ! -e /run/pve8to9-cut-short ] || exit 0

heading 'CHECKING HYPER-CONVERGED CEPH STATUS'
skip 'no hyper-converged ceph setup detected!'

heading 'VIRTUAL GUEST CHECKS'
case $version in
9.*) skip 'Skipping check for running guests - already upgraded.' ;;
*)
  info 'Checking for running guests..'
  guests=$(find /etc/pve/qemu-server/ /etc/pve/lxc/ -name '*.conf' | wc -l)
  if [ "$guests" = 0 ]; then pass 'no running guest detected.'; else warn "$guests running guest(s) detected - consider migrating or stopping them."; fi
  ;;
esac
[ "${1:-}" = --full ] || skip "Expensive checks, like CT cgroupv2 compat, not performed without '--full' parameter"

heading SUMMARY
echo "TOTAL:    $((passed + skipped + warnings + failures))"
coloured 32 "PASSED:   $passed"
echo "SKIPPED:  $skipped"
if [ "$warnings" = 0 ]; then echo 'WARNINGS: 0'; else coloured 33 "WARNINGS: $warnings"; fi
if [ "$failures" = 0 ]; then echo 'FAILURES: 0'; else coloured '1;31' "FAILURES: $failures"; fi
[ $((warnings + failures)) = 0 ] || coloured 33 '\nATTENTION: Please check the output for detailed information!'
