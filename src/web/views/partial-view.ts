/**
 * The views for an account that may audit only part of the cluster.
 *
 * Logs, findings, reasons and error messages can name any machine in any wording, so they cannot be filtered reliably. These views leave them
 * out, and are built only from names, counts and states that belong to a node or guest that the account may audit.
 */
import { findPlannedBackup } from '../../model/plan/protection.ts';
import { findOwnRestart } from '../../model/plan/planned-interruptions.ts';
import { listAdditionalDisruptedGuests, listDisruptedGuests } from '../../model/plan/disrupted-guests.ts';
import { pluralize } from '../../model/text/format.ts';
import { isBlockingFinding } from '../../model/run/finding.ts';
import { countSecurityUpdates, type PackageSet } from '../../model/packages/package-set.ts';
import { describePauseWaitCondition } from '../../model/run/pause.ts';
import type { TemporaryGuestChange } from '../../model/run/temporary-change.ts';
import { isEmptyPlan, type Plan } from '../../model/plan/plan.ts';
import { evacuationNeedsTargetNode, type EvacuationMethod } from '../../model/guest-policies/evacuation-method.ts';
import { formatDateTime } from '../../report/terminal/time-format.ts';
import { buildMachineStatusRows, type MachineStatusRow } from '../../report/status/machine-rows.ts';
import { markup, emptyHtml, type SafeHtml } from '../../report/html/markup.ts';
import { formatStepName, isRepairedGuest, repairedGuestLabel } from '../../report/status/results.ts';
import { type RunState } from '../../engine/journal/run-state.ts';
import { mayAuditGuest, mayAuditNode, type AccountPermissions } from '../auth/permissions.ts';
import { findGuestOfMachinePlan } from '../auth/scope.ts';
import { buildClusterMap, type MappedGuest } from './node-cards/cluster-map-data.ts';
import { findUnfinishedDisplayedRun, type DisplayedPlan, type WebUiViewData } from '../page-data.ts';
import { renderButtons, createCancelButton, type WebUiUser } from './buttons.ts';
import { emptyHomeSections, type HomePageSections } from './live-sections.ts';
import { renderInventoryHeading, renderInventoryTiles, type DisplayedInventory } from './inventory/inventory-summary.ts';
import { createApproveButton, createStartButton } from './plan/plan-buttons.ts';
import { isBeingCancelled, isRunActive } from './runs/run.ts';
import { renderStartNotices } from './start-notices.ts';
import { findDrainedNode, isPausedForMaintenance, type DrainedNode } from '../../engine/journal/drained-node.ts';
import { formatUndrainCommand } from '../../report/status/drain-status.ts';
import { getRunOutcome, markIfInterrupted, wasReturnedToService } from '../../engine/outcome/outcome.ts';
import { renderRestrictedOpenProblems } from './inventory/open-problems.ts';

const notice = markup`<p class="note neutral">You see only the nodes and guests that you may audit. Package names, logs, warnings and reasons
  require Sys.Audit on every node and VM.Audit on every guest.</p>`;

export function renderRestrictedHomeSections(data: WebUiViewData, viewer: WebUiUser, inventory: DisplayedInventory): HomePageSections {
  if (data.stored.damaged !== undefined)
    return { ...emptyHomeSections, now: markup`<h1>The journal of the last run is damaged</h1>${notice}` };
  const state = findUnfinishedDisplayedRun(data.stored)?.state;
  if (state === undefined) {
    const now = markup`${renderInventoryHeading(inventory, data.nowMs, emptyHtml)}${renderRestrictedOpenProblems(data, viewer)}${renderStartNotices(data)}`;
    return { ...emptyHomeSections, now, outlook: markup`${renderInventoryTiles(inventory, data.nowMs)}${notice}` };
  }
  if (isBeingCancelled(state, data))
    return { ...emptyHomeSections, now: markup`<h1>The run is being cancelled</h1>${renderRunTimes(state)}${notice}` };
  const isInterrupted = state.phase === 'running' && !isRunActive(state, data);
  const drained = findDrainedNode(state);
  return {
    ...emptyHomeSections,
    now:
      drained === undefined
        ? markup`<h1>${describeRunPhase(markIfInterrupted(state, !isInterrupted))}</h1>
      ${renderRunTimes(state)}${notice}${renderRunButtons(state, isInterrupted, viewer)}`
        : renderRestrictedDrainedNode(drained, viewer.permissions),
    machines: markup`${renderRestrictedOpenProblems(data, viewer)}${renderRunMachines(state, viewer.permissions)}`,
  };
}

