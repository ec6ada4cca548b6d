/** corosync's configuration on a node: the cluster's file in `/etc/pve`, and the copy that corosync reads. A node without a cluster has neither. */
import type { CorosyncConfigFacts, CorosyncFile } from '../../../model/cluster/node.ts';
import { readOnlyCommand, commandTimeoutsMs } from '../../core/command.ts';
import { rawQuery, listProgramErrors, unparsableOutput, type Query } from '../../core/query.ts';

const clusterFilePath = '/etc/pve/corosync.conf';
const localFilePath = '/etc/corosync/corosync.conf';

/** Without `-s`, to tell a missing file from an unreadable one. */
export const corosyncConfigQuery: Query<CorosyncConfigFacts> = corosyncFilesQuery((textOf, broken) => {
  const fileAt = (path: string): CorosyncFile | undefined => {
    const text = textOf(path);
    return text === undefined ? undefined : parseCorosyncFile(text, () => broken(path));
  };
  const [cluster, own] = [fileAt(clusterFilePath), fileAt(localFilePath)];
  return { ...(cluster === undefined ? {} : { cluster }), ...(own === undefined ? {} : { local: own }) };
});

export interface ConfiguredVotes {
  readonly nodes: readonly { readonly name: string; readonly votes: number }[];
  readonly device: boolean;
}

/** The same as `pvesh get /cluster/config/nodes`, without that process. */
export const configuredVotesQuery: Query<ConfiguredVotes> = corosyncFilesQuery((textOf, broken) => {
  const nodes = parseMembers(textOf, broken).map(({ name, votes }) => ({ name, votes }));
  return { nodes, device: /^[ \t]*device\s*\{/m.test(textOf(clusterFilePath) ?? textOf(localFilePath) ?? '') };
});

export interface CorosyncMember {
  readonly name: string;
  readonly votes: number;
  /** By the number of the link. */
  readonly addresses: readonly (string | undefined)[];
}

export const corosyncMembersQuery: Query<readonly CorosyncMember[]> = corosyncFilesQuery(parseMembers);

type GetFileText = (path: string) => string | undefined;
type CreateParseError = (path: string) => Error;

function parseMembers(textOf: GetFileText, broken: CreateParseError): readonly CorosyncMember[] {
  const path = textOf(clusterFilePath) === undefined ? localFilePath : clusterFilePath;
  const text = textOf(path);
  if (text === undefined) return [];
  const listed = parseNodeSections(text, () => broken(path));
  if (listed.length === 0) throw broken(path);
  return listed.map(({ name, body }) => {
    // A missing key means 1, corosync's default.
    const votes = findValue(body, 'quorum_votes') ?? '1';
    if (!/^\d+$/.test(votes)) throw broken(path);
    return { name, votes: Number(votes), addresses: Array.from({ length: 8 }, (_, link) => findValue(body, `ring${link}_addr`)) };
  });
}

/** @param make gets the text of each file without comments (nothing if it is missing), and an error for a file */
function corosyncFilesQuery<T>(make: (textOf: GetFileText, broken: CreateParseError) => T): Query<T> {
  return rawQuery(readOnlyCommand(commandTimeoutsMs.file, 'grep', '-H', '.', clusterFilePath, localFilePath), (answer, source, fail) => {
    const complaints = listProgramErrors(answer, 'grep');
    const unread = complaints.filter((line) => !line.includes('No such file or directory'));
    if (answer.exitCode > 2 || unread.length > 0 || (answer.exitCode === 2 && complaints.length === 0)) throw fail();
    const linesOf = (path: string) =>
      answer.stdout.split('\n').flatMap((line) => (line.startsWith(`${path}:`) ? [line.slice(path.length + 1)] : []));
    return make(
      (path) => {
        if (complaints.some((line) => line.includes(`${path}:`))) return undefined;
        return linesOf(path)
          .filter((line) => !line.trimStart().startsWith('#'))
          .join('\n');
      },
      (path) => unparsableOutput(source, path, linesOf(path).join('\n')),
    );
  });
}

function parseCorosyncFile(text: string, broken: () => Error): CorosyncFile {
  const version = findValue(text, 'config_version');
  if (version === undefined || !/^\d+$/.test(version)) throw broken();
  const nodes = parseNodeSections(text, broken).map(({ name, nodeId }) => ({ name, nodeId }));
  return { version: Number(version), clusterName: findValue(text, 'cluster_name') ?? '', nodes };
}

function parseNodeSections(
  text: string,
  broken: () => Error,
): readonly { readonly name: string; readonly nodeId: number; readonly body: string }[] {
  return [...text.matchAll(/^[ \t]*node\s*\{([^{}]*)\}/gm)]
    .map(([, body = '']) => {
      // Proxmox VE uses the address if a hand-written list has no names.
      const [name, id] = [findValue(body, 'name') ?? findValue(body, 'ring0_addr'), findValue(body, 'nodeid')];
      if (name === undefined || id === undefined || !/^\d+$/.test(id)) throw broken();
      return { name, nodeId: Number(id), body };
    })
    .sort((a, b) => (a.name < b.name ? -1 : 1));
}

function findValue(text: string, key: string): string | undefined {
  return new RegExp(`^[ \\t]*${key}:[ \\t]*(\\S+)`, 'm').exec(text)?.[1];
}
