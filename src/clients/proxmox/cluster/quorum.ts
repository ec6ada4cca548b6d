/** Reads the quorum votes as corosync counts them on one node. */
import type { QdeviceFacts, QuorumFacts } from '../../../model/cluster/cluster-state.ts';
import { readOnlyCommand, commandTimeoutsMs } from '../../core/command.ts';
import type { QdeviceState } from '../pvesh.ts';
import { rawQuery, nonEmptyLines, createUnparsableOutputError, type Query, type CommandOutputOrigin } from '../../core/query.ts';

export interface QuorumStatus extends Omit<QuorumFacts, 'qdevice'> {
  /**
   * Lists the members that corosync currently sees, sorted by node id. Compare members by id, because their names depend on name
   * resolution.
   */
  readonly members: readonly QuorumMember[];
  /** The number of votes of the quorum device (QDevice). The field is missing if corosync lists no such device. */
  readonly qdeviceVotes?: number;
}

export interface QuorumMember {
  readonly nodeId: number;
  readonly votes: number;
  readonly name: string;
  readonly local: boolean;
  /** These are corosync's flags for the quorum device, such as `A,V,NMW`, or `NR` if it is not registered. */
  readonly qdevice?: string;
}

/**
 * Reads the quorum status from corosync-quorumtool. Without quorum the tool exits with 2, but its output is still complete.
 *
 * @throws CommandFailedError if corosync is not running (exit code 1).
 */
export const quorumQuery: Query<QuorumStatus> = rawQuery(
  readOnlyCommand(commandTimeoutsMs.quorum, 'corosync-quorumtool', '-s'),
  (result, source, fail) => {
    if (result.exitCode !== 0 && result.exitCode !== 2) throw fail();
    return parseQuorumStatus(result.stdout, source);
  },
);

/**
 * Parses the output of `corosync-quorumtool -s`, in which node ids may be decimal or hexadecimal.
 *
 * @throws UnparsableOutputError if a field is missing or invalid.
 */
export function parseQuorumStatus(text: string, source: CommandOutputOrigin): QuorumStatus {
  const quorate = parseField(text, 'Quorate', /^(Yes|No)$/, source);
  const rows = parseMemberRows(text, source);
  const members = rows.filter((row) => row.nodeId !== 0);
  const present = Number(parseField(text, 'Nodes', /^\d+$/, source));
  if (members.length !== present)
    throw createUnparsableOutputError(source, 'Membership information', `${members.length} rows for ${present} nodes`);
  const qdevice = rows.find((row) => row.nodeId === 0);
  return {
    quorate: quorate === 'Yes',
    expectedVotes: Number(parseField(text, 'Expected votes', /^\d+$/, source)),
    totalVotes: Number(parseField(text, 'Total votes', /^\d+$/, source)),
    // Without quorum the line ends with "Activity blocked".
    threshold: Number.parseInt(parseField(text, 'Quorum', /^\d+(\s+Activity blocked)?$/, source), 10),
    flags: parseField(text, 'Flags', /^.*$/, source)
      .split(/\s+/)
      .filter((flag) => flag !== ''),
    members: members.sort((a, b) => a.nodeId - b.nodeId),
    ...(qdevice === undefined ? {} : { qdeviceVotes: qdevice.votes }),
  };
}

/**
 * Combines corosync's quorum status with the state of the quorum device. The device's vote is relied on only if the device reports that it
 * is connected, and every present member sees it as alive and voting.
 */
export function buildQuorumFacts(status: QuorumStatus, device: QdeviceState): QuorumFacts {
  const { quorate, expectedVotes, totalVotes, threshold, flags } = status;
  return { quorate, expectedVotes, totalVotes, threshold, flags, qdevice: buildQdeviceFacts(status, device) };
}

function buildQdeviceFacts(status: QuorumStatus, device: QdeviceState): QdeviceFacts {
  const counted = status.qdeviceVotes !== undefined || status.flags.includes('Qdevice');
  if (device.kind === 'none' && !counted) return { kind: 'none' };
  const state = device.kind === 'none' ? 'nothing' : device.state;
  const connected = device.kind === 'configured' && /^Connected\b/i.test(device.state);
  const members = status.members.map((member) => `${member.name} ${member.qdevice ?? 'nothing'}`);
  const alive = status.members.every((member) => /^A,V(,|$)/.test(member.qdevice ?? ''));
  return {
    kind: 'configured',
    votes: status.qdeviceVotes ?? 0,
    trusted: connected && alive,
    evidence: `QDevice state: ${state}; QDevice status flags of each node: ${members.join(', ')}`,
    ...(device.kind === 'configured' && device.host !== undefined ? { host: device.host } : {}),
  };
}

function parseField(text: string, name: string, pattern: RegExp, source: CommandOutputOrigin): string {
  const [, rawValue] = new RegExp(`^${name}:(.*)$`, 'm').exec(text) ?? [];
  const value = rawValue?.trim();
  if (value === undefined || !pattern.test(value)) throw createUnparsableOutputError(source, name, value);
  return value;
}

function parseMemberRows(text: string, source: CommandOutputOrigin): QuorumMember[] {
  const [, table] = text.split(/^Membership information\s*\n-+\n/m);
  const [header, ...rows] = nonEmptyLines(table ?? '');
  if (header === undefined || !/^\s*Nodeid\s+Votes\b/.test(header))
    throw createUnparsableOutputError(source, 'Membership information', header);
  return rows.map((row) => {
    const pattern = /^\s*(0x[0-9a-f]+|\d+)\s+(\d+)\s+(?:((?:N?A,N?V,N?MW)|NR)\s+)?(\S+)(?:\s+(\(.*\)))?\s*$/i;
    const [, id, votes, qdevice, name, remark] = pattern.exec(row) ?? [];
    if (id === undefined || votes === undefined || name === undefined)
      throw createUnparsableOutputError(source, 'Membership information', row);
    const member = { nodeId: Number(id), votes: Number(votes), name, local: remark === '(local)' };
    return qdevice === undefined ? member : { ...member, qdevice };
  });
}
