/**
 * Decides which of a machine's listeners may be asked a question. The program decides, because a request to the wrong one does harm: a
 * print server prints it, and MariaDB blocks its sender. A port only ever rules a listener out, if its program speaks several protocols.
 */
import type { ServerProtocol, ServerQuestion } from '../clients/server-reply.ts';
import { listBaselineWorkloads, type MachineHealthBaseline } from './recorded-baseline.ts';
import type { PublishedPort } from '../clients/published-ports.ts';

interface KnownServer {
  readonly protocol: Exclude<ServerProtocol, 'https'>;
  /** The kernel cuts the name of a program to 15 characters. */
  readonly program: RegExp;
  /** The unit, if the name of the program says too little. */
  readonly service?: RegExp;
  readonly mayAsk: (port: number) => boolean;
}

/** A web server may pass these on unread: databases, brokers, SSH, remote desktops, AJP, printers and caches. */
const otherProtocolPorts = [1433, 1883, 2022, 2222, 3306, 3307, 3389, 5432, 5672, 6379, 6514, 8009, 8883, 9100, 9101, 9102, 11211, 27017];

const isUsualWebPort = (port: number): boolean => /^(8\d|\d?443|3000|8000|808\d)$/.test(`${port}`);
const mayBeWebPort = (port: number): boolean => isUsualWebPort(port) || (port >= 1024 && !otherProtocolPorts.includes(port));
const greetsWithoutTls = (port: number): boolean => ![465, 993, 995].includes(port);

const knownServers: readonly KnownServer[] = [
  {
    protocol: 'dns',
    program: /^(named|unbound|dnsmasq|dnsdist|pdns_server|pdns_recursor|pihole-FTL|AdGuardHome|coredns|blocky|knotd|kresd|nsd(: .*)?)$/,
    mayAsk: (port) => /^(53|5053|53\d\d)$/.test(`${port}`),
  },
  { protocol: 'mail', program: /^(exim4?|smtpd|postscreen|sendmail(-mta)?|dovecot|imap-login|pop3-login)$/, mayAsk: greetsWithoutTls },
  { protocol: 'mail', program: /^master$/, service: /^postfix[@.]/, mayAsk: greetsWithoutTls },
  {
    protocol: 'http',
    program: /^(apache2|\/usr\/sbin\/apach|httpd|lighttpd|mini_httpd|nginx|openresty|caddy|h2o|webfsd)$/,
    mayAsk: mayBeWebPort,
  },
  { protocol: 'http', program: /^(gunicorn(: .*)?|uvicorn|daphne|hypercorn|waitress-serve|squid|apt-cacher-ng)$/, mayAsk: mayBeWebPort },
  { protocol: 'http', program: /^(grafana(-server)?|prometheus|jellyfin|navidrome|minidlnad|vaultwarden)$/, mayAsk: mayBeWebPort },
  { protocol: 'http', program: /^java$/, service: /^(tomcat|jetty)\d*[@.]/, mayAsk: mayBeWebPort },
  { protocol: 'http', program: /^(haproxy|traefik|gitea|forgejo|pihole-FTL|AdGuardHome)$/, mayAsk: isUsualWebPort },
  { protocol: 'http', program: /^transmission-da$/, mayAsk: (port) => port === 9091 },
  { protocol: 'http', program: /^influxd$/, mayAsk: (port) => port === 8086 },
  { protocol: 'http', program: /^syncthing$/, mayAsk: (port) => port === 8384 },
];

export const dockerProxy = 'docker-proxy';

/** Docker's proxy hides the program, so the port inside the container decides. Unlike the published one, the image has chosen it. */
const containerPorts: readonly (readonly [ServerProtocol, readonly number[]])[] = [
  ['dns', [53]],
  ['https', [443, 8443, 9443]],
  ['http', [80, 81, 2283, 3000, 3001, 7878, 8000, 8080, 8096, 8123, 8989, 32400]],
];

/** Returns entries such as `http 8080`, for a baseline's list `published`. */
export function listPublishedServers(ports: readonly PublishedPort[]): readonly string[] {
  const servers = ports.flatMap(({ port, containerPort }) =>
    containerPorts.flatMap(([protocol, usual]) => (usual.includes(containerPort) ? `${protocol} ${port}` : [])),
  );
  return [...new Set(servers)];
}

export interface RecognisedServer extends ServerQuestion {
  readonly program: string;
}

/** Bounds the time that a machine with many silent ports can take. */
const maxServers = 8;

/** Lists the servers of the services that run steadily and start at boot, and those in Docker. */
export function listServersToAsk(baseline: MachineHealthBaseline): readonly RecognisedServer[] {
  const permanent = listBaselineWorkloads(baseline).filter(({ name }) => baseline['services']?.includes(name) === true);
  const isOwned = (socket: string, { service }: KnownServer): boolean =>
    permanent.some(({ name, ports = [] }) => ports.includes(socket) && service?.test(name) !== false);
  return recogniseServers(baseline, isOwned).slice(0, maxServers);
}

/** Lists one server for each port, on the first of the machine's addresses that it listens on. Loopback is exempt from most access lists. */
export function recogniseServers(
  { ports = [], programs = [], addresses = [], published = [] }: MachineHealthBaseline,
  isWanted: (socket: string, server: KnownServer) => boolean = () => true,
): readonly RecognisedServer[] {
  const byPort = new Map<number, RecognisedServer>();
  for (const [index, socket] of ports.entries()) {
    const [program = '', port] = [programs[index], Number(socket.slice(socket.lastIndexOf(':') + 1))];
    const known = knownServers.find((server) => server.program.test(program) && server.mayAsk(port) && isWanted(socket, server));
    const inDocker = program === dockerProxy ? containerPorts.find(([one]) => published.includes(`${one} ${port}`))?.[0] : undefined;
    const protocol = known?.protocol === 'http' && port % 1000 === 443 ? 'https' : (known?.protocol ?? inDocker);
    const host = protocol && findAddressOfSocket(socket, addresses);
    if (protocol === undefined || host === undefined) continue;
    const other = byPort.get(port);
    if (other !== undefined && addresses.indexOf(other.host) <= addresses.indexOf(host)) continue;
    byPort.set(port, { protocol, host, port, program: program.replace(/: .*/, '') });
  }
  return [...byPort.values()].sort((one, other) => one.port - other.port);
}

function findAddressOfSocket(socket: string, addresses: readonly string[]): string | undefined {
  const bound = socket.slice(0, socket.lastIndexOf(':')).replaceAll(/^\[(::ffff:)?|\]|%.*/g, '');
  return addresses.find((address) => ['*', address, address.includes(':') ? '::' : '0.0.0.0'].includes(bound));
}
