/** What a machine starts and mounts by itself. */
import { assertNotOption, readOnlyCommand, commandTimeoutsMs } from '../../../clients/core/command.ts';
import { rawQuery, nonEmptyLines, matchOrThrow, textQuery, unparsableOutput, type Query } from '../../../clients/core/query.ts';
import { filterEnabledServices, type ListeningPort } from '../../../clients/linux/os-facts.ts';

export interface ProcessOwner {
  readonly pid: number;
  readonly parent: number;
  /** Missing for login sessions, containers and the system itself. */
  readonly service?: string;
}

/** The service of each process. Source: `man ps` (cgroup), `man systemd.slice`. */
export const processOwnersQuery: Query<readonly ProcessOwner[]> = textQuery(
  readOnlyCommand(commandTimeoutsMs.file, 'ps', '-e', '-w', '-w', '-o', 'pid=,ppid=,cgroup='),
  (text, source) => {
    const owners = nonEmptyLines(text).map((line) => {
      const [pid, parent, group] = matchOrThrow(line, /^\s*(\d+)\s+(\d+)\s+(\S.*)$/, 'a process', source);
      const service = /\/system\.slice\/(?:[^/,]+\.slice\/)*([^/,]+\.service)/.exec(group)?.[1];
      return { pid: Number(pid), parent: Number(parent), ...(service === undefined ? {} : { service }) };
    });
    if (owners.length === 0) throw unparsableOutput(source, 'a process', text);
    return owners;
  },
);

const networkFileSystemPattern = /^(nfs4?|cifs|smb3|ceph|glusterfs|fuse\.sshfs)$/;

/** Without network shares that may be missing at the start (`nofail`). Source: `man fstab`, `man systemd.mount`. */
export const mountedAtBootQuery: Query<readonly string[]> = textQuery(
  readOnlyCommand(commandTimeoutsMs.file, 'cat', '/etc/fstab'),
  (text, source) =>
    nonEmptyLines(text).flatMap((line) => {
      const [, place = '', kind, options = ''] = line.trim().split(/\s+/);
      if (line.trim().startsWith('#')) return [];
      if (kind === undefined || !/^(\/|(none|swap|-)$)/.test(place)) throw unparsableOutput(source, 'a line of fstab', line);
      if (!place.startsWith('/')) return [];
      const has = (option: string) => options.split(',').includes(option);
      return has('noauto') || has('x-systemd.automount') || (has('nofail') && networkFileSystemPattern.test(kind)) ? [] : [place];
    }),
);

/** Containers that start with their engine. Containers that end meanwhile are left out. Source: Docker's "Start containers automatically", `man podman-inspect`. */
export function autostartContainersQuery(program: 'docker' | 'podman', names: readonly string[]): Query<readonly string[]> {
  const format = '{{.Name}} {{.HostConfig.RestartPolicy.Name}}';
  return rawQuery(
    readOnlyCommand(commandTimeoutsMs.dpkg, program, 'inspect', '--format', format, ...names.map(assertNotOption)),
    ({ exitCode, stdout }, source, fail) => {
      if (exitCode > 1) throw fail();
      return nonEmptyLines(stdout).flatMap((line) => {
        const [name, policy] = matchOrThrow(line, /^\/?(\S+)(?: (\S*))?$/, 'a container', source);
        return /^(always|unless-stopped)$/.test(policy) ? [name] : [];
      });
    },
  );
}

/** 0 if it does not manage a Swarm. */
export const swarmNodeCountQuery: Query<number> = rawQuery(
  readOnlyCommand(commandTimeoutsMs.dpkg, 'docker', 'info', '--format', '{{.Swarm.Nodes}}'),
  ({ exitCode, stdout }, source, fail) => {
    if (exitCode === 127) return 0;
    if (exitCode !== 0) throw fail();
    if (!/^\d+$/.test(stdout.trim())) throw unparsableOutput(source, 'a number', stdout);
    return Number(stdout);
  },
);

const swarmTaskPattern = /^(.+)\.(?:\d+|[a-z0-9]{25})\.[a-z0-9]{25}$/;

/** Swarm and Nomad give each task a new name; the name of its service stays. */
export function getContainerServiceName(name: string): string {
  return swarmTaskPattern.exec(name)?.[1] ?? name.replace(/-[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/, '');
}

export function isSwarmTask(name: string): boolean {
  return swarmTaskPattern.test(name);
}

/** What a machine starts by itself after a restart. Only if something of this is missing, changes are undone. Pure. */
export interface AutostartFacts {
  /** Services that start with the machine. */
  readonly enabled: readonly string[];
  readonly listeners: readonly ListeningPort[];
  readonly owners: readonly ProcessOwner[];
  readonly mounts: readonly string[];
  /** From its fstab. */
  readonly mountedAtBoot: readonly string[];
  readonly containers: readonly string[];
  /** Containers that their engine restarts. */
  readonly restarted: readonly string[];
  /** The only node of its Swarm. Otherwise tasks move to other nodes during the restart, and stay there. */
  readonly isSwarmAlone: boolean;
}

/** @returns keys of `buildAutostartKey` */
export function listAutostartedItems({ enabled, listeners, owners, ...own }: AutostartFacts): readonly string[] {
  const byPid = new Map(owners.map((owner) => [owner.pid, owner]));
  const ports = listeners.filter(({ pids = [] }) => pids.some((pid) => isAutostartedPort(byPid.get(pid), enabled)));
  const mounts = own.mounts.filter((place) => place === '/' || own.mountedAtBoot.includes(place));
  const containers = own.containers.filter((name) => own.restarted.includes(name) || (own.isSwarmAlone && isSwarmTask(name)));
  return [
    ...ports.map(({ place }) => buildAutostartKey('ports', place)),
    ...mounts.map((place) => buildAutostartKey('mounts', place)),
    ...new Set(containers.map((name) => buildAutostartKey('containers', getContainerServiceName(name)))),
  ];
}

export function buildAutostartKey(what: string, name: string): string {
  return `${what} ${name}`;
}

/** These services start programs for others: sessions, jobs, containers. Only their own process counts. */
const launcherServicePattern = /^(sshd?(@.*)?|cron(d|ie)?|atd|docker|containerd|podman.*|gitlab-runner|jenkins|.*runner.*)\.service$/;

function isAutostartedPort(owner: ProcessOwner | undefined, enabled: readonly string[]): boolean {
  // systemd listens for a socket unit.
  if (owner?.pid === 1) return true;
  if (owner?.service === undefined || filterEnabledServices([owner.service], enabled).length === 0) return false;
  return owner.parent === 1 || !launcherServicePattern.test(owner.service);
}

/** These only wait for the network, which may take longer at times. */
const waitOnlinePattern = /-wait-online\.service$/;

/** @returns failed units that start with the machine */
export function listFailedEnabledUnits(failed: readonly string[], enabled: readonly string[]): readonly string[] {
  return filterEnabledServices(failed, enabled).filter((name) => !waitOnlinePattern.test(name));
}
