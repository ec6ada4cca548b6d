/** Describes the answer of the status route. Dashboards map single fields, so it is flat apart from `rows`, which alone names machines. */
import { z } from 'zod';
import { runOutcomes } from '../../model/run/outcome.ts';
import { attentionLevels, coverages, exposureKinds } from '../../model/inventory/machine-summary.ts';
import { siteStates } from '../../report/status/attention.ts';

export const dashboardStatusPath = '/api/status';

const count = (description: string) => z.int().nonnegative().optional().describe(description);
const time = (description: string) => z.string().optional().describe(`${description} The format is ISO 8601, in UTC.`);

const rowSchema = z.object({
  id: z.string().describe('A stable key, such as `node/pve1` or `guest/101`.'),
  name: z.string(),
  level: z
    .enum(attentionLevels)
    .describe(
      '`broken` and `attention` need a person. `routine` is pending work that does not, and with `dismissed`, a person has accepted what is wrong.',
    ),
  label: z.string().describe('Its most serious problem or its state, in words.'),
  reason: z.string().optional().describe('Why it needs attention, if no open problem says so.'),
  coverage: z.enum(coverages).describe('`patched` if proxroll installs its updates, or else why it does not.'),
  pendingUpdates: count('All pending updates, if its data is current.'),
  securityUpdates: count('The security updates among them.'),
  unclassifiedUpdates: count('Those whose vendor does not say whether they fix vulnerabilities.'),
  exposure: z.enum(exposureKinds).optional().describe('Why its oldest missing security fix is not in use.'),
  exposedSince: time('When that exposure began.'),
  lastPatchedAt: time('When a run last patched it.'),
});

export type DashboardRow = Readonly<z.infer<typeof rowSchema>>;

export const dashboardStatusSchema = z
  .object({
    needsAttention: z
      .boolean()
      .describe('True if a person should run `proxroll status`. Updates that a scheduled run will install do not set it.'),
    state: z.enum(siteStates).describe('The first of these states that applies.'),
    verdict: z.string().describe('Whether all is well, in one sentence.'),
    machinesNeedingAttention: count('The machines that need a person, as the verdict counts them.'),
    openProblems: count('The open problems of the machines that proxroll watches.'),
    failingSchedules: count('The schedules that have been failing to patch.'),
    machines: count('The machines that are selected for patching, and that the token may audit. The following counts cover only these.'),
    unknownMachines: count('The machines whose data is missing, incomplete or stale. They count with their last known updates.'),
    restartsNeeded: count('The machines with an update that is installed, but not in use yet.'),
    outOfSupport: count('The machines whose release gets no more security updates.'),
    pendingUpdates: count('All pending updates.'),
    securityUpdates: count('The pending security updates.'),
    unclassifiedUpdates: count('The pending updates whose vendor does not say whether they fix vulnerabilities.'),
    securityPendingSince: time('When the oldest pending security update was first seen.'),
    refreshedAt: time('When the machines were last checked for updates.'),
    lastRunOutcome: z.enum(runOutcomes).optional().describe('The outcome of the unfinished run, or else of the latest one.'),
    lastRunAt: time('The time of the last event of that run.'),
    nextRunAt: time('When the timer next starts or continues a run. Starts during a hold, and schedules that cannot start, are left out.'),
    rows: z.array(rowSchema).optional().describe('Every machine that the token may audit, with the most urgent first.'),
  })
  .meta({ title: `GET ${dashboardStatusPath}`, description: 'A value that is unknown is omitted, and never reported as 0.' });

export type DashboardStatus = Readonly<z.infer<typeof dashboardStatusSchema>>;
