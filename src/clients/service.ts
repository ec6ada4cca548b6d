/** proxroll's own units: the service, its timer, and the page in the browser. */
import { mustRun, changes, reads, deadlines, type At } from './at.ts';
import { answerQuery, filledLines, textQuery, unparsable, type Query } from './query.ts';
import { propertiesIn } from './systemd.ts';

const service = 'proxroll.service';

/** `exitStatus` is that of its last process. */
export interface ServiceState {
  readonly active: boolean;
  readonly exitStatus: number;
  /** systemd's id of the last start; empty if there was none since boot. */
  readonly invocation: string;
}

/* */
export const serviceStateQuery: Query<ServiceState> = textQuery(
  reads(deadlines.systemd, 'systemctl', 'show', service, '--property=ActiveState,ExecMainStatus,InvocationID,Job'),
  (text, source) => {
    const { ActiveState: active, Job: job = '', ExecMainStatus: exitStatus = 0, InvocationID: invocation = '' } = propertiesIn(text);
    if (active === undefined) throw unparsable(source, 'ActiveState', text);
    // While a service restarts it may be inactive, but has a job.
    const isActive = /^(active|activating|deactivating|reloading)$/.test(active) || /^[1-9]/.test(job);
    return { active: isActive, exitStatus: Number(exitStatus), invocation };
  },
);

/** Whether runs start by themselves. */
export const isScheduledQuery: Query<boolean> = answerQuery(
  reads(deadlines.systemd, 'systemctl', 'is-active', 'proxroll.timer'),
  ({ stdout }, source) => {
    const state = stdout.trim();
    if (!/^(active|inactive|failed|unknown|activating|deactivating)$/.test(state))
      throw unparsable(source, 'the state of the timer', state);
    return state === 'active';
  },
);

/** When proxroll.timer starts the next run, in milliseconds since the epoch; nothing if it is off. `systemctl show` has no figure for it. */
export const nextStartQuery: Query<number | undefined> = textQuery(
  reads(
    deadlines.systemd,
    ...(['busctl', 'get-property', 'org.freedesktop.systemd1', '/org/freedesktop/systemd1/unit/proxroll_2etimer'] as const),
    ...['org.freedesktop.systemd1.Timer', 'NextElapseUSecRealtime'],
  ),
  (text, source) => {
    const [, digits] = /^t (\d{1,20})$/.exec(text.trim()) ?? [];
    if (digits === undefined) throw unparsable(source, 'a time', text);
    const ms = Math.floor(Number(digits) / 1000);
    // A timer that is off has the greatest number there is, which is no date.
    return ms === 0 || Number.isNaN(new Date(ms).getTime()) ? undefined : ms;
  },
);

export function serviceLogQuery(invocation: string): Query<readonly string[]> {
  return textQuery(
    reads(deadlines.journal, 'journalctl', `_SYSTEMD_INVOCATION_ID=${invocation}`, '--output=cat', '--no-pager', '--lines=200'),
    filledLines,
  );
}

/** No effect if it runs already. */
export async function startService(at: At): Promise<void> {
  await mustRun(at, changes(deadlines.systemd, 'systemctl', 'start', service));
}

/** Of the page in the browser. */
const sockets = ['proxroll-page-act.socket', 'proxroll-page.socket'] as const;

/** `systemctl enable` makes it. */
export const pageIsOnFile = `/etc/systemd/system/sockets.target.wants/${sockets[1]}`;

/** `broken`: it is meant to be on, and nothing listens. */
export const pageStateQuery: Query<'on' | 'off' | 'broken'> = textQuery(
  reads(deadlines.systemd, 'systemctl', 'show', sockets[1], '--property=ActiveState,UnitFileState'),
  (text, source) => {
    const { ActiveState: active, UnitFileState: enabled } = propertiesIn(text);
    if (active === undefined) throw unparsable(source, 'ActiveState', text);
    return active === 'active' ? 'on' : enabled === 'enabled' ? 'broken' : 'off';
  },
);

/** What runs have left becomes readable for the page when it starts. No effect if it is on. @throws CommandFailed when its port is taken */
export async function startPage(at: At): Promise<void> {
  await mustRun(at, changes(deadlines.systemd, 'systemctl', 'enable', '--quiet', '--now', ...sockets));
}

/** Nothing is readable for it any more. No effect if it is off. */
export async function stopPage(at: At): Promise<void> {
  await mustRun(at, changes(deadlines.systemd, 'systemctl', 'disable', '--quiet', '--now', ...sockets));
  await mustRun(at, changes(deadlines.systemdStop, 'systemctl', 'stop', 'proxroll-page.service'));
  const itsFiles = ['/var/lib/proxroll', '-group', 'proxroll-page'] as const;
  await mustRun(
    at,
    changes(deadlines.file, 'find', ...itsFiles, '-exec', 'chmod', 'g=,g-s', '{}', '+', '-exec', 'chgrp', 'root', '{}', '+'),
  );
}
