/**
 * Remembers the alarms about a run that its journal does not show: reminders of its pause, and errors of the service. The process that ends
 * the run reads them, so that their receivers also learn of the end.
 */
import { z } from 'zod';
import { readJsonFile } from '../../engine/json-file.ts';
import { notificationKinds, notificationSeverities, type Alarm } from '../../model/notifications/message.ts';
import type { StateStore } from '../../ports/store.ts';
import { claimWarnings, type WarningReport } from './warning-log.ts';

/** No method rejects, because a notification must not make a run fail. */
export interface AlarmLog {
  add(run: string, alarm: Alarm): Promise<void>;
  read(run: string): Promise<readonly Alarm[]>;
  /** Returns whether a message with these warnings is due. If the record fails, every warning is. */
  claimWarnings(report: WarningReport): Promise<boolean>;
}

const alarmsSchema = z.array(z.object({ kind: z.enum(notificationKinds), severity: z.enum(notificationSeverities) }));

function getPath(run: string): string {
  return `runs/${run}/alarms.json`;
}

export function createAlarmLog(store: StateStore, onError: (error: unknown) => void): AlarmLog {
  const read = async (run: string): Promise<readonly Alarm[]> => (await readJsonFile(store, getPath(run), alarmsSchema)) ?? [];
  const add = async (run: string, { kind, severity }: Alarm): Promise<void> => {
    const known = await read(run);
    if (known.some((alarm) => alarm.kind === kind && alarm.severity === severity)) return;
    await store.write(getPath(run), `${JSON.stringify([...known, { kind, severity }])}\n`);
  };
  return {
    add: (run, alarm) => add(run, alarm).catch(onError),
    read: (run) =>
      read(run).catch((error: unknown) => {
        onError(error);
        return [];
      }),
    claimWarnings: (report) =>
      claimWarnings(store, report).catch((error: unknown) => {
        onError(error);
        return report.isSentAnyway || report.warnings.length > 0;
      }),
  };
}
