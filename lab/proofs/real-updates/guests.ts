/** The guests of the `real-updates` proof, and the packages that each gets on each night. */
import * as apps from '../applications/applications.ts';

export interface UpdatedGuest {
  readonly name: string;
  readonly application: apps.Application;
  /** The binary packages of one update for each night. */
  readonly nights: readonly (readonly string[])[];
}

export const nightCount = 2;

/** The login stays open. Its client is a copy, which no update replaces. */
const openLogin: apps.Application = {
  ...apps.baseSystem,
  setup: `mkdir -p /root/.ssh; cd /root/.ssh; cp /usr/bin/ssh client
    ssh-keygen -q -t ed25519 -N '' -f key; cat key.pub >>authorized_keys
    ./client -f -i key -o StrictHostKeyChecking=no 127.0.0.1 sleep 1d >/dev/null 2>&1`,
};

const php = ['common', 'cli', 'fpm', 'opcache', 'readline', 'pgsql'].map((part) => `php8.2-${part}`);
const python = ['python3.11', 'python3.11-minimal', 'libpython3.11-minimal', 'libpython3.11-stdlib'];

export const updatedGuests: readonly UpdatedGuest[] = [
  { name: 'login', application: openLogin, nights: [['openssh-server', 'openssh-client', 'openssh-sftp-server'], ['sudo']] },
  { name: 'php', application: apps.nginxWithPhp, nights: [php, ['libxml2']] },
  { name: 'postgresql', application: apps.postgresql, nights: [['postgresql-15', 'postgresql-client-15', 'libpq5'], ['libxslt1.1']] },
  { name: 'redis', application: apps.redis, nights: [['redis-server', 'redis-tools'], ['libssl3']] },
  { name: 'unbound', application: apps.unbound, nights: [['unbound'], ['libevent-2.1-7']] },
  {
    name: 'apache',
    application: apps.apache,
    nights: [
      ['apache2', 'apache2-bin', 'apache2-data', 'apache2-utils'],
      ['libaprutil1', 'libaprutil1-dbd-sqlite3', 'libaprutil1-ldap'],
    ],
  },
  {
    name: 'mosquitto',
    application: apps.mosquitto,
    nights: [
      ['mosquitto', 'mosquitto-clients', 'libmosquitto1'],
      ['curl', 'libcurl4'],
    ],
  },
  { name: 'fail2ban', application: apps.fail2ban, nights: [python, ['jq', 'libjq1']] },
];
