import { isDeepStrictEqual } from 'node:util';
import type { Command } from 'commander';
import { parseGuestNameAndTags } from '../../clients/proxmox/guests/guest-config.ts';
import { clusterMembersQuery, guestLocationsQuery } from '../../clients/proxmox/cluster/pmxcfs.ts';
import { parseQueryCommandResult, type Query } from '../../clients/core/query.ts';
import { findUnwritableCertificateFiles } from '../../config/sections/certificates.ts';
import { getPrometheusConfig } from '../../config/sections/exporters.ts';
import { formatConfigProblem, type ConfigProblem } from '../../config/load.ts';
import { listUnifiControllers } from '../../config/machine-settings.ts';
import { defaultConfigFile, findConfigKeyPosition } from '../../config/source.ts';
import { defaultReceivers } from '../../config/sections/receivers.ts';
import {
  listNodeAndGuestReferences,
  findUnusedConfigTags,
  findBrokenConfigReferences,
  type KnownNodesAndGuests,
} from '../../config/references.ts';
import type { Config } from '../../config/schema.ts';
import { formatConfigAsYaml, summarizeConfig } from '../../config/format.ts';
import type { CliEnvironment } from '../interfaces.ts';
import { Exit } from '../exit-codes.ts';
import { findReceiverProblems } from '../actions/loaded-receivers.ts';
import { CommandRefusedError } from '../errors.ts';
import type { CliSession } from '../session.ts';

export function addConfigCommand(program: Command, session: CliSession): void {
  const config = program.command('config').description('check or show the configuration');
  config
    .command('check')
    .description('check the configuration; report errors with line numbers')
    .option('--json', 'print the problems as JSON')
    .action(async ({ json }: { json?: true }) => {
      const loaded = await session.environment.readConfig(session.globals);
      const { problems, notes } = 'problems' in loaded ? { ...loaded, notes: [] } : await checkReferences(session, loaded.config);
      const [problemLines, noteLines] = [problems, notes].map((some) => some.map(formatConfigProblem));
      if (json) session.printJson({ problems, notes });
      else if ('problems' in loaded || problems.length > 0) session.print([...(problemLines ?? []), ...(noteLines ?? [])].join('\n'));
      else {
        const lines = summarizeConfig(loaded.config).map((line) => `  ${line}`);
        const valid =
          lines.length === 0 ? ['The configuration is valid. Every setting has its default.'] : ['The configuration is valid:', ...lines];
        session.print([...valid, ...(noteLines ?? [])].join('\n'));
      }
      session.exit = problems.length === 0 ? Exit.ok : Exit.usage;
    });
  config
    .command('show')
    .description('show the settings that you changed, with their defaults')
    .option('--all', 'show every setting')
    .option('--json', 'print every setting as JSON')
    .action(async ({ all, json }: { all?: true; json?: true }) => {
      const effective = await session.config();
      if (json) session.printJson(effective);
      else session.print(formatConfigAsYaml(effective, all === true ? 'all' : 'changed'));
    });
  config
    .command('sudoers')
    .description('print the sudoers file that gives ssh_user full root access; install it as /etc/sudoers.d/proxroll on every node')
    .action(async () => {
      const effective = await session.config();
      if (effective.ssh_user === 'root')
        throw new CommandRefusedError(
          'ssh_user is root, and root needs no sudo',
          '',
          'to use another user, set ssh_user in the configuration first',
        );
      session.print(formatSudoersFile(effective.ssh_user));
    });
}

/**
 * Formats a sudoers file that lets the user run every command. A narrower rule would add no security, because a user who may install
 * packages and write systemd units can gain full root access anyway.
 */
function formatSudoersFile(user: string): string {
  return [
    `# This makes ${user} as good as root on this node: protect its SSH key like root's. Made by: proxroll config sudoers`,
    '# Copy it to every other node of the cluster as /etc/sudoers.d/proxroll, mode 0440.',
    `${user} ALL=(root) NOPASSWD: ALL`,
  ].join('\n');
}

interface ReferenceCheckResult {
  readonly problems: readonly ConfigProblem[];
  /** Warnings about settings that look suspicious but may be intended. */
  readonly notes: readonly ConfigProblem[];
}

