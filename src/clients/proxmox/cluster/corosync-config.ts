/**
 * Reads corosync's configuration on a node, both the cluster-wide file in `/etc/pve` and the local copy that corosync uses. A standalone
 * node has neither.
 */
import type { CorosyncConfigFacts, CorosyncFile } from '../../../model/cluster/node.ts';
import { readOnlyCommand, commandTimeoutsMs } from '../../core/command.ts';
import { rawQuery, listProgramStderrLines, createUnparsableOutputError, type Query } from '../../core/query.ts';
import { memberNameSchema } from './member-name.ts';

const clusterFilePath = '/etc/pve/corosync.conf';
const localFilePath = '/etc/corosync/corosync.conf';

/** Reads both copies of corosync.conf. A missing file is left out of the result, but an unreadable one makes the query fail. */
export const corosyncConfigQuery: Query<CorosyncConfigFacts> = corosyncFilesQuery((getText, createError) => {
  const parseFile = (path: string): CorosyncFile | undefined => {
    const text = getText(path);
    return text === undefined ? undefined : parseCorosyncFile(text, () => createError(path));
  };
  const [cluster, localCopy] = [parseFile(clusterFilePath), parseFile(localFilePath)];
  return { ...(cluster === undefined ? {} : { cluster }), ...(localCopy === undefined ? {} : { local: localCopy }) };
});

export interface CorosyncConfiguredVotes {
  readonly nodes: readonly { readonly name: string; readonly votes: number }[];
  readonly device: boolean;
}

/** Returns the same votes as `pvesh get /cluster/config/nodes` without starting pvesh. */
export const corosyncConfiguredVotesQuery: Query<CorosyncConfiguredVotes> = corosyncFilesQuery((getText, createError) => {
  const nodes = parseMembers(getText, createError).map(({ name, votes }) => ({ name, votes }));
  return { nodes, device: /^[ \t]*device\s*\{/m.test(getText(clusterFilePath) ?? getText(localFilePath) ?? '') };
});

export interface CorosyncMember {
  readonly name: string;
  readonly votes: number;
  /** The node's address on each corosync link, indexed by link number. */
  readonly addresses: readonly (string | undefined)[];
}

export const corosyncMembersQuery: Query<readonly CorosyncMember[]> = corosyncFilesQuery(parseMembers);

export interface CorosyncNetwork {
  readonly members: readonly CorosyncMember[];
  /** The name or address of the machine that runs corosync-qnetd. */
  readonly deviceHost: string | undefined;
  readonly deviceTimeoutMs: number | undefined;
  readonly tokenMs: number | undefined;
}

/** Reads whom corosync talks to, and the timeouts that differ from its defaults. */
export const corosyncNetworkQuery: Query<CorosyncNetwork> = corosyncFilesQuery((getText, createError) => {
  // The heuristics of a quorum device have a `timeout` of their own.
  const text = (getText(clusterFilePath) ?? getText(localFilePath) ?? '').replace(/^[ \t]*heuristics[ \t]*\{[^{}]*\}/m, '');
  const findMs = (key: string): number | undefined => {
    const value = findValue(text, key) ?? '';
    return /^\d{1,6}$/.test(value) ? Number(value) : undefined;
  };
  return {
    members: parseMembers(getText, createError),
    deviceHost: findValue(text, 'host'),
    deviceTimeoutMs: findMs('timeout'),
    tokenMs: findMs('token'),
  };
});

type GetFileText = (path: string) => string | undefined;
type CreateParseError = (path: string) => Error;

function parseMembers(getText: GetFileText, createError: CreateParseError): readonly CorosyncMember[] {
  const path = getText(clusterFilePath) === undefined ? localFilePath : clusterFilePath;
  const text = getText(path);
  if (text === undefined) return [];
  const listed = parseNodeSections(text, () => createError(path));
  if (listed.length === 0) throw createError(path);
  return listed.map(({ name, body }) => {
    // corosync gives a node one vote by default.
    const votes = findValue(body, 'quorum_votes') ?? '1';
    if (!/^\d+$/.test(votes)) throw createError(path);
    return { name, votes: Number(votes), addresses: Array.from({ length: 8 }, (_, link) => findValue(body, `ring${link}_addr`)) };
  });
}

/**
 * Creates a query that reads both copies of corosync.conf.
 *
 * @param parse Receives two functions. The first returns a file's text without comments, or `undefined` if the file is missing. The second
 * creates the parse error for a file.
 */
function corosyncFilesQuery<T>(parse: (getText: GetFileText, createError: CreateParseError) => T): Query<T> {
  return rawQuery(readOnlyCommand(commandTimeoutsMs.file, 'grep', '-H', '.', clusterFilePath, localFilePath), (result, source, fail) => {
    const errors = listProgramStderrLines(result, 'grep');
    const readErrors = errors.filter((line) => !line.includes('No such file or directory'));
    if (result.exitCode > 2 || readErrors.length > 0 || (result.exitCode === 2 && errors.length === 0)) throw fail();
    const getLines = (path: string) =>
      result.stdout.split('\n').flatMap((line) => (line.startsWith(`${path}:`) ? [line.slice(path.length + 1)] : []));
    return parse(
      (path) => {
        if (errors.some((line) => line.includes(`${path}:`))) return undefined;
        return getLines(path)
          .filter((line) => !line.trimStart().startsWith('#'))
          .join('\n');
      },
      (path) => createUnparsableOutputError(source, path, getLines(path).join('\n')),
    );
  });
}

function parseCorosyncFile(text: string, createError: () => Error): CorosyncFile {
  const version = findValue(text, 'config_version');
  if (version === undefined || !/^\d+$/.test(version)) throw createError();
  const nodes = parseNodeSections(text, createError).map(({ name, nodeId }) => ({ name, nodeId }));
  return { version: Number(version), clusterName: findValue(text, 'cluster_name') ?? '', nodes };
}

function parseNodeSections(
  text: string,
  createError: () => Error,
): readonly { readonly name: string; readonly nodeId: number; readonly body: string }[] {
  return [...text.matchAll(/^[ \t]*node\s*\{([^{}]*)\}/gm)]
    .map(([, body = '']) => {
      // A hand-written corosync.conf may omit node names. Proxmox VE then uses the node's address as its name.
      const name = memberNameSchema.safeParse(findValue(body, 'name') ?? findValue(body, 'ring0_addr')).data;
      const id = findValue(body, 'nodeid');
      if (name === undefined || id === undefined || !/^\d+$/.test(id)) throw createError();
      return { name, nodeId: Number(id), body };
    })
    .sort((a, b) => (a.name < b.name ? -1 : 1));
}

function findValue(text: string, key: string): string | undefined {
  return new RegExp(`^[ \\t]*${key}:[ \\t]*(\\S+)`, 'm').exec(text)?.[1];
}
