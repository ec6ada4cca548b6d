/** These applications had eight problems after a real upgrade to Debian 13, although apt exited with 0. */
import { nginxWithPhp } from '../applications/applications.ts';
import { switchAddress } from '../../hosts/network.ts';
import type { DebianPackage } from '../../packages/proxmox-packages.ts';

export const applicationPackages = ['python3-venv', 'postgresql', 'locales', 'nginx', 'php-fpm', 'cron'];

/** Its vendor has no repository for Debian 13. */
export const vendorPackage: DebianPackage = { name: 'vendor-app', version: '1.0', depends: ['python3 (<< 3.12)'] };

export const applicationSetup = `${nginxWithPhp.setup ?? ''}
  sed -i 's/^upload_max_filesize.*/upload_max_filesize = 512M/' /etc/php/8.2/fpm/php.ini
  python3 -m venv --without-pip /opt/notes/venv
  printf '[Service]\\nExecStart=/opt/notes/venv/bin/python -m http.server\\n' >/etc/systemd/system/notes.service
  systemctl start notes
  echo '0 3 * * * /opt/notes/venv/bin/python -m calendar' | crontab -
  echo net.ipv4.ip_forward=1 >>/etc/sysctl.conf
  localedef -i en_US -f UTF-8 en_US.UTF-8
  systemctl restart 'postgresql@*'
  runuser -u postgres -- createdb --template template0 --encoding UTF8 --locale en_US.UTF-8 shop
  echo 'deb [trusted=yes] http://${switchAddress}/mirror/vendor bookworm main' >/etc/apt/sources.list.d/vendor.list
  apt-get -q update
  apt-get -qy install vendor-app`;

/** Each pattern must match a finding, as `headline: evidence`. */
export const expectedProblems: Readonly<Record<string, RegExp>> = {
  "the virtual environment's service crashes": /\/opt\/notes\/venv loses its modules.*\/etc\/systemd\/system\/notes\.service/,
  "the virtual environment's cron job cannot run": /\/opt\/notes\/venv loses its modules.*\/var\/spool\/cron\/crontabs\/root/,
  "the vendor's application is removed": /would remove packages.*: vendor-app$/,
  'nginx answers 502': /socket or program of PHP 8\.2.*: \/etc\/nginx\/sites-enabled\/default$/,
  "PHP's settings are defaults again": /default settings.*: \/etc\/php\/8\.2\/fpm\/php\.ini$/,
  'forwarding is turned off': /sysctl\.conf would be lost.*: net\.ipv4\.ip_forward$/,
  'the data stays on PostgreSQL 15': /15\/main stays on PostgreSQL 15/,
  'a database has a collation mismatch': /15\/main need a rebuild.*: shop$/,
};