/** Checks that the files, servers and guests named in the configuration exist. */
async function checkReferences(session: CliSession, config: Config): Promise<ReferenceCheckResult> {
  const { environment, globals } = session;
  const problems = await checkSecretsAndReceivers(session, config);
  const { guests } = config;
  const isTagged = [Object.keys(guests.by_tag), guests.patch_tags, guests.never_patch_tags].flat().length > 0;
  if (listNodeAndGuestReferences(config).length === 0 && !isTagged) return { problems, notes: [] };
  const file = globals.configFile ?? defaultConfigFile;
  const clusterNames = await readClusterNames(environment);
  if (clusterNames === undefined)
    return {
      problems,
      notes: [{ file, what: 'refers to nodes, guests or tags: run this command as root on a node to check that they exist' }],
    };
  const toConfigProblem = ({ path, what }: { readonly path: readonly string[]; readonly what: string }): ConfigProblem => {
    return {
      file,
      ...findConfigKeyPosition(config, path),
      what: `${path.join('.').replace(/(excluded_nodes|patch_tags)\.\d+$/, '$1')}: ${what}`,
    };
  };
  return {
    problems: [...problems, ...findBrokenConfigReferences(config, clusterNames).map(toConfigProblem)],
    notes: findUnusedConfigTags(config, clusterNames).map(toConfigProblem),
  };
}

/** Checks that the secrets can be read and the receivers can be reached. It sends no notifications. */
async function checkSecretsAndReceivers({ environment, globals }: CliSession, config: Config): Promise<readonly ConfigProblem[]> {
  // The default notification receiver (local mail) is not checked, because a node may not have sendmail installed.
  const usesDefaultReceivers = Object.keys(config.receivers).length === 0 || isDeepStrictEqual(config.receivers, defaultReceivers);
  const needsSecrets =
    listUnifiControllers(config).length > 0 || Object.keys(config.certificates).length > 0 || getPrometheusConfig(config) !== undefined;
  if (usesDefaultReceivers && !needsSecrets) return [];
  const file = globals.configFile ?? defaultConfigFile;
  const read = await environment.loadReceivers(config);
  const checked = { ...read, problems: [...read.problems, ...findUnwritableCertificateFiles(config.certificates, read.host)] };
  return findReceiverProblems(usesDefaultReceivers ? { ...checked, receivers: [] } : checked, config, file);
}

/**
 * Reads the cluster's nodes and guests from `/etc/pve`. Returns `undefined` if this machine is not a Proxmox VE node or the user is not
 * root.
 */
async function readClusterNames({ readText }: Pick<CliEnvironment, 'readText'>): Promise<KnownNodesAndGuests | undefined> {
  const tryRead = (file: string): Promise<string | undefined> => readText(file).catch(() => undefined);
  const queryFile = async <T>(query: Query<T>): Promise<T | undefined> => {
    const stdout = await tryRead(query.command.argv.at(-1) ?? '');
    const result = parseQueryCommandResult(query, stdout === undefined ? undefined : { exitCode: 0, stdout, stderr: '', tookMs: 0 }, '');
    return result.known ? result.value : undefined;
  };
  const [members, placements] = await Promise.all([queryFile(clusterMembersQuery), queryFile(guestLocationsQuery)]);
  if (members === undefined || placements === undefined) return undefined;
  // A cluster member that has not reached its cluster since boot looks like a standalone node. Nothing is returned then, because the lists
  // of nodes and guests would be incomplete.
  if (members.kind === 'lone' && (await tryRead('/etc/pve/corosync.conf')) !== undefined) return undefined;
  const guests = placements.map(async ({ vmid, kind, node }) => {
    const text = await tryRead(`/etc/pve/nodes/${node}/${kind === 'lxc' ? 'lxc' : 'qemu-server'}/${vmid}.conf`);
    return [vmid, parseGuestNameAndTags(text ?? '')] as const;
  });
  const nodes = members.kind === 'lone' ? [members.ownNode] : members.nodes.map(({ name }) => name);
  return { nodes, guests: new Map(await Promise.all(guests)) };
}
