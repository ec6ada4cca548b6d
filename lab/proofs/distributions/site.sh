# shellcheck shell=sh
# The part that pacman.sh and zypper.sh share. Both publish the package "site", a web server on port 8081, and have these commands:
#
#   set_up URL ID                     installs version 1 from the repository at URL, and gives the system this ID
#   publish VERSION KIND              KIND is good, new-key, broken, unsigned, missing, conflict, failing-script or failing-hook
#   set_url URL, disable_signatures URL
#   hold_lock, is_locked, release_lock
#   print_state                       prints "site VERSION", and anything that is left half done

# shellcheck disable=SC2034
repository=/srv/repository

create_key() { gpg --batch --quiet --passphrase '' --quick-generate-key "$1 <$1@lab.invalid>" rsa2048 sign never; }

# The server of a broken version runs, but has no page.
write_site_files() {
  mkdir -p usr/lib/site
  cp /usr/bin/busybox usr/lib/site/busybox
  echo "$1" | tee -a usr/lib/site/busybox >usr/lib/site/version
  [ "$2" = broken ] || echo "site $1" >usr/lib/site/index.html
}

# The arguments are the lines of os-release.
start_site() {
  rm /etc/os-release
  printf '%s\n' "$@" >/etc/os-release
  printf '[Service]\nExecStart=/usr/lib/site/busybox httpd -f -p 8081 -h /usr/lib/site\n[Install]\nWantedBy=multi-user.target\n' >/etc/systemd/system/site.service
  systemctl enable --now site
}

# pacman removes its lock after SIGINT, but not after SIGTERM.
release_lock() {
  systemctl kill --signal=INT lock-holder
  while is_locked; do sleep 0.2; done
}
