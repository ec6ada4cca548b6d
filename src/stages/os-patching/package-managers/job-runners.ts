/** Runs a package manager's long commands in the background. */
import { runCommandOrThrow, type HostShell } from '../../../clients/core/command.ts';
import { runQuery } from '../../../clients/core/query.ts';
import type { Argv } from '../../../ports/shell.ts';
import { classifyAptFailure } from '../../../clients/apt/apt-get.ts';
import { findFailureCauseInLog } from '../../../clients/core/failure-cause.ts';
import { removeDetachedJobCommand, detachedJobLogQuery, detachedJobStateQuery, startDetachedJobCommand } from '../clients/detached-job.ts';
import { removeSystemdJob, readSystemdJobState, startSystemdJob, type SystemdJobState } from '../../debian/systemd-job.ts';

/** Runs a long command so that it survives a lost connection: as a systemd unit, or as a detached process if there is no systemd. */
export interface BackgroundJobRunner {
  /** Starts the job, unless it is already running. */
  start(hostShell: HostShell, name: string, argv: Argv): Promise<void>;
  state(hostShell: HostShell, name: string): Promise<SystemdJobState>;
  /** Removes what is left of a finished job. */
  drop(hostShell: HostShell, name: string, ended: 'succeeded' | 'failed'): Promise<void>;
}

export const systemdJobRunner: BackgroundJobRunner = { start: startSystemdJob, state: readSystemdJobState, drop: removeSystemdJob };

export const detachedJobRunner: BackgroundJobRunner = {
  start: async (hostShell, name, argv) => {
    if ((await runQuery(hostShell, detachedJobStateQuery(name))).kind === 'working') return;
    await runCommandOrThrow(hostShell, removeDetachedJobCommand(name));
    await runCommandOrThrow(hostShell, startDetachedJobCommand(name, argv));
  },
  state: async (hostShell, name) => {
    const state = await runQuery(hostShell, detachedJobStateQuery(name));
    if (state.kind !== 'ended') return { kind: state.kind };
    if (state.exitCode === 0) return { kind: 'succeeded' };
    const log = await runQuery(hostShell, detachedJobLogQuery(name));
    return {
      kind: 'failed',
      log,
      cause: findFailureCauseInLog(log),
      failure: classifyAptFailure({ stdout: log, stderr: '' }),
      killed: state.exitCode > 128,
    };
  },
  drop: async (hostShell, name) => void (await runCommandOrThrow(hostShell, removeDetachedJobCommand(name))),
};
