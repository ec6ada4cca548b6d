/** Tells the web server what only root can read. Each new summary also makes it ask the root helper again, so that no page shows an old fact. */
import { outdatedSummary, summarizeSchedules, type SummaryInputs } from '../../../web/status-api/schedule-summary.ts';
import type { CliActions } from '../../interfaces.ts';
import { findOrphanedDrain } from '../../orphaned-drain.ts';
import { describeNextScheduledRun } from '../../schedule.ts';
import { addSilentTimer, readScheduleForecasts } from '../../service/timer-outlook.ts';
import type { CliSession } from '../../session.ts';
import { explainError } from '../../errors/error-messages.ts';

/** No run starts with an invalid configuration, so the views must stop promising one. The error is thrown all the same. */
export async function renewWebUiSummary(session: CliSession, inputs: SummaryInputs | undefined): Promise<void> {
  if (!('config' in (await session.environment.readConfig(session.globals))))
    await (await session.connectForControl()).saveScheduleSummary({ ...outdatedSummary, inputs });
  const actions = await session.connectWithoutSecrets();
  if (inputs !== undefined && inputs.config !== (await actions.readScheduleSummary())?.inputs?.config) await actions.updateEnrolment();
  // Pages wait for this, so it waits for no other node.
  await actions.holds('own-node');
  await saveWebUiSummary(session, actions, inputs);
}

async function saveWebUiSummary(session: CliSession, actions: CliActions, inputs: SummaryInputs | undefined): Promise<void> {
  const schedules = await readScheduleForecasts(actions);
  const hasOrphanedDrain = (await findOrphanedDrain(session, actions)) !== undefined;
  const summary = summarizeSchedules(schedules, await actions.readOpenProblems(), hasOrphanedDrain, session.environment.clock.now());
  const { failingSchedules } = addSilentTimer(summary, await describeNextScheduledRun(session), await actions.isServiceActive());
  const isCancelling = (await actions.readControlRequest())?.wish === 'cancel';
  await actions.saveScheduleSummary({ ...summary, failingSchedules, isCancelling, inputs });
}

/** Renews the summary if the web UI is on. The command has done its work by then, so a failure here is only reported. */
export async function publishChange(session: CliSession): Promise<void> {
  try {
    const actions = await session.connectWithoutSecrets();
    const earlier = await actions.readScheduleSummary();
    if (earlier !== undefined) await saveWebUiSummary(session, actions, earlier.inputs);
  } catch (error) {
    // Commands that control a run work with an invalid configuration, which has its own messages.
    if ('config' in (await session.environment.readConfig(session.globals)))
      session.printNotice(`proxroll: the web UI may show this late: ${explainError(error).headline}`);
  }
}