function renderRestrictedDrainedNode({ node, sinceMs }: DrainedNode, permissions: AccountPermissions): SafeHtml {
  const isVisible = mayAuditNode(permissions, node);
  return markup`<h1>${isVisible ? node : 'A node'} is drained for maintenance</h1>
    <p class="soft">It has been drained since ${formatDateTime(sinceMs)}. Scheduled runs patch no node until it is back in service.</p>
    ${isVisible ? markup`<p class="advice">When the work is done, an administrator runs <code class="command">${formatUndrainCommand(node)}</code></p>` : emptyHtml}${notice}`;
}

export const restrictedPackagesView = markup`<h1>Package names are hidden from your account</h1>${notice}
  <p>The <a href="/">overview</a> has the number of updates for each machine that you may audit.</p>`;

export function renderRestrictedRunReport(state: RunState, { permissions }: WebUiUser): SafeHtml {
  return markup`<h1>${describeRunPhase(state)}</h1>${renderRunTimes(state)}${notice}${renderRunMachines(state, permissions)}`;
}

/**
 * Renders the plan page for a user who may audit only part of the cluster.
 *
 * @param mayNeedApproval - False if the systemd timer is known to be off or to start runs without an approval.
 */
export function renderRestrictedPlanView(data: WebUiViewData, viewer: WebUiUser, mayNeedApproval: boolean): SafeHtml {
  const { planned } = data.stored;
  const state = findUnfinishedDisplayedRun(data.stored)?.state;
  if (state !== undefined && data.stored.schedule === undefined)
    return markup`<h1>Plan of the current run</h1>
      <p><a href="/">View the run</a></p>
      ${notice}${state.plan === undefined ? emptyHtml : renderPlanMachines(state.plan, viewer.permissions)}`;
  if (planned === undefined) return markup`<h1>There is no current plan</h1><p>None has been made since the last run.</p>${notice}`;
  return markup`<h1>Plan from ${formatDateTime(planned.plan.takenAtMs)}</h1>
    ${notice}${renderStartNotices(data)}${renderPlanButtons(planned, data, viewer, mayNeedApproval)}${renderPlanMachines(planned.plan, viewer.permissions)}`;
}

/** Describes the phase of a run. It says "ended" rather than "succeeded", because machines that failed may be hidden from this account. */
export function describeRunPhase(state: RunState): string {
  const { phase, paused } = state;
  if (findDrainedNode(state) !== undefined) return 'A node is drained for maintenance';
  if (phase === 'paused')
    return `The run is paused${paused === undefined || describePauseWaitCondition(paused.code) === 'you' ? '' : ' until the next window'}`;
  if (getRunOutcome(state) === 'interrupted') return 'The run was interrupted';
  if (getRunOutcome(state) === 'refused') return 'The run was not allowed to start';
  return { running: 'A run is in progress', finished: 'The run has ended', abandoned: 'The run was cancelled' }[phase];
}

function renderRunTimes({ beganAtMs, lastAtMs, phase, paused }: RunState): SafeHtml {
  const reason = phase === 'paused' && paused !== undefined ? markup` Pause code: <code>${paused.code}</code>.` : emptyHtml;
  return markup`<p class="soft">Started ${formatDateTime(beganAtMs)}, last event ${formatDateTime(lastAtMs)}.${reason}</p>`;
}

