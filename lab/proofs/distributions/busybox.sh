#!/bin/sh
# Runs in a guest, and builds a system in /srv/tiny that has only BusyBox, with a web server on port 8081.
set -eu
root=/srv/tiny

for folder in bin dev proc root run tmp var/lib www; do mkdir -p "$root/$folder"; done
cp /usr/bin/busybox "$root/bin"
# shellcheck disable=SC2046 # The paths contain no spaces.
cp --parents --dereference $(ldd /usr/bin/busybox | grep -o '/[^ ]*') "$root"
chroot "$root" /bin/busybox --install -s /bin
echo 'site 1' >"$root/www/index.html"

cat >/etc/systemd/system/site.service <<END
[Service]
ExecStartPre=sh -c 'mount --rbind /proc $root/proc && mount --rbind /dev $root/dev && mount -t tmpfs tmpfs $root/run'
ExecStart=chroot $root /bin/httpd -f -p 8081 -h /www
[Install]
WantedBy=multi-user.target
END
systemctl enable --now site
