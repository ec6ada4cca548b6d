/** The updates of the `applications` proof. Each gets a guest of its own. */
import type { Suite } from '../../suite.ts';
import * as apps from './applications.ts';
import { migrate, removeName, renameService, shipFile, signalAfter } from './changes.ts';
import { breakingServerUpdates, soundServerUpdates, wrongAnswers } from './server-cases.ts';
import { shareSetup } from './transfer.ts';
import type { Outcome, Update } from './update.ts';

/** After an update of the kind `wrong-answer`, every service runs and every port is open, but clients get errors. */
export type UpdateKind = 'sound' | 'breaking' | 'wrong-answer';

export interface ApplicationCase extends Update {
  readonly name: string;
  readonly kind: UpdateKind;
  readonly outcome: Outcome;
}

const withRestart = { settings: { reboot: 'always' } } as const;
const isSecurityFix = true;

const postgresql = { application: apps.postgresql, packages: ['postgresql-\\d+'] };
const mariadb = { application: apps.mariadb, packages: ['mariadb-server'] };
const redis = { application: apps.redis, packages: ['redis-server', 'redis-tools'] };
const instance = { application: apps.redisInstance, packages: ['redis-tools', 'redis-server'], ...withRestart };
const nginx = { application: apps.nginxWithPhp, packages: ['nginx'] };
const php = { application: apps.nginxWithPhp, packages: ['php[\\d.]+-fpm', 'php[\\d.]+-cli'] };
const apache = { application: apps.apache, packages: ['apache2-bin', 'apache2'] };
const postfix = { application: apps.postfix, packages: ['postfix'] };
const samba = { application: apps.samba, packages: ['samba'] };
const unbound = { application: apps.unbound, packages: ['unbound'] };
const mosquitto = { application: apps.mosquitto, packages: ['mosquitto'] };
const userService = { ...mosquitto, application: apps.userService, ...withRestart };
const fail2ban = { application: apps.fail2ban, packages: ['fail2ban'] };
/** Debian's package leaves the old engine running, so the new one starts only with the restart for its fix. */
const docker: Update = { application: apps.docker, packages: ['docker.io'], isSecurityFix };
const supervisor = { application: apps.supervisor, packages: ['inotify-tools', 'supervisor'] };
const pythonPackages = ['python3\\.\\d+-minimal', 'python3\\.\\d+'];

const failFirstStart = "[Service]\nRestartSec=3\nExecStartPre=+/bin/sh -c '! mkdir /run/first-start'";

const soundUpdates: Readonly<Record<string, Update>> = {
  docker,
  supervisor,
  postgresql,
  mariadb,
  redis: { ...redis, isSecurityFix },
  nginx,
  php: { ...php, isSecurityFix },
  apache,
  postfix,
  samba: { ...samba, packages: ['samba', 'python3-samba'], isSecurityFix },
  'samba-transfer': { ...samba, ...withRestart, setup: shareSetup, meetsTransfer: true },
  unbound,
  mosquitto,
  fail2ban,
  'python-running': { application: apps.fail2ban, packages: pythonPackages, isSecurityFix },
  libpq: { application: apps.nginxWithPhp, packages: ['libpq5'], isSecurityFix },
  libssl: { application: apps.unbound, packages: ['libssl3(t64)?'], isSecurityFix },
  'ssh-socket': { application: apps.baseSystem, packages: ['openssh-server'], setup: 'systemctl enable ssh.socket', ...withRestart },
  'dbus-activation': { application: apps.dbusServices, packages: ['polkitd'], ...withRestart },
  'user-service': userService,
  instance,
  'renamed-unit': { ...mosquitto, change: renameService('mosquitto', 'mqtt-broker') },
  'retry-at-boot': {
    ...mosquitto,
    setup: `mkdir /run/first-start; ${shipFile('/etc/systemd/system/mosquitto.service.d/retry.conf', failFirstStart)}; systemctl daemon-reload`,
    ...withRestart,
  },
  'socket-activation': { application: apps.uuidd, packages: ['uuid-runtime'], ...withRestart },
  'python-idle': { application: apps.idlePython, packages: pythonPackages, isSecurityFix },
  'timer-job': { application: apps.anacron, packages: ['jq'] },
};

