/** Controls proxroll's own systemd units: the service, its timer and the web UI. */
import { runCommandOrThrow, mutatingCommand, readOnlyCommand, commandTimeoutsMs, type HostShell } from '../../core/command.ts';
import { rawQuery, nonEmptyLines, textQuery, createUnparsableOutputError, type Query } from '../../core/query.ts';
import { parseUnitProperties } from './systemd.ts';

const serviceUnit = 'proxroll.service';

/** Describes the state of `proxroll.service`. `exitStatus` is the exit status of its most recent main process. */
export interface ProxrollServiceState {
  readonly active: boolean;
  readonly exitStatus: number;
  /** This is systemd's id for the latest start. It is empty if the service has not started since boot. */
  readonly invocation: string;
}

export const proxrollServiceStateQuery: Query<ProxrollServiceState> = textQuery(
  readOnlyCommand(commandTimeoutsMs.systemd, 'systemctl', 'show', serviceUnit, '--property=ActiveState,ExecMainStatus,InvocationID,Job'),
  (text, source) => {
    const { ActiveState: active, Job: job = '', ExecMainStatus: exitStatus = 0, InvocationID: invocation = '' } = parseUnitProperties(text);
    if (active === undefined) throw createUnparsableOutputError(source, 'ActiveState', text);
    // A restarting service may briefly be inactive, but it then has a pending job.
    const isActive = /^(active|activating|deactivating|reloading)$/.test(active) || /^[1-9]/.test(job);
    return { active: isActive, exitStatus: Number(exitStatus), invocation };
  },
);

/** Returns when `proxroll.service` was last started, in whole seconds. The time is missing if it has not been started since boot. */
export const proxrollServiceStartQuery: Query<number | undefined> = textQuery(
  readOnlyCommand(commandTimeoutsMs.systemd, 'systemctl', 'show', serviceUnit, '--property=InactiveExitTimestamp', '--timestamp=unix'),
  (text, source) => {
    const { InactiveExitTimestamp: timestamp } = parseUnitProperties(text);
    if (timestamp === undefined) throw createUnparsableOutputError(source, 'the start of the service', text);
    const [, seconds] = /^@(\d{1,11})$/.exec(timestamp) ?? [];
    return seconds === undefined ? undefined : Number(seconds) * 1000;
  },
);

/** Checks whether proxroll.timer is active. Without it, no run starts automatically. */
export const isProxrollTimerActiveQuery: Query<boolean> = rawQuery(
  readOnlyCommand(commandTimeoutsMs.systemd, 'systemctl', 'is-active', 'proxroll.timer'),
  ({ stdout }, source) => {
    const state = stdout.trim();
    if (!/^(active|inactive|failed|unknown|activating|deactivating)$/.test(state))
      throw createUnparsableOutputError(source, 'the state of the timer', state);
    return state === 'active';
  },
);

/**
 * Returns when proxroll.timer fires next, in milliseconds since the epoch, or `undefined` if it is disabled. It uses busctl because
 * `systemctl show` prints this time only as text.
 */
export const nextTimerStartQuery: Query<number | undefined> = textQuery(
  readOnlyCommand(
    commandTimeoutsMs.systemd,
    ...(['busctl', 'get-property', 'org.freedesktop.systemd1', '/org/freedesktop/systemd1/unit/proxroll_2etimer'] as const),
    ...['org.freedesktop.systemd1.Timer', 'NextElapseUSecRealtime'],
  ),
  (text, source) => {
    const [, digits] = /^t (\d{1,20})$/.exec(text.trim()) ?? [];
    if (digits === undefined) throw createUnparsableOutputError(source, 'a time', text);
    const ms = Math.floor(Number(digits) / 1000);
    // A disabled timer reports the largest 64-bit number, which is not a valid date.
    return ms === 0 || Number.isNaN(new Date(ms).getTime()) ? undefined : ms;
  },
);

export function proxrollServiceLogQuery(invocation: string): Query<readonly string[]> {
  return textQuery(
    readOnlyCommand(
      commandTimeoutsMs.journal,
      'journalctl',
      `_SYSTEMD_INVOCATION_ID=${invocation}`,
      '--output=cat',
      '--no-pager',
      '--lines=200',
    ),
    nonEmptyLines,
  );
}

/** Starts `proxroll.service`. This has no effect if the service is already running. */
export async function startProxrollService(hostShell: HostShell): Promise<void> {
  await runCommandOrThrow(hostShell, mutatingCommand(commandTimeoutsMs.systemd, 'systemctl', 'start', serviceUnit));
}

const webUiSockets = ['proxroll-page-act.socket', 'proxroll-page.socket'] as const;

/** The symlink that `systemctl enable` creates for the web UI's socket. It exists while the web UI is enabled. */
export const webUiEnabledSymlink = `/etc/systemd/system/sockets.target.wants/${webUiSockets[1]}`;

/** Reads whether the web UI is enabled. The result is `broken` if it is enabled but its socket is not listening. */
export const webUiStateQuery: Query<'on' | 'off' | 'broken'> = textQuery(
  readOnlyCommand(commandTimeoutsMs.systemd, 'systemctl', 'show', webUiSockets[1], '--property=ActiveState,UnitFileState'),
  (text, source) => {
    const { ActiveState: active, UnitFileState: enabled } = parseUnitProperties(text);
    if (active === undefined) throw createUnparsableOutputError(source, 'ActiveState', text);
    return active === 'active' ? 'on' : enabled === 'enabled' ? 'broken' : 'off';
  },
);

/**
 * Enables the web UI, unless it is already enabled. When the web UI starts, it gains read access to the files of earlier runs. A running
 * server is stopped, because it reads the node's certificate only at its start; the next request starts it again.
 *
 * @throws CommandFailedError if its port is in use.
 */
export async function enableWebUi(hostShell: HostShell): Promise<void> {
  await stopWebServer(hostShell);
  await runCommandOrThrow(
    hostShell,
    mutatingCommand(commandTimeoutsMs.systemd, 'systemctl', 'enable', '--quiet', '--now', ...webUiSockets),
  );
}

async function stopWebServer(hostShell: HostShell): Promise<void> {
  await runCommandOrThrow(hostShell, mutatingCommand(commandTimeoutsMs.systemdStop, 'systemctl', 'stop', 'proxroll-page.service'));
}

/** Stops the web UI and revokes its read access to the state folder. This has no effect if it is already disabled. */
export async function disableWebUi(hostShell: HostShell): Promise<void> {
  await runCommandOrThrow(
    hostShell,
    mutatingCommand(commandTimeoutsMs.systemd, 'systemctl', 'disable', '--quiet', '--now', ...webUiSockets),
  );
  await stopWebServer(hostShell);
  const sharedFiles = ['/var/lib/proxroll', '-group', 'proxroll-page'] as const;
  await runCommandOrThrow(
    hostShell,
    mutatingCommand(
      commandTimeoutsMs.file,
      'find',
      ...sharedFiles,
      '-exec',
      'chmod',
      'g=,g-s',
      '{}',
      '+',
      '-exec',
      'chgrp',
      'root',
      '{}',
      '+',
    ),
  );
}
