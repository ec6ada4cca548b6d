/** Recognises databases, mail servers and file servers by the names of a guest's services, containers and programs. */
import type { ListeningPort } from '../../clients/linux/os-facts.ts';

export type DataServer = 'database' | 'mail server' | 'file server';

const matchWords = (words: string): RegExp => new RegExp(`(^|[_.-])(${words})($|[^a-z])`, 'i');

const patternsByServer: readonly (readonly [DataServer, RegExp])[] = [
  [
    'database',
    matchWords(
      'postgres(ql)?|postmaster|patroni|mysqld?|mariadbd?|mongo(db?)?|redis|valkey|influxdb?|couchdb|clickhouse|cassandra|elasticsearch|opensearch|etcd|mssql|sqlservr|firebird|neo4j|slapd',
    ),
  ],
  ['mail server', matchWords('dovecot|cyrus|courier|stalwart|maddy|zimbra|mailcow')],
  ['file server', matchWords('smbd|samba|nfs-mountd|minio')],
];

const mailTransferAgents = matchWords('postfix|exim|sendmail|(open)?smtpd');

/** Returns the kind of server whose clients would lose data in a rollback. */
export function findDataServer(programs: readonly string[], listeners: readonly ListeningPort[]): DataServer | undefined {
  const runs = (pattern: RegExp): boolean => programs.some((name) => pattern.test(name) && !name.includes('exporter'));
  const server = patternsByServer.find(([, pattern]) => runs(pattern))?.[0];
  // Debian's container templates run Postfix for local mail only.
  const smtp = listeners.filter(({ place }) => place.endsWith(':25'));
  const receivesMail = smtp.length === 0 ? runs(mailTransferAgents) : smtp.some(({ place }) => !/^(127\.|\[::1\])/.test(place));
  return server ?? (receivesMail ? 'mail server' : undefined);
}
