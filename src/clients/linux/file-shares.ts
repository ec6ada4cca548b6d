/** Finds the clients that are writing to a file server over SMB or NFS. */
import { z } from 'zod';
import { assertNotCliOption, readOnlyCommand, commandTimeoutsMs } from '../core/command.ts';
import { lenientStringSchema, optionalJsonField, parseJsonOutput } from '../core/lenient-json.ts';
import {
  rawQuery,
  nonEmptyLines,
  matchOutputOrThrow,
  optionalFileQuery,
  textQuery,
  createUnparsableOutputError,
  type Query,
} from '../core/query.ts';

/** The systemd unit of Samba. Stopping it closes all connections cleanly, and clients reconnect automatically once it is started again. */
export const sambaUnit = 'smbd.service';

export interface SambaWriter {
  /** A description of the client, such as `alice at 192.0.2.7`. */
  readonly client: string;
  /** The client's IP address. It is absent if the client's session has already ended. */
  readonly address?: string;
  readonly file: string;
}

const openFileSchema = z.object({
  server_id: z.object({ pid: lenientStringSchema }),
  access_mask: z.object({ WRITE_DATA: optionalJsonField(z.boolean()), APPEND_DATA: optionalJsonField(z.boolean()) }),
});
const statusSchema = z.object({
  sessions: z.record(
    z.string(),
    z.object({ server_id: z.object({ pid: lenientStringSchema }), username: optionalJsonField(z.string()), remote_machine: z.string() }),
  ),
  // Samba omits this key if it has never had a client.
  open_files: optionalJsonField(
    z.record(z.string(), z.object({ service_path: z.string(), filename: z.string(), opens: z.record(z.string(), openFileSchema) })),
  ),
});

/**
 * Lists the files that Samba clients have open for writing. The result is empty if Samba is not installed, and `undefined` if Samba is too
 * old to print JSON. Without root privileges, `smbstatus` prints an empty list and fails. The parser is based on output from Samba 4.17 and
 * 4.22.
 */
export const sambaWritersQuery: Query<readonly SambaWriter[] | undefined> = {
  ...rawQuery(readOnlyCommand(commandTimeoutsMs.file, 'smbstatus', '-j'), ({ exitCode, stdout, stderr }, source, fail) => {
    if (exitCode === 127) return [];
    // Old versions of `smbstatus` either reject the JSON option `-j`, or ignore it and print plain-text tables.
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

/** These are the FILE_WRITE_DATA and FILE_APPEND_DATA bits of an access mask. */
const writeAccessMask = 0x2 | 0x4;

/**
 * Lists the files that are open for writing on Samba versions that cannot print JSON. The table parser is based on output from Samba 4.22.
 */
export const legacySambaWritersQuery: Query<readonly SambaWriter[]> = textQuery(
  readOnlyCommand(commandTimeoutsMs.file, 'smbstatus'),
  (stdout, source) => {
    if (!/^\s*Samba version /.test(stdout)) throw createUnparsableOutputError(source, 'its version', stdout);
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
 * Returns the bytes that clients have written since the NFS server started, or `undefined` if it is not running. NFSv3 has no open files,
 * so a growing counter is the only sign of a writer. Source: fs/nfsd/stats.c in Linux.
 */
export const nfsBytesWrittenQuery: Query<number | undefined> = optionalFileQuery(
  readOnlyCommand(commandTimeoutsMs.file, 'cat', '/proc/net/rpc/nfsd'),
  undefined,
  (text, source) => Number(matchOutputOrThrow(text, /^io \d+ (\d+)$/m, 'io', source)[0]),
);

/** Lists the addresses that are connected to the NFS port. Source: `man ss`. */
export const nfsClientsQuery: Query<readonly string[]> = textQuery(
  readOnlyCommand(commandTimeoutsMs.file, 'ss', '-H', '-t', '-n', 'state', 'established', 'sport', '=', ':2049'),
  (text, source) => {
    const addresses = nonEmptyLines(text).map((line) => {
      const [address] = matchOutputOrThrow(line, /^\d+\s+\d+\s+\S+:2049\s+(\S+):\d+/, 'a connection', source);
      return address.replace(/^\[(?:::ffff:)?|\]$/g, '');
    });
    return [...new Set(addresses)].sort();
  },
);

/**
 * Lists those of the files, given as absolute paths, that have not changed for some time. It uses the time of the status change, because a
 * client can set that of the modification. A file that has gone is left out, for which `find` exits with 1.
 */
export function idleFilesQuery(paths: readonly string[], minutes: number): Query<readonly string[]> {
  const command = readOnlyCommand(
    commandTimeoutsMs.file,
    'find',
    '-L',
    ...paths.map((path) => assertNotCliOption(path)),
    '-maxdepth',
    '0',
    '-cmin',
    `+${minutes}`,
  );
  return rawQuery(command, ({ stdout }) => stdout.split('\n').filter((line) => paths.includes(line)));
}
