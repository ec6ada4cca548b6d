/** Finds the services of a node that systemd has restarted again and again. Such a service is never listed as failed. */
import { commandTimeoutsMs, readOnlyCommand } from '../../../clients/core/command.ts';
import { matchOutputOrThrow, textQuery, type Query } from '../../../clients/core/query.ts';
import { parseUnitFacts } from '../../../clients/linux/systemd/unit-facts.ts';
import type { RestartingUnit } from '../../../model/cluster/node.ts';
import { listServiceWorkloads } from '../../../model/health/systemd-units.ts';
import { minLoopCrashes } from '../../../model/health/workload.ts';

export const restartingUnitsScript =
  "date +%s && TZ=UTC0 systemctl show --property=Id,LoadState,ActiveState,SubState,NRestarts,InactiveExitTimestamp,ExecMainStartTimestamp '*.service'";

export const restartingUnitsQuery: Query<readonly RestartingUnit[]> = textQuery(
  readOnlyCommand(commandTimeoutsMs.systemd, 'sh', '-c', restartingUnitsScript),
  (text, source) => {
    const [nowS] = matchOutputOrThrow(text, /^(\d{1,12})\n/, 'the time', source);
    return listServiceWorkloads({ units: parseUnitFacts(text.slice(nowS.length), source), activeTriggers: [] })
      .filter(({ restarts, state }) => restarts >= minLoopCrashes && state !== 'failed')
      .map(({ name, state, startedAtMs = 0 }) => ({ name, upMs: state === 'restarting' ? 0 : Number(nowS) * 1000 - startedAtMs }));
  },
);
