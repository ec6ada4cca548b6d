#!/bin/sh
# Runs in a guest, and maintains a signed pacman repository in /srv/repository. See site.sh for the commands.
set -eu
. "${0%/*}/site.sh"

# Usage: add_package NAME VERSION SIGNER. The package's files are in the current folder.
add_package() {
  archive=$repository/$1-$2-1-any.pkg.tar.gz
  printf 'pkgname = %s\npkgbase = %s\npkgver = %s-1\narch = any\nsize = 1\n' "$1" "$1" "$2" >>.PKGINFO
  # shellcheck disable=SC2046 # The names contain no spaces.
  tar -czf "$archive" $(ls -A)
  [ "$3" = nobody ] || gpg --batch --yes --local-user "$3" --detach-sign "$archive"
  repo-add --quiet "$repository/lab.db.tar.gz" "$archive"
}

# The keyring trusts one more packager with each version, as Arch's does.
add_keyring() {
  cd "$(mktemp -d)"
  create_key "packager$1"
  mkdir -p usr/share/lab-keyring
  gpg --export "packager$1" >usr/share/lab-keyring/key
  echo "post_upgrade() { pacman-key --add /usr/share/lab-keyring/key && pacman-key --lsign-key packager$1@lab.invalid; }" >.INSTALL
  add_package archlinux-keyring "$1" packager1
}

publish() {
  signer=packager1
  case $2 in
  new-key) add_keyring "$1" && signer=packager$1 ;;
  unsigned) signer=nobody ;;
  esac
  cd "$(mktemp -d)"
  write_site_files "$@"
  case $2 in
  failing-script) echo 'post_upgrade() { false; }' >.INSTALL ;;
  failing-hook)
    mkdir -p usr/share/libalpm/hooks
    printf '[Trigger]\nOperation = Upgrade\nType = Package\nTarget = site\n[Action]\nWhen = PostTransaction\nExec = /usr/bin/false\n' >usr/share/libalpm/hooks/site.hook
    ;;
  conflict) echo 'conflict = archlinux-keyring' >.PKGINFO ;;
  esac
  add_package site "$1" "$signer"
  [ "$2" != missing ] || rm "$archive"
}

set_url() {
  printf '[options]\nArchitecture = auto\nSigLevel = %s\n[lab]\nServer = %s\n' "${2:-Required DatabaseOptional}" "$1" >/etc/pacman.conf
}

disable_signatures() { set_url "$1" Never; }

set_up() {
  set_url "$1"
  mkdir -p /var/lib/pacman /var/cache/pacman/pkg
  add_keyring 1
  publish 1 good
  pacman-key --init
  gpg --export packager1 | pacman-key --add -
  pacman-key --lsign-key packager1@lab.invalid
  pacman --sync --refresh --noconfirm archlinux-keyring site
  start_site 'ID=arch' 'PRETTY_NAME="Arch Linux"'
}

# A real pacman holds the lock while it waits for an answer.
hold_lock() {
  systemd-run --unit=lock-holder sh -c 'sleep 900 | pacman --remove site'
  until is_locked; do sleep 0.2; done
}

is_locked() { [ -e /var/lib/pacman/db.lck ]; }

# An upgrade that the package lists offer would make the next installation a partial upgrade.
print_state() {
  pacman --query site | sed 's/-1$//'
  pacman --query --upgrades || true
}

"$@"
