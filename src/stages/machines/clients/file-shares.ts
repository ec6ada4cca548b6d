/** Who writes to a file server, over SMB and over NFS. */
import { z } from 'zod';
import { readOnlyCommand, commandTimeoutsMs } from '../../../clients/core/command.ts';
import { lenientString, optionalField, parseJsonOutput } from '../../../clients/core/lenient-json.ts';
import {
  rawQuery,
  nonEmptyLines,
  matchOrThrow,
  optionalFileQuery,
  textQuery,
  unparsableOutput,
  type Query,
} from '../../../clients/core/query.ts';

/** Stopping it closes connections properly, and clients reconnect by themselves. */
export const sambaUnit = 'smbd.service';

export interface SambaWriter {
  /** `alice at 192.0.2.7` */
  readonly client: string;
  /** Missing if the session is over. */
  readonly address?: string;
  readonly file: string;
}

const openFileSchema = z.object({
  server_id: z.object({ pid: lenientString }),
  access_mask: z.object({ WRITE_DATA: optionalField(z.boolean()), APPEND_DATA: optionalField(z.boolean()) }),
});
const statusSchema = z.object({
  sessions: z.record(
    z.string(),
    z.object({ server_id: z.object({ pid: lenientString }), username: optionalField(z.string()), remote_machine: z.string() }),
  ),
  // Missing if there never was a client.
  open_files: optionalField(
    z.record(z.string(), z.object({ service_path: z.string(), filename: z.string(), opens: z.record(z.string(), openFileSchema) })),
  ),
});

/**
 * Files that are open for writing; empty without Samba. Without root it prints an empty list and fails. Recorded with Samba 4.17 and 4.22. Nothing
 * if Samba is too old for JSON.
 */
export const sambaWritersQuery: Query<readonly SambaWriter[] | undefined> = {
  ...rawQuery(readOnlyCommand(commandTimeoutsMs.file, 'smbstatus', '-j'), ({ exitCode, stdout, stderr }, source, fail) => {
    if (exitCode === 127) return [];
    // Old versions reject the option, or ignore it and print tables.
    if (/-j: unknown option/.test(stderr) || /^\s*Samba version /.test(stdout)) return undefined;
    if (exitCode !== 0) throw fail();
    const { sessions, open_files = {} } = parseJsonOutput(statusSchema, stdout, source);
    const clientOf = (pid: string): Omit<SambaWriter, 'file'> => {
      const session = Object.values(sessions).find(({ server_id }) => server_id.pid === pid);
      if (session === undefined) return { client: 'somebody' };
      const { username, remote_machine: address } = session;
      return { client: username === undefined ? address : `${username} at ${address}`, address };
    };
    return Object.values(open_files).flatMap(({ service_path, filename, opens }) =>
      Object.values(opens)
        .filter(({ access_mask }) => access_mask.WRITE_DATA === true || access_mask.APPEND_DATA === true)
        .map(({ server_id }) => ({ ...clientOf(server_id.pid), file: `${service_path}/${filename}` })),
    );
  }),
  keepsLongLines: true,
};

/** FILE_WRITE_DATA and FILE_APPEND_DATA of an access mask. */
const writeAccessMask = 0x2 | 0x4;

/** For old versions. The layout was recorded with Samba 4.22. */
export const legacySambaWritersQuery: Query<readonly SambaWriter[]> = textQuery(
  readOnlyCommand(commandTimeoutsMs.file, 'smbstatus'),
  (stdout, source) => {
    if (!/^\s*Samba version /.test(stdout)) throw unparsableOutput(source, 'its version', stdout);
    const rows = nonEmptyLines(stdout).map((line) => line.trim().split(/ {2,}/));
    const clients = new Map(
      rows.flatMap(([pid = '', user = '', ...columns]) => {
        const [address] = columns.find((column) => column.includes(' (ipv'))?.split(' ') ?? [];
        return address === undefined ? [] : [[pid, { client: `${user} at ${address}`, address }] as const];
      }),
    );
    return rows.flatMap(([pid = '', , deny = '', mask = '', , , folder = '', ...nameAndTime]) =>
      deny.startsWith('DENY_') && (Number(mask) & writeAccessMask) !== 0
        ? [{ ...(clients.get(pid) ?? { client: 'somebody' }), file: `${folder}/${nameAndTime.slice(0, -1).join('  ')}` }]
        : [],
    );
  },
);

/**
 * Bytes written by clients since its start; nothing if it does not run. Only its growth shows that a client writes: NFS version 3 does not open
 * files. Source: fs/nfsd/stats.c of Linux.
 */
export const nfsBytesWrittenQuery: Query<number | undefined> = optionalFileQuery(
  readOnlyCommand(commandTimeoutsMs.file, 'cat', '/proc/net/rpc/nfsd'),
  undefined,
  (text, source) => Number(matchOrThrow(text, /^io \d+ (\d+)$/m, 'io', source)[0]),
);

/** Clients that are connected to port 2049. Source: `man ss`. */
export const nfsClientsQuery: Query<readonly string[]> = textQuery(
  readOnlyCommand(commandTimeoutsMs.file, 'ss', '-H', '-t', '-n', 'state', 'established', 'sport', '=', ':2049'),
  (text, source) => {
    const addresses = nonEmptyLines(text).map((line) => {
      const [address] = matchOrThrow(line, /^\d+\s+\d+\s+\S+:2049\s+(\S+):\d+/, 'a connection', source);
      return address.replace(/^\[(?:::ffff:)?|\]$/g, '');
    });
    return [...new Set(addresses)].sort();
  },
);
