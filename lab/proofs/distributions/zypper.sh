#!/bin/sh
# Runs in a guest, and maintains a signed zypper repository in /srv/repository. See site.sh for the commands.
set -eu
. "${0%/*}/site.sh"

# Usage: add_package NAME VERSION TAGS SCRIPTS. The package's files are in the current folder.
add_package() {
  cat >/tmp/package.spec <<END
Name: $1
Version: $2
Release: 1
Summary: $1
License: MIT
AutoReqProv: no
$3
%description
%install
cp -a $PWD/. %{buildroot}
$4
%files
$(find . -type f | cut -c 2-)
END
  rpmbuild --quiet -bb --define "_rpmdir $repository" --define '__os_install_post %{nil}' --define '_build_id_links none' /tmp/package.spec
}

publish() {
  cd "$(mktemp -d)"
  write_site_files "$@"
  tags='' scripts=''
  case $2 in
  # rpm does not know the files of Debian's packages.
  failing-script) tags='Provides: /usr/bin/false' scripts='%post -p /usr/bin/false' ;;
  failing-hook) scripts=$(printf '%%posttrans -p <lua>\nerror("failed")') ;;
  conflict) tags='Requires: absent' ;;
  esac
  rm -rf "${repository:?}"/*
  add_package site "$1" "$tags" "$scripts"
  createrepo_c --quiet "$repository"
  [ "$2" = unsigned ] || gpg --batch --armor --local-user packager1 --detach-sign "$repository/repodata/repomd.xml"
  [ "$2" != missing ] || rm "$repository"/*/site-*.rpm
}

set_url() { printf '[lab]\nenabled=1\nautorefresh=1\nbaseurl=%s\ngpgcheck=%s\n' "$1" "${2:-1}" >/etc/zypp/repos.d/lab.repo; }

disable_signatures() { set_url "$1" 0; }

set_up() {
  mkdir -p /etc/zypp/repos.d
  set_url "$1"
  create_key packager1
  publish 1 good
  gpg --armor --export packager1 >"$repository/repodata/repomd.xml.key"
  zypper --non-interactive --gpg-auto-import-keys install site
  start_site "ID=$2" 'ID_LIKE="suse opensuse"' 'PRETTY_NAME="openSUSE"'
}

# A real zypper holds the lock while it waits for a command.
hold_lock() {
  systemd-run --unit=lock-holder sh -c '{ echo repos; sleep 900; } | zypper shell'
  until is_locked; do sleep 0.2; done
}

is_locked() { [ -s /run/zypp.pid ] && kill -0 "$(cat /run/zypp.pid)"; }

print_state() { echo "site $(cat /usr/lib/site/version)"; }

"$@"
