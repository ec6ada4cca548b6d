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
  /** The id of the unit's process, or 0 if the unit has no process. */
  readonly pid: number;
}

export function getCephUnitName({ type, id }: CephDaemon): string {
  return `ceph-${type}@${id}.service`;
}

/**
 * Reads the state of the daemons' systemd units. In the output, an empty line separates the units, and the properties are not in the
 * requested order.
 */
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
      // During a restart, the unit stays `active` until systemd begins the job, and is briefly `inactive` later. While a job is pending,
      // both states are therefore reported as `queued`.
      const isQueued = /^Job=\d/m.test(block) && !state.endsWith('activating');
      return { daemon, state: isQueued ? 'queued' : state, pid: Number(pid) };
    });
  });
}

/**
 * Asks systemd to start, stop or restart the daemons' units, without waiting for the result. systemd completes the job even if proxroll is
 * killed.
 */
export async function controlCephUnits(
  hostShell: HostShell,
  verb: 'start' | 'stop' | 'restart',
  daemons: readonly CephDaemon[],
): Promise<void> {
  const units = daemons.map(getCephUnitName);
  // Ceph's units allow only three starts in 30 minutes, and `reset-failed` resets that counter. Its exit code is ignored, because the
  // command fails for a unit that systemd has unloaded, and such a unit has no counter.
  if (verb !== 'stop')
    await hostShell.shell.run(hostShell.host, mutatingCommand(commandTimeoutsMs.systemd, 'systemctl', 'reset-failed', ...units));
  await runCommandOrThrow(hostShell, mutatingCommand(commandTimeoutsMs.systemd, 'systemctl', verb, '--no-block', ...units));
}