function renderRunButtons(state: RunState, isInterrupted: boolean, viewer: WebUiUser): SafeHtml {
  const { run, phase, paused, lastAtMs } = state;
  if (phase === 'running' && !isInterrupted)
    return renderButtons(
      viewer,
      state.manualNode === undefined ? { action: 'pause', label: 'Pause', fields: { run } } : undefined,
      createCancelButton(state),
    );
  const pausedAtMs = String(phase === 'paused' ? (paused?.atMs ?? lastAtMs) : lastAtMs);
  const consequences = [
    'You do not have permission to see why the run paused. Resuming tells proxroll to continue despite that problem. If in doubt, ask an administrator.',
  ];
  const confirmation = { question: 'Resume this run?', consequences, label: 'Resume the run' };
  return renderButtons(viewer, { action: 'resume', label: 'Resume', fields: { run, pausedAtMs }, confirmation }, createCancelButton(state));
}

function renderPlanButtons(planned: DisplayedPlan, data: WebUiViewData, viewer: WebUiUser, mayNeedApproval: boolean): SafeHtml {
  if (isEmptyPlan(planned.plan)) return emptyHtml;
  const approve = createApproveButton(planned, 'the timer', data);
  return markup`${planned.findings.some(isBlockingFinding) ? markup`<p>A run cannot start now.</p>` : emptyHtml}
    ${renderButtons(viewer, createStartButton(planned, data), mayNeedApproval ? approve : undefined)}`;
}

interface Line {
  readonly name: string;
  readonly text: string;
  readonly status?: MachineStatusRow['status'];
}

function renderList(title: string, lines: readonly Line[]): SafeHtml {
  if (lines.length === 0) return emptyHtml;
  return markup`<h2>${title}</h2>
    <ol class="machines">${lines.map(({ name, text, status = '' }) => markup`<li class="${status}"><b>${name}</b> ${text}</li>`)}</ol>`;
}

function renderPlanMachines({ nodePlans, machines = [], manualNode }: Plan, permissions: AccountPermissions): SafeHtml {
  const nodes = nodePlans
    .filter(({ node }) => mayAuditNode(permissions, node))
    .map(({ node, set, rebootReasons }) => ({
      name: node,
      text: node === manualNode ? 'manual maintenance' : `${countPackages(set)}${rebootReasons.length > 0 ? ', reboot' : ''}`,
    }));
  const moved = nodePlans
    .flatMap(({ guests, out = [] }) => [
      ...guests.map(({ vmid, title, method }) => ({ vmid, name: title, text: describeEvacuation(method) })),
      ...out
        .filter(({ vmid }) => !guests.some((guest) => guest.vmid === vmid))
        .map(({ vmid, title }) => ({ vmid, name: title, text: 'is migrated to free capacity' })),
    ])
    .filter(({ vmid }) => mayAuditGuest(permissions, vmid));
  const patched = machines.flatMap((machine) => {
    const guest = findGuestOfMachinePlan(machine);
    if (guest === undefined || !mayAuditGuest(permissions, guest.vmid)) return [];
    const restart = findOwnRestart(machine);
    const planned = findPlannedBackup(machine);
    const backup = planned === undefined ? '' : planned.freeze === 'copy' ? ', backup that freezes it' : ', backup';
    const suffix = restart === undefined ? '' : restart.certainty === 'certain' ? ', restart' : ', may restart';
    return { name: machine.machine, text: `${machine.set === undefined ? 'is updated' : countPackages(machine.set)}${backup}${suffix}` };
  });
  const additional = nodePlans.flatMap((nodePlan) =>
    listAdditionalDisruptedGuests(nodePlan)
      .filter(({ vmid }) => mayAuditGuest(permissions, vmid))
      .map(({ title, effect }) => ({ name: title, text: `is ${effect === 'stop' ? 'shut down' : 'restarted'} while a node is patched` })),
  );
  const stopped = machines
    .flatMap(listDisruptedGuests)
    .filter(({ vmid }) => mayAuditGuest(permissions, vmid))
    .map(({ title }) => ({ name: title, text: 'is shut down while its storage is updated' }));
  return markup`${renderList('Nodes', nodes)}${renderList('Guests', removeDuplicates([...moved, ...additional, ...patched, ...stopped]))}`;
}

function removeDuplicates(lines: readonly Line[]): readonly Line[] {
  return [...new Map(lines.map((line) => [`${line.name}\n${line.text}`, line])).values()];
}

