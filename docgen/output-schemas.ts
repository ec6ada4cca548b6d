/** Builds the JSON Schema of each command's `--json` output from the descriptions in `src/cli/json/`. */
import { dismissalOutput } from '../src/cli/json/open-problem.ts';
import { z } from 'zod';
import {
  addedRejectionOutput,
  cancellingOutput,
  controlRequestOutput,
  holdOutput,
  liftedRejectionsOutput,
  rejectionListOutput,
} from '../src/cli/json/controls.ts';
import { jsonError } from '../src/cli/json/error.ts';
import {
  guestHistoryOutput,
  journalCheckOutput,
  journalOutput,
  nodeHistoryOutput,
  runComparisonOutput,
  runListOutput,
} from '../src/cli/json/history.ts';
import { cveSearchOutput, deviceListOutput, guestListOutput, inventoryOutput } from '../src/cli/json/inventory.ts';
import type { JsonType } from '../src/cli/json/json-type.ts';
import { approvalOutput, checkOutput, planDifferencesOutput, planOutput, skipReasonsOutput } from '../src/cli/json/planning.ts';
import { rehearsalOutput } from '../src/cli/json/rehearsal.ts';
import { reportOutput } from '../src/cli/json/report.ts';
import { savesOutput } from '../src/cli/json/saves.ts';
import {
  configCheckOutput,
  notificationTestOutput,
  settingsOutput,
  sshKeyOutput,
  trustedHostOutput,
  webUiOutput,
} from '../src/cli/json/setup.ts';
import { noRunOutput, notStartedOutput, runStatusOutput } from '../src/cli/json/status.ts';
import { releasedDrainOutput, temporaryChanges } from '../src/cli/json/temporary-changes.ts';
import { periodReportOutput } from '../src/cli/json/period-report.ts';

export type JsonSchema = z.core.JSONSchema.JSONSchema;

const watchedRun = [runStatusOutput, noRunOutput];
const startedRun = [...watchedRun, notStartedOutput];
const cancelledRun = [...watchedRun, cancellingOutput, releasedDrainOutput];

/** Lists the documents that each command can print, apart from an error alone. */
const commandOutputs = {
  updates: [inventoryOutput, cveSearchOutput],
  check: [checkOutput],
  plan: [planOutput],
  'plan diff': [planDifferencesOutput],
  approve: [approvalOutput],
  'why-not': [skipReasonsOutput],
  run: startedRun,
  status: watchedRun,
  pause: [controlRequestOutput],
  resume: watchedRun,
  cancel: cancelledRun,
  changes: [temporaryChanges],
  saves: [savesOutput],
  report: [reportOutput, noRunOutput],
  history: [runListOutput, journalOutput, guestHistoryOutput, periodReportOutput],
  'history show': [journalOutput],
  'history diff': [runComparisonOutput],
  'history node': [nodeHistoryOutput],
  'history verify': [journalCheckOutput],
  drain: startedRun,
  undrain: [...watchedRun, notStartedOutput, releasedDrainOutput],
  dismiss: [dismissalOutput],
  hold: [holdOutput],
  unhold: [holdOutput],
  reject: [rejectionListOutput, addedRejectionOutput, liftedRejectionsOutput],
  rollback: startedRun,
  guests: [guestListOutput],
  devices: [deviceListOutput],
  key: [sshKeyOutput],
  trust: [trustedHostOutput],
  'config check': [configCheckOutput],
  'config show': [settingsOutput],
  'notify test': [notificationTestOutput],
  web: [webUiOutput],
  'web on': [webUiOutput],
  'web off': [webUiOutput],
  rehearse: [rehearsalOutput],
  demo: [runStatusOutput, notStartedOutput],
} satisfies Readonly<Record<string, readonly JsonType<never>[]>>;

export type JsonCommand = keyof typeof commandOutputs;

/** The commands that take `--json`. */
export const jsonCommands = Object.keys(commandOutputs) as readonly JsonCommand[];

/** @param command - Without a command, the schema accepts only an error. */
export function buildOutputSchema(command?: JsonCommand): JsonSchema {
  const error = jsonError.toSchema().describe('Why the command did not succeed.');
  const documents = (command === undefined ? [] : commandOutputs[command]).map((output) => {
    const schema = output.toSchema();
    if (!(schema instanceof z.ZodObject)) return schema;
    const { id: title, description } = schema.meta() ?? {};
    return z.object({ ...schema.shape, error: error.optional() }).meta({ title, description });
  });
  const failure = z.object({ error }).meta({ title: 'Failure', description: 'The command failed before it had a result.' });
  return z.toJSONSchema(z.union([...documents, failure]).meta({ title: `proxroll ${command ?? 'COMMAND'} --json` }), {
    // The settings contain values that the loader has transformed.
    unrepresentable: 'any',
    override: ({ jsonSchema }) => {
      // A script's copy of the schema should also accept the fields that later releases add.
      if (jsonSchema.additionalProperties === false) delete jsonSchema.additionalProperties;
      delete jsonSchema.format;
    },
  });
}
