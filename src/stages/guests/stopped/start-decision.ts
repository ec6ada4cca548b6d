/** Decides whether a stopped container with `start_if_stopped` may be started for its updates, and whether that is due. */
import type { RunConfig } from '../../../config/run-config.ts';
import type { ClusterState } from '../../../model/cluster/cluster-state.ts';
import { formatGuestTitle, type GuestFacts } from '../../../model/guests/guest.ts';
import type { SkipReason } from '../../../model/plan/plan.ts';
import { knownValue, mapQueryResult } from '../../../model/query-result.ts';
import type { MachineRecord } from '../../../model/records/machine-record.ts';
import { cmd, rich } from '../../../model/text/rich-text.ts';
import { formatZonedDateTime } from '../../../model/time/time-zone.ts';
import { isNamedByPerson, skipReportOnlyMachines } from '../../os-patching/machine/report-only.ts';
import { startsIfStopped } from '../../os-patching/machine/start-obstacles.ts';
import { skipReservedMachines } from '../../os-patching/run-scope/reserved-machines.ts';
import { selectGuestsToPatch } from '../selection/select-guests.ts';

/** Returns why the run would leave the container alone even if it were running, or why it may no longer start it. */
export function findSelectionRefusal(guest: GuestFacts, cluster: ClusterState, config: RunConfig): SkipReason | undefined {
  const running: GuestFacts = { ...guest, status: knownValue({ kind: 'running' } as const) };
  const selected = selectGuestsToPatch(config, { ...cluster, guests: mapQueryResult(cluster.guests, () => [running]) });
  const { machines, skippedMachines } = skipReservedMachines(skipReportOnlyMachines(selected, config), config, cluster);
  const skipped = skippedMachines.find(({ subject }) => subject === formatGuestTitle(guest));
  if (skipped !== undefined || (machines.length > 0 && startsIfStopped(guest, config))) return skipped;
  return { blocker: 'settings', why: 'guests.patch no longer allows starting it', isExpected: true };
}

const dayMs = 24 * 60 * 60_000;
/** A weekly run must find the start due, although the last one happened some time into its run. */
const fullStartIntervalMs = 6.5 * dayMs;
/** A schedule for security fixes waits a day longer, so that it starts nothing where a weekly run installs everything. */
const securityStartIntervalMs = 7.5 * dayMs;

/** Only a running container can say whether it has updates. It is started once a week, unless a person names it. */
export function explainStartNotDue(
  guest: GuestFacts,
  record: MachineRecord | undefined,
  config: RunConfig,
  nowMs: number,
): SkipReason | undefined {
  const { vmid, name } = guest;
  if (record?.lastStart === undefined) return undefined;
  if (isNamedByPerson({ machine: record.title, vmid, name }, config)) return undefined;
  const isSecurityOnly = config.spec?.schedule?.upgrade === 'security';
  const ageMs = nowMs - ((isSecurityOnly ? record.lastStart.atMs : record.lastStart.forAllUpdatesAtMs) ?? 0);
  // A date in the future comes from a wrong clock.
  if (ageMs < 0 || ageMs > (isSecurityOnly ? securityStartIntervalMs : fullStartIntervalMs)) return undefined;
  return {
    why: `it is stopped, and is started for its updates once a week, last on ${formatZonedDateTime(record.lastStart.atMs)}`,
    remedy: rich`to patch it now: ${cmd`proxroll run ${vmid}`}`,
    isExpected: true,
  };
}
