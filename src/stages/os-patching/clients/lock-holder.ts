/** Finds the process that holds the lock of dnf or apk. */
import { assertNotCliOption, commandTimeoutsMs, readOnlyCommand, type HostShell } from '../../../clients/core/command.ts';
import { rawQuery, runQuery } from '../../../clients/core/query.ts';

/** Only dnf 4 names the holder in its log. Otherwise it is another process of the same program. `pidof` exits with 1 if there is none. */
export async function findLockHolder(tool: string, log: string, hostShell: HostShell): Promise<string> {
  const [, pid, program] = /The application with PID (\d{1,10}) is: ([\w.+-]{1,40})/.exec(log) ?? [];
  if (pid !== undefined) return `process ${pid} (${program})`;
  const command = readOnlyCommand(commandTimeoutsMs.file, 'pidof', assertNotCliOption(tool));
  const other = await runQuery(
    hostShell,
    rawQuery(command, ({ stdout }) => /^\d{1,10}\b/.exec(stdout)?.[0]),
  );
  return other === undefined ? 'another process' : `process ${other} (${tool})`;
}
