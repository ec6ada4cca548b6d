/** The applications that the guests run. Each is set up by its Debian package, and then only as far as a client needs it. */
import type { Suite } from '../../suite.ts';
import { addService } from './changes.ts';

export interface Application {
  readonly packages: readonly string[];
  readonly packagesBySuite?: Partial<Record<Suite, readonly string[]>>;
  /** What the owner has done in the running guest, as a shell script. */
  readonly setup?: string;
  /** A client's request, as a shell script. It alone decides whether the application works. */
  readonly request: string;
}

export function listPackages({ packages, packagesBySuite }: Application, suite: Suite): readonly string[] {
  return [...packages, ...(packagesBySuite?.[suite] ?? [])];
}

/** The programs of the base system. */
export const baseSystem: Application = {
  packages: ['openssh-server', 'uuid-runtime'],
  request: 'ssh-keyscan -T 20 -t ed25519 127.0.0.1 | grep ssh-ed25519',
};

export const postgresql: Application = {
  packages: ['postgresql'],
  setup: 'pg_conftool set shared_preload_libraries pg_stat_statements; systemctl restart "postgresql@*"',
  request: 'runuser -u postgres -- psql -c "select 1"',
};

export const mariadb: Application = { packages: ['mariadb-server'], request: 'mariadb -e "select 1"' };

export const redis: Application = { packages: ['redis-server'], request: 'redis-cli ping | grep PONG' };

export const redisInstance: Application = {
  ...redis,
  setup: `printf 'port 6380\\nbind 127.0.0.1\\nsave ""\\nmaxmemory-samples 7\\n' >/etc/redis/redis-cache.conf
    systemctl enable --now redis-server@cache`,
  request: 'redis-cli -p 6380 ping | grep PONG',
};

export const nginxWithPhp: Application = {
  packages: ['nginx', 'php-fpm', 'php-pgsql'],
  setup: `echo '<?php echo 6 * 7;' >/var/www/html/index.php
    php="location ~ php$ { include snippets/fastcgi-php.conf; fastcgi_pass unix:$(echo /run/php/php?.?-fpm.sock); }"
    sed -i "s|^\\sserver_name _;|& $php|" /etc/nginx/sites-available/default
    systemctl reload nginx`,
  request: 'curl -fsS http://localhost/index.php | grep -x 42',
};

export const apache: Application = { packages: ['apache2'], request: 'curl -fsS -o /dev/null http://localhost/' };

export const postfix: Application = { packages: ['postfix'], request: 'curl -sS -X NOOP smtp://127.0.0.1 | grep ^250' };

export const samba: Application = {
  packages: ['samba', 'smbclient', 'python3-samba'],
  request: 'smbclient --no-pass --list 127.0.0.1 | grep IPC',
};

export const unbound: Application = {
  packages: ['unbound', 'dns-root-data', 'ldnsutils', 'libssl3'],
  request: 'drill localhost @127.0.0.1 | grep NOERROR',
};

export const mosquitto: Application = { packages: ['mosquitto', 'mosquitto-clients'], request: 'mosquitto_pub -q 1 -t lab -m hello' };

export const userService: Application = {
  ...mosquitto,
  setup: `useradd --create-home alice
    units=/home/alice/.config/systemd/user
    mkdir -p $units/default.target.wants
    printf 'listener 1884\\nallow_anonymous true\\nmax_queued_bytes 100000\\n' >/home/alice/broker.conf
    printf '[Service]\\nExecStart=/usr/sbin/mosquitto -c broker.conf\\n[Install]\\nWantedBy=default.target\\n' >$units/broker.service
    ln -s $units/broker.service $units/default.target.wants/
    chown -R alice: /home/alice
    loginctl enable-linger alice`,
  request: 'mosquitto_pub -p 1884 -q 1 -t lab -m hello',
};

export const fail2ban: Application = {
  packages: ['fail2ban', 'python3-systemd'],
  // Debian 12's default jail needs the file that rsyslog would write.
  setup: 'touch /var/log/auth.log; systemctl restart fail2ban',
  request: 'fail2ban-client status sshd',
};

export const idlePython: Application = { ...fail2ban, setup: 'systemctl disable --now fail2ban', request: 'python3 -c "import json"' };

/** Like many databases, the container's program gives up if it may open too few files. */
export const docker: Application = {
  packages: ['docker.io', 'busybox-static'],
  packagesBySuite: { trixie: ['docker-cli'] },
  setup: `mkdir -p /srv/image/bin; cd /srv/image
    cp /bin/busybox bin; chroot . /bin/busybox --install -s /bin; echo hello >index.html
    tar -c . | docker import - web
    docker run --detach --name web --restart unless-stopped --stop-timeout 1 --publish 8080:80 web \\
      sh -c 'sleep 3; [ "$(ulimit -n)" -ge 1000 ] && exec httpd -f'`,
  request: 'curl -fsS http://127.0.0.1:8080/',
};

/** anacron's service is enabled, and has a timer too. Its job runs until the update has been installed. */
export const anacron: Application = {
  packages: ['anacron', 'jq'],
  setup: `echo '1 0 report until grep -q "status installed.*+lab" /var/log/dpkg.log; do sleep 2; done; touch /srv/report' >/etc/anacrontab
    systemctl kill anacron || true
    systemctl restart anacron`,
  request: 'if grep -q +lab /var/log/dpkg.log; then test -e /srv/report && ! pgrep -x anacron; else pgrep -x anacron; fi',
};

export const uuidd: Application = { ...baseSystem, request: 'uuidd --time' };

/** polkit stays once D-Bus has started it, and systemd-hostnamed exits when it is idle. */
export const dbusServices: Application = { packages: ['polkitd'], request: 'pkaction >/dev/null && hostnamectl hostname' };

/** Like most programs for Node.js, this one does not come from a package. */
export const nodeServer: Application = {
  packages: ['nodejs', 'libnode108'],
  setup: `echo 'require("http").createServer((_, reply) => reply.end("hello")).listen(1880)' >/srv/server.js
    ${addService('server', 'ExecStart=/usr/bin/node --max-http-header-size=32768 /srv/server.js')}`,
  request: 'curl -fsS http://127.0.0.1:1880/',
};

/** The worker runs under supervisord, and has no port. */
export const supervisor: Application = {
  packages: ['supervisor', 'inotify-tools'],
  setup: `mkdir /srv/inbox
    printf '[program:worker]\\ncommand=inotifywait --monitor --recursive -o /srv/seen /srv/inbox\\n' >/etc/supervisor/conf.d/worker.conf
    systemctl restart supervisor`,
  request: 'job=$(basename $(mktemp -p /srv/inbox)); sleep 2; grep $job /srv/seen',
};
