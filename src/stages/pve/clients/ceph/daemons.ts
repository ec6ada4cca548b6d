/** Queries where the Ceph daemons run and which managers and metadata servers are active, and triggers failovers to their standbys. */
import { z } from 'zod';
import { assertNotCliOption, runCommandOrThrow, type HostShell } from '../../../../clients/core/command.ts';
import { lenientNumberSchema, lenientStringSchema, jsonQuery, optionalJsonField } from '../../../../clients/core/lenient-json.ts';
import type { Query } from '../../../../clients/core/query.ts';
import { cephDaemonTypes, type CephDaemon, type CephFsFacts } from '../../../../model/cluster/ceph.ts';
import { cephChangeCommand, cephJsonCommand } from './command.ts';

/** Daemon ids are validated strictly, because they are used as command-line arguments and in systemd unit names. */
const daemonIdSchema = lenientStringSchema.refine((id) => /^\w[\w.-]{0,200}$/.test(id));
const idsByHostSchema = optionalJsonField(z.record(z.string(), z.array(daemonIdSchema)));
const nodeListSchema = z.object({
  mon: z.record(z.string(), z.array(daemonIdSchema)),
  mgr: idsByHostSchema,
  osd: idsByHostSchema,
  mds: idsByHostSchema,
});

/** Lists the daemons with the host name that each of them last reported. The domain is removed, because node names have none. */
export const cephDaemonsQuery: Query<readonly CephDaemon[]> = jsonQuery(cephJsonCommand('node', 'ls'), nodeListSchema, (byType) =>
  cephDaemonTypes.flatMap((type) =>
    Object.entries(byType[type] ?? {}).flatMap(([host, ids]) => ids.map((id) => ({ type, id, host: host.split('.')[0] ?? host }))),
  ),
);

/** Returns the name of the active manager, or an empty string if there is none. */
export const activeCephManagerQuery: Query<string> = jsonQuery(
  cephJsonCommand('mgr', 'stat'),
  z.object({ active_name: lenientStringSchema }),
  ({ active_name: name }) => name,
);

const mdsSchema = z.object({ name: daemonIdSchema, state: z.string() });
const fsDumpSchema = z.object({
  standbys: z.array(mdsSchema),
  filesystems: z.array(
    z.object({
      mdsmap: z.object({ fs_name: lenientStringSchema, in: z.array(lenientNumberSchema), info: z.record(z.string(), mdsSchema) }),
    }),
  ),
});

export const cephFsQuery: Query<CephFsFacts> = jsonQuery(cephJsonCommand('fs', 'dump'), fsDumpSchema, ({ standbys, filesystems }) => ({
  standbys: standbys.map(({ name }) => name).sort(),
  fileSystems: filesystems.map(({ mdsmap }) => ({
    name: mdsmap.fs_name,
    ranks: mdsmap.in.length,
    servers: Object.values(mdsmap.info).map(({ name, state }) => ({ name, state: state.replace(/^up:/, '') })),
  })),
}));

/**
 * Makes a standby take over from an active Ceph manager or metadata server. The active daemon becomes a standby, but its process keeps
 * running the same binary.
 */
export async function failOverCephDaemon(hostShell: HostShell, type: 'mgr' | 'mds', id: string): Promise<void> {
  await runCommandOrThrow(hostShell, cephChangeCommand(type, 'fail', assertNotCliOption(id)));
}
