/**
 * The views for an account that may audit only part of the cluster.
 *
 * Logs, findings, reasons and error messages can name any machine in any wording, so they cannot be filtered reliably. These views leave them
 * out, and are built only from names, counts and states that belong to a node or guest that the account may audit.
 */
import { counted } from '../model/amounts.ts';
import { blocks } from '../model/finding.ts';
import { countSecurity, type PackageSet } from '../model/packages.ts';
import { awaited } from '../model/pause.ts';
import { isIdle, type Plan } from '../model/plan.ts';
import { goesAway, type Way } from '../model/way.ts';
import { dateTime } from '../report/clock-time.ts';
import { nodeRows, type NodeRow } from '../report/node-rows.ts';
import { markup, nothing, type Markup } from '../report/page/markup.ts';
import { guestsDown, stepText } from '../report/result.ts';
import { isOver, type RunState } from '../run/state.ts';
import { button, buttons, cancelButton, startButton, type Viewer } from './buttons.ts';
import type { Facts, Seen } from './facts.ts';
import type { Parts } from './home.ts';
import { mayAuditGuest, mayAuditNode, type Permissions } from './permissions.ts';
import { isOutdated, lookNote } from './plan-view.ts';
import { findGuest } from './scope.ts';

const notice = markup`<p class="note warn">You see only the nodes and guests that you may audit. Logs, warnings and reasons are hidden: they need
  Sys.Audit on every node and VM.Audit on every guest.</p>`;

export function renderPartialHome(seen: Seen, viewer: Viewer): Parts {
  const { run, damaged } = seen.facts;
  if (run === undefined) {
    const title = damaged === undefined ? 'There has been no run yet' : 'The journal of the last run is damaged';
    return { now: markup`<h1>${title}</h1>${notice}`, machines: nothing, events: nothing };
  }
  const { state } = run;
  const isInterrupted = state.phase === 'running' && !seen.isCarried;
  return {
    now: markup`<h1>${isInterrupted ? 'The run was interrupted' : describePhase(state)}</h1>
      ${renderRunTimes(state)}${notice}${renderRunButtons(state, isInterrupted, viewer)}`,
    machines: renderRunMachines(state, viewer.permissions),
    events: nothing,
  };
}

export function renderPartialReport(state: RunState, { permissions }: Viewer): Markup {
  return markup`<h1>${describePhase(state)}</h1>${renderRunTimes(state)}${notice}${renderRunMachines(state, permissions)}`;
}

export function renderPartialPlan(seen: Seen, viewer: Viewer): Markup {
  const { run, planned } = seen.facts;
  if (run !== undefined && !isOver(run.state))
    return markup`<h1>The plan of the current run</h1>
      <p><a href="/">To the run</a></p>
      ${notice}${run.state.plan === undefined ? nothing : renderPlanMachines(run.state.plan, viewer.permissions)}`;
  if (planned === undefined) return markup`<h1>There is no plan</h1><p>None has been made since the last run.</p>${notice}`;
  // The root process has already removed the details from its answers to this account, but not from those to other accounts.
  const ownRequest = seen.look?.by === viewer.name && seen.look.isRedacted ? lookNote(seen) : nothing;
  return markup`<h1>The plan of ${dateTime(planned.plan.takenAtMs)}</h1>
    ${notice}${ownRequest}${renderPlanButtons(planned, seen.nowMs, viewer)}${renderPlanMachines(planned.plan, viewer.permissions)}`;
}

/** "Ended" makes no claim about the result, because the machines that failed may be hidden. */
export function describePhase({ phase, paused }: RunState): string {
  if (phase === 'paused')
    return `The run is paused${paused === undefined || awaited(paused.code) === 'you' ? '' : ' until the next window'}`;
  return { running: 'A run is in progress', finished: 'The run has ended', abandoned: 'The run was cancelled' }[phase];
}

function renderRunTimes({ beganAtMs, lastAtMs, phase, paused }: RunState): Markup {
  const reason = phase === 'paused' && paused !== undefined ? markup` Pause code: <code>${paused.code}</code>.` : nothing;
  return markup`<p class="soft">Started ${dateTime(beganAtMs)}, last event ${dateTime(lastAtMs)}.${reason}</p>`;
}

function renderRunButtons(state: RunState, isInterrupted: boolean, viewer: Viewer): Markup {
  const { run, phase, paused, lastAtMs } = state;
  if (isOver(state)) return nothing;
  if (phase === 'running' && !isInterrupted) return buttons(viewer, button('pause', 'Pause', { run }), cancelButton(state));
  const pausedAtMs = String(phase === 'paused' ? (paused?.atMs ?? lastAtMs) : lastAtMs);
  const asks = 'Resuming accepts what the run has paused for, and you cannot see the details. If in doubt, ask an administrator.';
  return buttons(viewer, button('resume', 'Resume', { run, pausedAtMs }, { asks }), cancelButton(state));
}

function renderPlanButtons({ plan, digest, findings }: NonNullable<Facts['planned']>, nowMs: number, viewer: Viewer): Markup {
  if (isIdle(plan)) return nothing;
  const approve = button('approve', 'Approve for the timer', { plan: digest });
  if (findings.some(blocks)) return markup`<p>A run cannot start now.</p>${buttons(viewer, approve)}`;
  return buttons(viewer, ...(isOutdated(plan, nowMs) ? [] : [startButton(digest)]), approve);
}

