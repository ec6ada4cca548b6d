/** proxroll's own units: the service, its timer, and the page in the browser. */
import { runOrThrow, mutatingCommand, readOnlyCommand, commandTimeoutsMs, type HostShell } from '../core/command.ts';
import { rawQuery, nonEmptyLines, textQuery, unparsableOutput, type Query } from '../core/query.ts';
import { parseUnitProperties } from './systemd.ts';

const serviceUnit = 'proxroll.service';

/** `exitStatus` is that of its last process. */
export interface ProxrollServiceState {
  readonly active: boolean;
  readonly exitStatus: number;
  /** systemd's id of the last start; empty if there was none since boot. */
  readonly invocation: string;
}

/* */
export const proxrollServiceStateQuery: Query<ProxrollServiceState> = textQuery(
  readOnlyCommand(commandTimeoutsMs.systemd, 'systemctl', 'show', serviceUnit, '--property=ActiveState,ExecMainStatus,InvocationID,Job'),
  (text, source) => {
    const { ActiveState: active, Job: job = '', ExecMainStatus: exitStatus = 0, InvocationID: invocation = '' } = parseUnitProperties(text);
    if (active === undefined) throw unparsableOutput(source, 'ActiveState', text);
    // While a service restarts it may be inactive, but has a job.
    const isActive = /^(active|activating|deactivating|reloading)$/.test(active) || /^[1-9]/.test(job);
    return { active: isActive, exitStatus: Number(exitStatus), invocation };
  },
);

/** Whether runs start by themselves. */
export const isTimerActiveQuery: Query<boolean> = rawQuery(
  readOnlyCommand(commandTimeoutsMs.systemd, 'systemctl', 'is-active', 'proxroll.timer'),
  ({ stdout }, source) => {
    const state = stdout.trim();
    if (!/^(active|inactive|failed|unknown|activating|deactivating)$/.test(state))
      throw unparsableOutput(source, 'the state of the timer', state);
    return state === 'active';
  },
);

/** When proxroll.timer starts the next run, in milliseconds since the epoch; nothing if it is off. `systemctl show` has no figure for it. */
export const nextTimerStartQuery: Query<number | undefined> = textQuery(
  readOnlyCommand(
    commandTimeoutsMs.systemd,
    ...(['busctl', 'get-property', 'org.freedesktop.systemd1', '/org/freedesktop/systemd1/unit/proxroll_2etimer'] as const),
    ...['org.freedesktop.systemd1.Timer', 'NextElapseUSecRealtime'],
  ),
  (text, source) => {
    const [, digits] = /^t (\d{1,20})$/.exec(text.trim()) ?? [];
    if (digits === undefined) throw unparsableOutput(source, 'a time', text);
    const ms = Math.floor(Number(digits) / 1000);
    // A timer that is off has the greatest number there is, which is no date.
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

/** No effect if it runs already. */
export async function startProxrollService(at: HostShell): Promise<void> {
  await runOrThrow(at, mutatingCommand(commandTimeoutsMs.systemd, 'systemctl', 'start', serviceUnit));
}

/** Of the page in the browser. */
const webUiSockets = ['proxroll-page-act.socket', 'proxroll-page.socket'] as const;

/** `systemctl enable` makes it. */
export const webUiEnabledSymlink = `/etc/systemd/system/sockets.target.wants/${webUiSockets[1]}`;

/** `broken`: it is meant to be on, and nothing listens. */
export const webUiStateQuery: Query<'on' | 'off' | 'broken'> = textQuery(
  readOnlyCommand(commandTimeoutsMs.systemd, 'systemctl', 'show', webUiSockets[1], '--property=ActiveState,UnitFileState'),
  (text, source) => {
    const { ActiveState: active, UnitFileState: enabled } = parseUnitProperties(text);
    if (active === undefined) throw unparsableOutput(source, 'ActiveState', text);
    return active === 'active' ? 'on' : enabled === 'enabled' ? 'broken' : 'off';
  },
);

/** What runs have left becomes readable for the page when it starts. No effect if it is on. @throws CommandFailedError when its port is taken */
export async function enableWebUi(at: HostShell): Promise<void> {
  await runOrThrow(at, mutatingCommand(commandTimeoutsMs.systemd, 'systemctl', 'enable', '--quiet', '--now', ...webUiSockets));
}

/** Nothing is readable for it any more. No effect if it is off. */
export async function disableWebUi(at: HostShell): Promise<void> {
  await runOrThrow(at, mutatingCommand(commandTimeoutsMs.systemd, 'systemctl', 'disable', '--quiet', '--now', ...webUiSockets));
  await runOrThrow(at, mutatingCommand(commandTimeoutsMs.systemdStop, 'systemctl', 'stop', 'proxroll-page.service'));
  const itsFiles = ['/var/lib/proxroll', '-group', 'proxroll-page'] as const;
  await runOrThrow(
    at,
    mutatingCommand(
      commandTimeoutsMs.file,
      'find',
      ...itsFiles,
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