function countPackages(set: PackageSet): string {
  const security = countSecurityUpdates(set);
  return `${pluralize(set.changes.length, 'package')}${security === 0 ? '' : ` (${security} security)`}`;
}

function describeEvacuation(method: EvacuationMethod): string {
  if (method === 'block') return 'prevents the reboot of its node';
  if (method === 'restart-migration' || method === 'restart-elsewhere') return 'is restarted on another node';
  return evacuationNeedsTargetNode(method) ? 'is migrated' : 'is down while its node reboots';
}

function renderRunMachines(state: RunState, permissions: AccountPermissions): SafeHtml {
  const rows = buildMachineStatusRows(state);
  const toLine = (row: MachineStatusRow): Line => ({
    name: row.machine,
    text: describeRow(row, state),
    status: isPausedForMaintenance(state) ? 'working' : row.status,
  });
  const plannedNodes = new Set(state.plan?.nodePlans.map(({ node }) => node));
  // Only rows that are known to be nodes are kept. Before the run has a plan, a row may also be a guest or an external machine, and must
  // not be mistaken for a node that was removed from the cluster.
  const nodes = rows.filter(
    ({ machine }) => (plannedNodes.has(machine) || permissions.nodes.has(machine)) && mayAuditNode(permissions, machine),
  );
  const auditable = new Set(
    state.plan?.machines?.flatMap((machine) => {
      const guest = findGuestOfMachinePlan(machine);
      return guest !== undefined && mayAuditGuest(permissions, guest.vmid) ? machine.machine : [];
    }),
  );
  const patched = rows.filter(({ machine }) => auditable.has(machine));
  return markup`${renderList('Nodes', nodes.map(toLine))}${renderList('Guests', [...listAffectedGuests(state, permissions), ...patched.map(toLine)])}`;
}

function describeRow(row: MachineStatusRow, state: RunState): string {
  const { outcome, step, done } = row;
  if (isRepairedGuest(row, state)) return repairedGuestLabel;
  if (outcome === 'failed' || outcome === 'unhealthy' || outcome === 'skipped' || outcome === 'drained') return outcome;
  if (done !== undefined) {
    const result = wasReturnedToService(done, state)
      ? 'back in service'
      : `${pluralize(done.packages, 'package')} installed${done.rebooted ? ', restarted' : ''}`;
    return outcome === 'done' || outcome === 'up-to-date' ? result : `${result}; some work remains`;
  }
  if (outcome === 'not-started') return 'not started';
  return `${outcome}${step === undefined ? '' : ` at ${formatStepName(step.kind)}`}`;
}

/** Fixed texts for each guest state. The guest's `activity` text is not used, because it can name nodes that the user may not see. */
const linesByGuestState: Partial<Record<MappedGuest['state'], Omit<Line, 'name'>>> = {
  down: { text: 'is down', status: 'left' },
  moving: { text: 'is being migrated', status: 'working' },
};

const textsByGuestChange: Readonly<Record<TemporaryGuestChange['kind'], string>> = {
  'guest-moved': 'is away from its usual node',
  'ha-moved': 'is away from its usual node',
  'guest-stopped': 'is being shut down or started',
  'ha-stopped': 'is being shut down or started',
  'guest-left': 'may go down with its node',
};

function listAffectedGuests(state: RunState, permissions: AccountPermissions): readonly Line[] {
  const moved = new Set(state.guests.map(({ vmid }) => vmid));
  const changes = new Map(state.temporaryChanges.flatMap((change) => ('vmid' in change ? [[change.vmid, change] as const] : [])));
  return buildClusterMap(state, undefined)
    .guests.filter(({ vmid }) => mayAuditGuest(permissions, vmid))
    .flatMap(({ vmid, title: name, state: guestState }) => {
      const line = linesByGuestState[guestState];
      if (line !== undefined) return { name, ...line };
      const change = changes.get(vmid);
      if (change !== undefined) return { name, text: textsByGuestChange[change.kind] };
      return moved.has(vmid) ? { name, text: 'was moved or restarted' } : [];
    });
}
