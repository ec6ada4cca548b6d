/** Inspects, stops and starts the systemd units of Ceph's daemons. Run these commands on the daemons' own node. */
import {
  mutatingCommand,
  readOnlyCommand,
  runCommandOrThrow,
  commandTimeoutsMs,
  type HostShell,
} from '../../../../clients/core/command.ts';
import { createUnparsableOutputError, textQuery, type Query } from '../../../../clients/core/query.ts';
import type { CephDaemon } from '../../../../model/cluster/ceph.ts';

export interface CephUnitState {
  readonly daemon: CephDaemon;
  /** systemd's `ActiveState`, such as `active`, `deactivating` or `failed`, or `queued` if a pending job is about to change it. */
  readonly state: string;
  /** The id is 0 if the unit has no process. */
  readonly pid: number;
}

export function getCephUnitName({ type, id }: CephDaemon): string {
  return `ceph-${type}@${id}.service`;
}

/** systemd separates the units with an empty line, and prints the properties in an order of its own. */
export function cephUnitStatesQuery(daemons: readonly CephDaemon[]): Query<readonly CephUnitState[]> {
  const command = readOnlyCommand(
    commandTimeoutsMs.systemd,
    'systemctl',
    'show',
    ...daemons.map(getCephUnitName),
    '--property=Id,ActiveState,MainPID,Job',
  );
  return textQuery(command, (text, source) => {
    const blocks = text.split('\n\n');
    return daemons.map((daemon) => {
      const block = blocks.find((candidate) => candidate.split('\n').includes(`Id=${getCephUnitName(daemon)}`)) ?? '';
      const [state, pid] = [/^ActiveState=([a-z-]+)$/m.exec(block)?.[1], /^MainPID=(\d{1,10})$/m.exec(block)?.[1]];
      if (state === undefined || pid === undefined)
        throw createUnparsableOutputError(source, `the state of ${getCephUnitName(daemon)}`, text);
      // A restart passes through `inactive`, and leaves the unit `active` until its job begins. Neither state is final then.
      const isQueued = /^Job=\d/m.test(block) && !state.endsWith('activating');
      return { daemon, state: isQueued ? 'queued' : state, pid: Number(pid) };
    });
  });
}

/** Queues the job and returns at once. systemd completes the job even if proxroll is killed. */
export async function controlCephUnits(
  hostShell: HostShell,
  verb: 'start' | 'stop' | 'restart',
  daemons: readonly CephDaemon[],
): Promise<void> {
  const units = daemons.map(getCephUnitName);
  // Ceph's units allow only three starts in 30 minutes, and this resets the count. It fails for a unit that systemd has unloaded, which
  // has no count.
  if (verb !== 'stop')
    await hostShell.shell.run(hostShell.host, mutatingCommand(commandTimeoutsMs.systemd, 'systemctl', 'reset-failed', ...units));
  await runCommandOrThrow(hostShell, mutatingCommand(commandTimeoutsMs.systemd, 'systemctl', verb, '--no-block', ...units));
}