const breakingUpdates: Readonly<Record<string, Update>> = {
  'container-crash': { ...docker, change: shipFile('etc/default/docker', 'DOCKER_OPTS="--default-ulimit nofile=512:512"') },
  'supervisor-worker': { ...supervisor, change: removeName('usr/bin/inotifywait', 'recursive') },
  'postfix-port': { ...postfix, change: migrate('postconf -MX smtp/inet') },
  'user-service-option': { ...userService, change: removeName('usr/sbin/mosquitto', 'max_queued_bytes') },
  'postgresql-extension': { ...postgresql, change: removeName('usr/lib/postgresql/*/lib/pg_stat_statements.so', 'Pg_magic_func') },
  'mariadb-option': { ...mariadb, change: shipFile('etc/mysql/mariadb.conf.d/70-tuning.cnf', '[mysqld]\ntable_type=InnoDB') },
  'redis-crash-3s': { ...redis, change: signalAfter('redis-server', 'SEGV', 3), longRequest: 'redis-cli blpop queue 8' },
  'mosquitto-crash-20s': {
    ...mosquitto,
    change: signalAfter('mosquitto', 'SEGV', 20),
    longRequest: '[ "$(mosquitto_sub -d -t lab -W 25 | grep -c CONNACK)" = 1 ]',
  },
  'unbound-clean-exit': { ...unbound, change: signalAfter('unbound', 'TERM', 5) },
  'nginx-directive': { ...nginx, change: removeName('usr/sbin/nginx', 'try_files') },
  'php-option': { ...php, change: removeName('usr/sbin/php-fpm*', 'pm.start_servers') },
  'apache-module': { ...apache, change: removeName('usr/lib/apache2/modules/mod_deflate.so', 'deflate_module') },
  'postfix-option': { ...postfix, change: migrate('postconf inet_interfaces=192.0.2.1') },
  'samba-library': { ...samba, change: removeName('usr/sbin/smbd', 'libsmbconf') },
  'fail2ban-jail': { ...fail2ban, change: shipFile('etc/fail2ban/jail.d/web.conf', '[apache-auth]\nenabled = true\nbackend = polling') },
  'instance-option': { ...instance, change: removeName('usr/bin/redis-check-rdb', 'maxmemory-samples') },
};

/** These packages leave the old program running, and fix nothing. Only the restart for their old code shows the damage. */
const dormantBreaks: Readonly<Record<string, Update>> = {
  'containerd-shim': {
    application: apps.docker,
    packages: ['containerd'],
    change: removeName('usr/bin/containerd-shim-runc-v2', 'publish-binary'),
  },
  'node-option': {
    application: apps.nodeServer,
    packages: ['libnode\\d+', 'nodejs'],
    change: removeName('usr/lib/*/libnode.so.*', 'max-http-header-size'),
  },
  'worker-option': { ...supervisor, packages: ['inotify-tools'], change: removeName('usr/bin/inotifywait', 'recursive') },
};

const movedPhpSocket = { ...php, change: 'cd etc/php/*/fpm; ' + shipFile('pool.d/zz.conf', '[www]\nlisten = /run/php/www.sock') };

const updatesWithWrongAnswers: Readonly<Record<string, Update>> = {
  'nginx-502-with-check': { ...movedPhpSocket, settings: { checks: ['http://:80/index.php'] }, outcome: 'rolled back' },
  'nginx-502': movedPhpSocket,
  'apache-403': {
    ...apache,
    change: shipFile('etc/apache2/conf-enabled/deny.conf', '<Location />\nRequire all denied\n</Location>'),
    outcome: 'doubtful',
  },
  'unbound-refuses': { ...unbound, change: shipFile('etc/unbound/unbound.conf.d/acl.conf', 'server:\naccess-control: 127.0.0.0/8 refuse') },
};

/** To save time, these cases run in one suite only, unless `--only` names them. Those of `applications.ts` are still updated in both. */
const casesOfOneSuite: Readonly<Record<Suite, readonly string[]>> = {
  trixie: [
    ...['unbound', 'mosquitto', 'fail2ban', 'python-idle', 'libpq', 'dbus-activation', 'retry-at-boot', 'samba-transfer'],
    ...['postfix-port', 'instance-option', 'php-option', 'redis-crash-3s', 'nginx-502', 'apache-403', 'unbound-refuses'],
    ...Object.keys({ ...soundServerUpdates, ...breakingServerUpdates, ...wrongAnswers }),
  ],
  bookworm: [
    ...['nginx', 'libssl', 'renamed-unit', 'python-running', 'socket-activation', 'instance', 'user-service'],
    ...['postfix-option', 'user-service-option', 'nginx-directive', 'mosquitto-crash-20s', 'nginx-502-with-check'],
    ...Object.keys(dormantBreaks),
  ],
};

export function selectCases(suite: Suite, only: readonly string[]): readonly ApplicationCase[] {
  if (only.length > 0) return [...new Set(only)].flatMap((name) => applicationCases[name] ?? []);
  const leftOut = casesOfOneSuite[suite === 'trixie' ? 'bookworm' : 'trixie'];
  return Object.values(applicationCases).filter(({ name }) => !leftOut.includes(name));
}

function toCases(kind: UpdateKind, updates: Readonly<Record<string, Update>>): Readonly<Record<string, ApplicationCase>> {
  const outcome: Outcome = kind === 'breaking' ? 'rolled back' : 'passed';
  return Object.fromEntries(Object.entries(updates).map(([name, update]) => [name, { outcome, ...update, name, kind }]));
}

/** The cases that take longest come first. */
export const applicationCases: Readonly<Record<string, ApplicationCase>> = {
  ...toCases('breaking', { ...breakingServerUpdates, ...breakingUpdates, ...dormantBreaks }),
  ...toCases('wrong-answer', { ...wrongAnswers, ...updatesWithWrongAnswers }),
  ...toCases('sound', { ...soundServerUpdates, ...soundUpdates }),
};
