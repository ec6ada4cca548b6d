/** Reads the programs of supervisord, whose own unit keeps running when they die. Source: `supervisorctl help`, of supervisor 4.2. */
import type { SupervisedProgram } from '../../model/health/supervised-programs.ts';
import { commandTimeoutsMs, readOnlyCommand } from '../core/command.ts';
import { matchOutputOrThrow, nonEmptyLines, rawQuery, textQuery, type Query } from '../core/query.ts';

const statusPattern = /^([!-~]{1,200}) +(RUNNING|STARTING|BACKOFF|FATAL|EXITED|STOPPING|STOPPED|UNKNOWN)\b/;
const processPattern = / pid (\d{1,10}), uptime (?:(\d{1,5}) days?, )?(\d\d?):(\d\d):(\d\d)/;

/** The exit code is 3 if any program is not running. */
export const supervisedProgramsQuery: Query<readonly SupervisedProgram[]> = rawQuery(
  readOnlyCommand(commandTimeoutsMs.systemd, 'supervisorctl', 'status'),
  ({ exitCode, stdout }, source, fail) => {
    if (exitCode !== 0 && exitCode !== 3) throw fail();
    return nonEmptyLines(stdout).map((line) => {
      const [name, status] = matchOutputOrThrow(line, statusPattern, 'a program', source);
      const [, pid, days = 0, hours, minutes, seconds] = processPattern.exec(line) ?? [];
      const uptimeS = ((Number(days) * 24 + Number(hours)) * 60 + Number(minutes)) * 60 + Number(seconds);
      return { name, status, ...(pid === undefined ? {} : { process: { pid: Number(pid), uptimeMs: uptimeS * 1000 } }) };
    });
  },
);

export const autostartedProgramsQuery: Query<readonly string[]> = textQuery(
  readOnlyCommand(commandTimeoutsMs.systemd, 'supervisorctl', 'avail'),
  (text, source) =>
    nonEmptyLines(text).flatMap((line) => {
      const [name, mode] = matchOutputOrThrow(line, /^([!-~]{1,200}) +(?:in use|avail) +(auto|manual) /, 'a program', source);
      return mode === 'auto' ? name : [];
    }),
);
