/** Decides which applications a run tries on a machine. */
import { isSameApplication } from '../../../model/applications/application.ts';
import { findDamagingTurn, findMachineRecord } from '../../../model/records/machine-record.ts';
import type { RunConfig } from '../../../config/run-config.ts';
import type { PlannedApplication } from '../../../model/applications/application-record.ts';
import type { RunOccasion } from '../../../model/applications/decide-application.ts';
import type { PlannedUpdateCommand } from '../../../model/plan/step.ts';
import { findPlannedUpdateCommand, planUpdateCommand } from '../../../model/plan/update-command.ts';
import { hashText } from '../../../model/secrets/public-form.ts';
import type { MachineToPatch } from '../machine/machine.ts';
import { readApplications, type ApplicationContext } from './read-applications.ts';
import { formatRecipeCall } from './selection.ts';

/** A schedule asks again after this long, because an updater installs the newest version, whatever the daily check has seen. */
const maxAnswerAgeMs = 10 * 60_000;

/**
 * Returns the machine with what is due. It keeps its `update` setting only if that is to run as it is written.
 *
 * @throws ShellError if the machine does not respond.
 */
export async function addDueApplications(
  machine: MachineToPatch,
  config: RunConfig,
  context: Omit<ApplicationContext, 'isRecent' | 'occasion'>,
): Promise<MachineToPatch> {
  const { update: _update, ...settings } = machine.settings;
  const occasion = getOccasion(machine, config);
  const { due: all } = await readApplications(machine, {
    ...context,
    occasion,
    isRecent: ({ isManaged, checkedAtMs }) =>
      !isManaged || (occasion === 'scheduled' && Math.abs(context.nowMs - checkedAtMs) < maxAnswerAgeMs),
  });
  const due = limitToApproval(all, machine, config);
  if (due.some(({ kind }) => kind === 'command')) return machine;
  const record = findMachineRecord(context.records, machine.title);
  const hasFailed = record?.applications?.some(({ setback }) => setback?.kind === 'failed' && setback.isHeld) === true;
  const isBroken = hasFailed && due.length === 0 && findDamagingTurn(record) !== undefined;
  return { ...machine, settings, dueApplications: due, ...(isBroken ? { hasBrokenApplication: true } : {}) };
}

/** What has become due since the approval waits for the next one, because it would cost the machine its approved packages. */
function limitToApproval(
  due: readonly PlannedApplication[],
  { title }: MachineToPatch,
  { spec }: RunConfig,
): readonly PlannedApplication[] {
  const turn = spec?.approval?.plan.machines?.find(({ machine }) => machine === title);
  if (turn === undefined) return due;
  const approved = findPlannedUpdateCommand(turn);
  if (approved?.applications === undefined) return approved === undefined ? [] : due;
  const { applications } = approved;
  const covered = due.filter((one) => applications.some((other) => isSameApplication(one, other)));
  return covered.length === applications.length ? covered : [];
}

function getOccasion({ name, guest }: MachineToPatch, { spec }: RunConfig): RunOccasion {
  if (spec?.schedule !== undefined) return 'scheduled';
  return spec?.scope.targets?.requested.some((target) => target === name || target === `${guest?.vmid}`) === true ? 'named' : 'manual';
}

/** Nothing makes an updater keep to a version, so the hash covers only the recipes and their arguments. */
export function planMachineCommand({ settings, dueApplications: applications = [] }: MachineToPatch): PlannedUpdateCommand | undefined {
  if (settings.update !== undefined) return planUpdateCommand(settings.update);
  if (applications.length === 0) return undefined;
  const sha256 = hashText(applications.map((one) => `${one.name} ${planUpdateCommand(formatRecipeCall(one)).sha256}`).join('\n'));
  return { sha256, summary: applications.map(({ name }) => name).join(', '), applications };
}