interface Line {
  readonly name: string;
  readonly text: string;
  readonly status?: NodeRow['status'];
}

function renderList(title: string, lines: readonly Line[]): Markup {
  if (lines.length === 0) return nothing;
  return markup`<h2>${title}</h2>
    <ol class="machines">${lines.map(({ name, text, status = '' }) => markup`<li class="${status}"><b>${name}</b>${text}</li>`)}</ol>`;
}

function renderPlanMachines({ tracks, machines = [] }: Plan, permissions: Permissions): Markup {
  const nodes = tracks
    .filter(({ node }) => mayAuditNode(permissions, node))
    .map(({ node, set, rebootReasons }) => ({ name: node, text: `${countPackages(set)}${rebootReasons.length > 0 ? ', reboot' : ''}` }));
  const moved = tracks
    .flatMap(({ guests, out = [] }) => [
      ...guests.map(({ vmid, title, way }) => ({ vmid, name: title, text: describeEvacuation(way) })),
      ...out
        .filter(({ vmid }) => !guests.some((guest) => guest.vmid === vmid))
        .map(({ vmid, title }) => ({ vmid, name: title, text: 'is migrated to make room' })),
    ])
    .filter(({ vmid }) => mayAuditGuest(permissions, vmid));
  const patched = machines.flatMap((machine) => {
    const guest = findGuest(machine);
    if (guest === undefined || !mayAuditGuest(permissions, guest.vmid)) return [];
    return { name: machine.node, text: machine.set === undefined ? 'is updated' : countPackages(machine.set) };
  });
  const stopped = machines
    .flatMap(({ steps }) => steps.flatMap(({ dependants = [] }) => dependants))
    .filter(({ vmid }) => mayAuditGuest(permissions, vmid))
    .map(({ title }) => ({ name: title, text: 'is shut down while its storage is updated' }));
  return markup`${renderList('Nodes', nodes)}${renderList('Guests', removeDuplicates([...moved, ...patched, ...stopped]))}`;
}

function removeDuplicates(lines: readonly Line[]): readonly Line[] {
  return [...new Map(lines.map((line) => [`${line.name}\n${line.text}`, line])).values()];
}

function countPackages(set: PackageSet): string {
  const security = countSecurity(set);
  return `${counted(set.changes.length, 'package')}${security === 0 ? '' : ` (${security} security)`}`;
}

function describeEvacuation(way: Way): string {
  if (way === 'block') return 'prevents the reboot of its node';
  if (way === 'restart-migration' || way === 'restart-elsewhere') return 'is restarted on another node';
  return goesAway(way) ? 'is migrated' : 'is down while its node reboots';
}

function renderRunMachines(state: RunState, permissions: Permissions): Markup {
  const rows = nodeRows(state);
  const toLine = (row: NodeRow): Line => ({ name: row.node, text: describeRow(row, state), status: row.status });
  const plannedNodes = new Set(state.plan?.tracks.map(({ node }) => node));
  // Before there is a plan, a row may be any kind of machine, and must not be mistaken for a node that has been removed.
  const nodes = rows.filter(({ node }) => (plannedNodes.has(node) || permissions.nodes.has(node)) && mayAuditNode(permissions, node));
  const auditable = new Set(
    state.plan?.machines?.flatMap((machine) => {
      const guest = findGuest(machine);
      return guest !== undefined && mayAuditGuest(permissions, guest.vmid) ? machine.node : [];
    }),
  );
  const patched = rows.filter(({ node }) => auditable.has(node));
  return markup`${renderList('Nodes', nodes.map(toLine))}${renderList('Guests', [...listMovedGuests(state, permissions), ...patched.map(toLine)])}`;
}

function describeRow({ status, step, done }: NodeRow, state: RunState): string {
  if (done?.failed === true) return 'failed';
  if (done !== undefined) {
    const result = `${counted(done.packages, 'package')} installed${done.rebooted ? ', restarted' : ''}`;
    return done.left.length === 0 ? result : `${result}; something is left to do`;
  }
  if (status === 'waiting') return isOver(state) ? 'not started' : 'waiting';
  return `${status === 'left' ? 'stopped' : status}${step === undefined ? '' : ` at ${stepText(step.kind)}`}`;
}

function listMovedGuests(state: RunState, permissions: Permissions): readonly Line[] {
  const touched = [...state.guests, ...state.loans].flatMap((item) => ('vmid' in item ? [[item.vmid, item.title] as const] : []));
  return [...new Map(touched)]
    .filter(([vmid]) => mayAuditGuest(permissions, vmid))
    .map(([vmid, name]): Line => {
      const loans = state.loans.filter((loan) => 'vmid' in loan && loan.vmid === vmid);
      if (guestsDown({ ...state, loans }).length > 0) return { name, text: 'is down', status: 'left' };
      if (state.guests.some((trip) => trip.vmid === vmid && trip.end === 'under-way'))
        return { name, text: 'is being moved, stopped or started', status: 'working' };
      return { name, text: loans.length > 0 ? 'has not been put back yet' : 'was moved or restarted' };
    });
}
