/** Defines the section `schedules`, and the values that its entries share with the top-level keys. */
import { z } from 'zod';
import { parseMaintenanceWindow } from '../../model/maintenance-windows/maintenance-window.ts';
import { parseScheduleEntry } from '../../model/schedules/schedule-syntax.ts';
import { rebootModes } from './nodes.ts';

export const upgradeModes = ['full', 'security', 'none'] as const;
export const timerModes = ['any-plan', 'approved-plans'] as const;
export const stageNames = ['nodes', 'guests', 'machines', 'unifi', 'certificates', 'exporters'] as const;

const startTimesSchema = z.array(
  z
    .string()
    .refine(
      (text) => parseScheduleEntry(text) !== undefined,
      'must be days and a time, such as `sun 04:00`, `weekends 03:00` or `first sunday 04:00`',
    ),
);

export const windowsSchema = z.array(
  z
    .string()
    .refine(
      (text) => parseMaintenanceWindow(text) !== undefined,
      'must be days and times, such as `sat,sun 04:00-08:00` or `mon-fri 22:00-02:00`',
    ),
);

/** A name is also a folder in the state directory, a metric label and an argument of the service. */
const scheduleNameSchema = z
  .string()
  .regex(/^[a-z][a-z0-9_-]{0,39}$/, 'must be a name of up to 40 lower-case letters, digits, - and _ that begins with a letter');

const scheduleEntrySchema = z.strictObject({
  schedule: startTimesSchema.min(1).describe('When the timer starts this schedule.'),
  // An empty list is refused, because it must not come to mean everything.
  targets: z
    .array(z.string().trim().min(1))
    .min(1)
    .optional()
    .describe('The machines to patch, as for `proxroll run`: names, VMIDs, `tag:NAME`, `pool:NAME`, `type:ct` or `type:vm`.'),
  stages: z.array(z.enum(stageNames)).min(1).optional().describe('The stages to run, as for `--stage`.'),
  upgrade: z.enum(upgradeModes).optional().describe('What is installed.'),
  reboot: z.enum(rebootModes).optional().describe('When nodes, guests and other machines reboot.'),
  windows: windowsSchema.optional().describe('When this schedule may patch.'),
  timer: z.enum(timerModes).optional().describe('Whether this schedule needs an approved plan.'),
  announce_runs: z
    .boolean()
    .optional()
    .describe('Whether its plan is sent a day ahead. `true` also sends the routine plans of a schedule that runs more often than weekly.'),
});

export const schedulesSchema = z
  .record(scheduleNameSchema, scheduleEntrySchema)
  .default({})
  .describe(
    'When runs start, each schedule under a name that you choose, such as `nightly: {schedule: daily 03:00, targets: type:ct}`. `schedule` gives one time or a list, such as `sun 04:00`, `weekends 03:00` or `first sunday 04:00`. `targets` and `stages` limit the run, as they do for `proxroll run`. With both, it covers the targets that are in those stages. `upgrade`, `reboot`, `windows`, `timer` and `announce_runs` override the top-level keys. Here, `reboot` also applies to guests and other machines. If a machine has its own `upgrade` or `reboot`, the value that does less applies. `proxroll setup` writes the first schedules and turns the timer on. After that, a change takes effect when the file is saved. `proxroll hold NAME` skips the next run of one.',
  );
