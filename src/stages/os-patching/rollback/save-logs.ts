/** Saves the logs that explain a guest's failure, because the rollback erases them. */
import type { HostShell } from '../../../clients/core/command.ts';
import { optionalQuery, runQueries, runQueryList } from '../../../clients/core/query.ts';
import { journalWarningsQuery } from '../../../clients/linux/os-facts.ts';
import { serviceLogQuery, syslogTailQuery } from '../clients/startup.ts';
import { failedUnitsQuery } from '../../../clients/linux/systemd/systemd.ts';
import { saveProgramLog } from '../../../engine/stored-runs/program-logs.ts';
import { getHostShell, type RunContext } from '../../../engine/context/run-context.ts';
import { isTransientError, unwrapQueryResultOrThrow } from '../../../engine/errors/transient-errors.ts';
import type { MachineStep } from '../../../model/plan/step.ts';
import { valueOrDefault } from '../../../model/query-result.ts';
import { buildMachineLogFileName } from '../../debian/systemd-job.ts';
import { getRecordedLists, type MachineHealthBaseline } from '../health/recorded-baseline.ts';
import { compareHealth } from '../health/compare-health.ts';
import { observeMachine } from '../health/observe-machine.ts';
import { observeUdpPorts } from '../health/udp-ports.ts';

const maxUnits = 20;

export async function saveGuestLogs(step: MachineStep, context: RunContext): Promise<void> {
  const name = buildMachineLogFileName('journal', step.machine);
  try {
    await saveProgramLog(name, await readFailureLogs(getHostShell(context, step.machine), getRecordedLists(step, context)), context);
  } catch (error) {
    if (!isTransientError(error)) throw error;
    // A repeated step may find the guest stopped, and must keep what its first attempt has saved.
    if ((await context.runtime.ports.store.read(`runs/${context.state().run}/${name}`)) === undefined)
      await saveProgramLog(name, `${error.message}\n`, context);
  }
}

async function readFailureLogs(hostShell: HostShell, baseline: MachineHealthBaseline): Promise<string> {
  const { warnings, failed, syslog } = await runQueries(hostShell, {
    warnings: optionalQuery(journalWarningsQuery),
    failed: optionalQuery(failedUnitsQuery),
    syslog: optionalQuery(syslogTailQuery),
  });
  if (!warnings.known) return unwrapQueryResultOrThrow(syslog.known ? syslog : warnings);
  // proxroll's own jobs have their own logs, in which the arguments of configured commands are masked.
  const newlyFailed = valueOrDefault(failed, []).filter(
    (unit) => baseline['failed']?.includes(unit) !== true && !unit.startsWith('proxroll'),
  );
  const observed = await observeMachine(hostShell, baseline);
  const lists = { ...observed.lists, ...(await observeUdpPorts(hostShell, baseline)) };
  const { workloads, closedPorts } = compareHealth(baseline, { ...observed, lists });
  const missing = workloads
    .filter(
      ({ before, subject, finding }) => finding !== undefined || (subject.restarts > 0 && subject.startedAtMs !== before?.startedAtMs),
    )
    .flatMap(({ subject }) => (subject.kind === 'service' ? subject.name : []));
  const units = [...new Set([...newlyFailed, ...missing, ...closedPorts.flatMap(({ service }) => service ?? [])])].slice(0, maxUnits);
  if (units.length === 0) return warnings.value;
  const logs = await runQueryList(hostShell, units.map(serviceLogQuery).map(optionalQuery));
  const sections = logs.map((log, index) => `== ${units[index]}\n${log.known ? log.value : `${log.why}\n`}`);
  return [...sections, `== warnings since the boot\n${warnings.value}`].join('\n');
}
