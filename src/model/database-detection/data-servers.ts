/** Recognises the servers whose clients would lose data in a rollback, by the names of a guest's services, containers and programs. */

export const dataServers = [
  'database',
  'message broker',
  'sync server',
  'mail server',
  'file server',
  'secret store',
  'Kubernetes server',
] as const;

export type DataServer = (typeof dataServers)[number];

/** Maps the program of each secret store to its product. Such a store also comes back sealed from a restart. */
export const secretStorePrograms: Readonly<Record<string, string>> = { vault: 'Vault', bao: 'OpenBao', openbao: 'OpenBao' };

const matchWords = (words: string): RegExp => new RegExp(`(^|[_.-])(${words})($|[^a-z])`, 'i');

const patternsByServer: readonly (readonly [DataServer, RegExp])[] = [
  // These servers have etcd built in, whose members must not go back alone. Their agents are named `k3s-agent` and `rke2-agent`.
  ['Kubernetes server', /^(k3s(-server)?|rke2-server)(\.service)?$/],
  // A unit of this name may run an agent, so only the program counts.
  ['secret store', new RegExp(`^(${Object.keys(secretStorePrograms).join('|')})$`)],
  [
    'database',
    matchWords(
      'postgres(ql)?|postmaster|patroni|mysqld?|mariadbd?|mongo(db?)?|redis|valkey|influxdb?|couchdb|clickhouse|cassandra|elasticsearch|opensearch|etcd|mssql|sqlservr|firebird|neo4j|slapd',
    ),
  ],
  [
    'message broker',
    matchWords('rabbitmq|lavinmq|mosquitto|emqx|vernemq|hivemq|nats|kafka|redpanda|activemq|artemis|pulsar|nsqd|beanstalkd'),
  ],
  [
    'sync server',
    matchWords('syncthing|resilio|rslsync|seafile|seaf-server|nextcloud|owncloud|ocis|opencloud|radicale|xandikos|baikal|etebase'),
  ],
  ['mail server', matchWords('dovecot|cyrus|courier|stalwart|maddy|zimbra|mailcow')],
  ['file server', matchWords('smbd|samba|nfs-mountd|minio')],
];

const mailTransferAgents = matchWords('postfix|exim|sendmail|(open)?smtpd');

/** These programs are named after the server that they talk to. */
const clientPattern = /exporter|-cli$|_[ps]ub$/;

/** @param sockets - Where the guest listens, each written as `ADDRESS:PORT`. */
export function findDataServer(programs: readonly string[], sockets: readonly string[]): DataServer | undefined {
  const runs = (pattern: RegExp): boolean => programs.some((name) => pattern.test(name) && !clientPattern.test(name));
  const server = patternsByServer.find(([, pattern]) => runs(pattern))?.[0];
  // Debian's container templates run Postfix for local mail only.
  const smtp = sockets.filter((socket) => socket.endsWith(':25'));
  const receivesMail = smtp.length === 0 ? runs(mailTransferAgents) : smtp.some((socket) => !/^(127\.|\[?::1\]?:)/.test(socket));
  return server ?? (receivesMail ? 'mail server' : undefined);
}
