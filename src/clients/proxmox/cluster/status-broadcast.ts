/**
 * What each node broadcasts every ten seconds about itself, its guests and its storages, as pmxcfs keeps it in memory (`broadcast_rrd` in
 * PVE::Service::pvestatd). pmxcfs drops a row after five minutes by its own clock, so no row is older, whatever the clocks of the nodes say.
 */
import { readOnlyCommand, commandTimeoutsMs } from '../../core/command.ts';
import { textQuery, unparsableOutput, type Query, type OutputOrigin } from '../../core/query.ts';

interface Row {
  /** By the clock of its node, in seconds since the epoch. */
  readonly writtenAtS: number;
}

export interface GuestBroadcast extends Row {
  readonly name?: string;
  /** QEMU's word, for a VM that runs. */
  readonly status: string;
  readonly template: boolean;
  readonly maxMemoryBytes?: number;
  /** As the guest itself reports it. */
  readonly memoryBytes?: number;
  /** What its process takes on the node; from Proxmox VE 9 on. */
  readonly hostMemoryBytes?: number;
}

export interface NodeBroadcast extends Row {
  readonly uptimeS?: number;
  readonly processors?: number;
  readonly memoryBytes?: number;
  readonly maxMemoryBytes?: number;
}

export interface StorageBroadcast extends Row {
  readonly totalBytes?: number;
  readonly usedBytes?: number;
}

export interface StatusBroadcast {
  readonly guests: ReadonlyMap<number, GuestBroadcast>;
  readonly nodes: ReadonlyMap<string, NodeBroadcast>;
  /** By `NODE/STORAGE`. Only storages that the node can use have a row. */
  readonly storages: ReadonlyMap<string, StorageBroadcast>;
}

/** Empty for some seconds after the start of pmxcfs. @throws UnparsableOutputError for an unknown form: then `pvesh` has to be asked */
export const statusBroadcastQuery: Query<StatusBroadcast> = textQuery(
  readOnlyCommand(commandTimeoutsMs.file, 'cat', '/etc/pve/.rrd'),
  (text, source) => {
    const guests = new Map<number, GuestBroadcast>();
    const nodes = new Map<string, NodeBroadcast>();
    const storages = new Map<string, StorageBroadcast>();
    // pmxcfs writes the file again for each reader, and a second reader at the same time truncates it.
    if (text !== '' && !text.endsWith('\n')) throw unparsableOutput(source, 'the end of the rows', text.slice(-100));
    for (const line of text.split('\n')) {
      if (line === '') continue;
      const [, form = '', id = '', rest = ''] = /^([^/:]+)\/([^:]+):(.*)$/.exec(line) ?? [];
      const of = rowKindsByPrefix[form];
      if (of === 'guest' && /^\d+$/.test(id)) keepNewer(guests, Number(id), parseGuestRow(rest, line, source));
      else if (of === 'node') keepNewer(nodes, id, parseNodeRow(rest, line, source));
      else if (of === 'storage' && /^[^/]+\/[^/]+$/.test(id)) keepNewer(storages, id, parseStorageRow(rest, line, source));
      else throw unparsableOutput(source, 'a row', line);
    }
    return { guests, nodes, storages };
  },
);

/** Forms of Proxmox VE 9 and 8. Each node writes its own. */
const rowKindsByPrefix: Readonly<Record<string, 'guest' | 'node' | 'storage' | undefined>> = {
  'pve-vm-9.0': 'guest',
  'pve2.3-vm': 'guest',
  'pve-node-9.0': 'node',
  'pve2-node': 'node',
  'pve-storage-9.0': 'storage',
  'pve2-storage': 'storage',
};

/** For five minutes after a move between nodes of two releases, a guest has a row in both forms. */
function keepNewer<K, V extends Row>(rows: Map<K, V>, key: K, row: V): void {
  const other = rows.get(key);
  if (other === undefined || other.writtenAtS <= row.writtenAtS) rows.set(key, row);
}

/** The name may contain a colon, so the fields behind it are what counts. */
const guestRowPattern = /^[^:]*:(.*?):([a-z][a-z-]*):([01]):(\d{9,}):(.*)$/s;

function parseGuestRow(rest: string, line: string, source: OutputOrigin): GuestBroadcast {
  const [, name = '', status, template, writtenAtS, figures = ''] = guestRowPattern.exec(rest) ?? [];
  const [, , maxMemory, memory, , disk, , , , , hostMemory] = figures.split(':');
  if (status === undefined || disk === undefined) throw unparsableOutput(source, 'the row of a guest', line);
  return {
    writtenAtS: Number(writtenAtS),
    status,
    template: template === '1',
    ...(name === '' || name === 'U' ? {} : { name }),
    ...parseNumbers({ maxMemoryBytes: maxMemory, memoryBytes: memory, hostMemoryBytes: hostMemory }, line, source),
  };
}

function parseNodeRow(rest: string, line: string, source: OutputOrigin): NodeBroadcast {
  const [uptime, , writtenAtS = '', , processors, , , maxMemory, memory, , , , rootUsed] = rest.split(':');
  if (!/^\d{9,}$/.test(writtenAtS) || rootUsed === undefined) throw unparsableOutput(source, 'the row of a node', line);
  return {
    writtenAtS: Number(writtenAtS),
    ...parseNumbers({ uptimeS: uptime, processors, memoryBytes: memory, maxMemoryBytes: maxMemory }, line, source),
  };
}

function parseStorageRow(rest: string, line: string, source: OutputOrigin): StorageBroadcast {
  const [writtenAtS = '', total, used] = rest.split(':');
  if (!/^\d{9,}$/.test(writtenAtS) || used === undefined) throw unparsableOutput(source, 'the row of a storage', line);
  return { writtenAtS: Number(writtenAtS), ...parseNumbers({ totalBytes: total, usedBytes: used }, line, source) };
}

/** `U` is Perl's undef. */
function parseNumbers<K extends string>(
  texts: Readonly<Record<K, string | undefined>>,
  line: string,
  source: OutputOrigin,
): { readonly [key in K]?: number } {
  const told = Object.entries<string | undefined>(texts).flatMap(([key, text]) => {
    if (text === undefined || text === 'U' || text === '') return [];
    if (!/^\d+(\.\d+)?(e\+\d+)?$/.test(text)) throw unparsableOutput(source, key, line);
    return [[key, Number(text)] as const];
  });
  return Object.fromEntries(told) as { readonly [key in K]?: number };
}
