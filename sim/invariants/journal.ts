/**
 * Checks that every change is journaled before it happens, that temporary changes are reverted or reported, and that no secret
 * is printed.
 */
import { simulatedProxyManagerAccount } from '../services/proxy-manager.ts';
import { isHaRebalanceEnabled } from '../../src/stages/pve/clients/ha-scheduler.ts';
import { describeTemporaryChange, getTemporaryChangeId, type TemporaryChange } from '../../src/model/run/temporary-change.ts';
import { getFaultEffect, type WorldEvent, type WorldLogEntry } from '../world/events.ts';
import type { SimGuest } from '../guests/guest.ts';
import type { SimNode } from '../hosts/node.ts';
import { arrivedAfterRebootOrder } from './guests.ts';
import { wasShutDownByOperator, type RunHistory } from './history.ts';
import { findStopsByOperator } from './operator-stops.ts';
import type { World } from '../world/world.ts';

export function checkJournalWrittenFirst(history: RunHistory): string | undefined {
  return findUnjournaledChange(history) ?? findUnpersistedEntry(history) ?? findFalseRebootEntry(history);
}

function findUnjournaledChange({ facts, journal }: RunHistory): string | undefined {
  // Other machines have the same steps as nodes, under another stage's prefix.
  const isJournaled = (before: number, step: string): boolean =>
    journal.some(({ at, event }) => at <= before && event.type === 'step.started' && event.step.endsWith(step.replace(/^pve/, '')));
  for (const { index, event } of facts) {
    const step = getStepCausingEvent(event);
    if (step === undefined || wasDoneByOperator(facts, event, index) || isJournaled(index, step)) continue;
    if (event.type === 'ceph.noout' && isJournaled(index, `pve/${event.host}/restart-osds`)) continue;
    if (event.type === 'crs' && facts.some((fact) => getFaultEffect(fact.event, 'sets-crs')?.crs === event.crs)) continue;
    return `${step} happened before it was journaled`;
  }
  return undefined;
}

/**
 * Every entry that the last process considers durable must be on disk, in the same order. Earlier entries may come from another
 * release, and the disk may hold entries that were never announced.
 */
function findUnpersistedEntry({ journal, onDisk }: RunHistory): string | undefined {
  // Each run has a file of its own, and a paused run may be cancelled after a later one has ended.
  const offsets = new Map<string | undefined, number>();
  const begins = journal
    .map(({ event }) => event.type === 'run.resumed' || (event.type === 'steps.planned' && event.wave === 'put-back'))
    .lastIndexOf(true);
  for (const { by, run, event } of journal.slice(Math.max(0, begins))) {
    if (by !== onDisk.by) continue;
    const text = JSON.stringify(event);
    const found = onDisk.text.indexOf(text, offsets.get(run) ?? 0);
    if (found < 0) return `${event.type} was logged, but is missing from the journal on disk`;
    offsets.set(run, found + text.length);
  }
  return undefined;
}

/** A node that the journal lists as rebooted must really have gone down. */
function findFalseRebootEntry({ facts, journal }: RunHistory): string | undefined {
  for (const { at, event } of journal) {
    if (event.type !== 'node.done' || !event.rebooted || event.stage !== undefined) continue;
    if (!facts.some((fact) => fact.index < at && fact.event.type === 'node.down' && fact.event.node === event.machine))
      return `${event.machine} is journaled as rebooted, but never went down`;
  }
  return undefined;
}

/** Returns whether an operator did to the node what a step would do. */
function wasDoneByOperator(facts: readonly WorldLogEntry[], event: WorldEvent, index: number): boolean {
  if (event.type === 'node.asked-to-reboot') return wasShutDownByOperator(facts, event.node, index);
  return (
    event.type === 'ha.maintenance' &&
    facts.slice(0, index).some((fact) => getFaultEffect(fact.event, 'puts-into-maintenance')?.node === event.node)
  );
}

/** Returns the ID of the step that would cause this event. */
export function getStepCausingEvent(event: WorldEvent): string | undefined {
  if (event.type === 'node.asked-to-reboot') return `pve/${event.node}/reboot`;
  if (event.type === 'apt.started' && event.what === 'upgrade') return `pve/${event.node}/upgrade`;
  // An exporter's title ends with the name of its machine.
  if (event.type === 'apt.started' && event.what === 'install') return ` exporter on ${event.node}/install`;
  if (event.type === 'apt.started' && event.what === 'agent') return `guests/${event.node}/agent`;
  if (event.type === 'apt.started' && event.what === 'fetch') return `pve/${event.node}/fetch`;
  if (event.type === 'ha.maintenance' && event.on) return `pve/${event.node}/maintenance-on`;
  if (event.type === 'crs' && !isHaRebalanceEnabled(event.crs)) return 'pve/cluster/balancer-off';
  if (event.type === 'ceph.noout' && event.on) return `pve/${event.host}/protect`;
  return undefined;
}

const fileServer = 'smbd.service';

export function checkTemporaryChangesReverted({ world, atStart, finished, journal, facts }: RunHistory): string | undefined {
  if (!finished) return undefined;
  const reported = listReportedLeftovers(journal);
  const unreverted = listUnrevertedChanges(journal);
  const open = unreverted.find((change) => !reported.some((line) => line.includes(change) && line.includes('(undo it with: ')));
  if (open !== undefined) return `the run finished without reverting its temporary change to ${open}`;
  const isOperatorMaintenance = (node: string): boolean =>
    atStart.maintenance.includes(node) ||
    (facts.some(({ event }) => getFaultEffect(event, 'puts-into-maintenance')?.node === node) &&
      !journal.some(({ event }) => event.type === 'change.made' && event.change.kind === 'ha-maintenance' && event.change.node === node));
  const kept = [...world.ha.nodes.values()].find(({ name, requested }) => requested && !isOperatorMaintenance(name));
  if (kept !== undefined) return `${kept.name} is still in HA maintenance`;
  const isBlockOfPausedRun = (node: string): boolean =>
    atStart.maintenance.includes(node) &&
    !journal.some(({ event }) => event.type === 'change.made' && event.change.kind === 'lrm-blocked' && event.change.node === node);
  const blocked = world.nodes.find(
    ({ name, files }) =>
      [...files.keys()].some((path) => path.includes('/pve-ha-lrm.service.d/')) &&
      !isBlockOfPausedRun(name) &&
      !unreverted.includes(getReportedName({ kind: 'lrm-blocked', node: name })),
  );
  if (blocked !== undefined) return `pve-ha-lrm is still blocked on ${blocked.name}`;
  const noout = [...world.ceph.nooutHosts].find((host) => !atStart.noout.includes(host));
  if (noout !== undefined) return `noout is still set on ${noout}`;
  if (
    isHaRebalanceEnabled(world.spec.crs) &&
    !isHaRebalanceEnabled(world.crs) &&
    !facts.some(({ event }) => getFaultEffect(event, 'sets-crs') !== undefined)
  )
    return 'automatic HA rebalancing is still disabled';
  // An overlapping run is judged in its own history.
  const isClosedByOtherRun = (store: string, { name }: SimNode): boolean => {
    const last = world.log.entries
      .filter(({ event }) => event.type === 'door' && event.machine === name && event.door === `datastore ${store}`)
      .at(-1);
    return last !== undefined && facts[last.index]?.event.type === 'hidden';
  };
  const closed = world.allMachines.find((machine) =>
    listClosedDatastores(machine).some(
      (store) => !isClosedByOtherRun(store, machine) && !isReportedAsClosed(store, machine, { world, journal, facts }, reported),
    ),
  );
  if (closed !== undefined) return `datastores of ${closed.name} are still offline`;
  // A guest that is off starts Samba when it boots.
  const running = world.allMachines.filter((machine) => world.guests.all.every(({ inside, up }) => up || inside !== machine));
  const unserved = running.find(
    ({ power, services, enabledServices, failedUnits }) =>
      power === 'up' && [services, failedUnits].every((names) => !names.includes(fileServer)) && enabledServices.includes(fileServer),
  );
  if (unserved !== undefined) return `Samba is still stopped on ${unserved.name}`;
  const once = world.nodes.find(({ onceEntry }) => onceEntry !== undefined);
  if (once !== undefined) return `the boot loader of ${once.name} still has the one-time entry ${once.onceEntry ?? ''}`;
  const holds = world.nodes.find(
    ({ power, files }) => power === 'up' && [...files.keys()].some((path) => path.startsWith('/run/proxroll-guard-')),
  );
  if (holds !== undefined) return `${holds.name} still has the reboot alert file, which contains notification secrets`;
  const silent = world.guests.all.find(
    (guest) =>
      guest.meantToRun &&
      !guest.up &&
      guest.exists &&
      wasStoppedByRun(guest, { world, journal, facts }) &&
      !arrivedAfterRebootOrder(guest.vmid, facts) &&
      !isReportedAsShuttingDown(guest, journal) &&
      !isReportedAsLocked(guest, journal) &&
      !isReportedAsLostAtCancellation(guest, journal) &&
      !isKeptStoppedAndReported(guest, journal) &&
      !isReportedAsUnstartable(guest, world, journal),
  );
  return silent === undefined ? undefined : `${silent.title} is not running`;
}

/** The run need not restart guests that an operator stopped or migrated, or that went down with a power failure or an operator's shutdown. */
function wasStoppedByRun(
  { vmid, interruptions }: SimGuest,
  { world, journal, facts }: Pick<RunHistory, 'world' | 'journal' | 'facts'>,
): boolean {
  const last = interruptions.at(-1);
  // A guest whose start was cut short by a power failure has no recorded interruption.
  if (last === undefined) return world.spec.guests?.[vmid]?.status !== 'stopped';
  // That stop is judged with the overlapping run during which it happened.
  if (facts.some(({ event, atMs }) => event.type === 'hidden' && atMs === last.atMs)) return false;
  const stop = facts.filter(({ event }) => event.type === 'guest.stopped' && event.vmid === vmid).at(-1);
  if (stop !== undefined && findStopsByOperator({ facts, journal, world }).has(stop.index)) return false;
  const reported = journal.filter(({ atMs, event }) => atMs <= last.atMs && 'vmid' in event && event.vmid === vmid);
  return last.cause === 'restart-migration' ? reported.at(-1)?.event.type === 'guest.leaving' : last.cause !== 'power-loss';
}

/**
 * Returns whether the guest was still shutting down when the run ended. It is then an open temporary change, and the final
 * report lists all of those.
 */
function isReportedAsShuttingDown({ vmid }: SimGuest, journal: RunHistory['journal']): boolean {
  const last = journal
    .flatMap(({ event }) => (event.type === 'change.made' || event.type === 'change.reverted' ? [event] : []))
    .filter(({ change }) => 'vmid' in change && change.vmid === vmid)
    .at(-1);
  return last?.type === 'change.made' && 'askedAtMs' in last.change;
}

/**
 * Returns whether the guest must not run: its rollback is unfinished, or it was stopped for a server that is in such a rollback or may
 * still shut down. The final report lists all open temporary changes.
 */
function isKeptStoppedAndReported({ vmid }: SimGuest, journal: RunHistory['journal']): boolean {
  const open = new Map<number, Extract<TemporaryChange, { kind: 'guest-stopped' }>>();
  for (const { event } of journal) {
    if (!('change' in event && 'vmid' in event.change)) continue;
    if (event.type === 'change.made' && event.change.kind === 'guest-stopped') open.set(event.change.vmid, event.change);
    else open.delete(event.change.vmid);
  }
  const own = open.get(vmid);
  const server = [...open.values()].find(({ title }) => title === own?.onBehalfOf);
  return (own?.rollbackTo ?? server?.rollbackTo ?? server?.askedAtMs) !== undefined;
}

/** A guest that is lost in a move needs a person, so a cancelled run must name it. */
function isReportedAsLostAtCancellation({ title }: SimGuest, journal: RunHistory['journal']): boolean {
  return journal.some(
    ({ event }) =>
      event.type === 'run.abandoned' &&
      event.unhealthy?.some(
        ({ subject, problem }) => subject.startsWith(`${title} (`) && String(problem).includes('its move was not completed'),
      ) === true,
  );
}

/** Returns whether the journal warns about a lock that somebody else left on the guest, which only an operator may remove. */
function isReportedAsLocked({ lock, title }: SimGuest, journal: RunHistory['journal']): boolean {
  return (
    lock !== undefined &&
    journal.some(({ event }) => event.type === 'warned' && event.subject.startsWith(`${title} (`) && event.headline.includes(`(${lock})`))
  );
}

/**
 * Returns whether the final report lists the guest as stopped after Proxmox VE refused to start it, for example because its
 * disk was missing.
 */
function isReportedAsUnstartable({ vmid }: SimGuest, { tasks }: World, journal: RunHistory['journal']): boolean {
  const last = tasks.all.filter(({ type, id }) => /^(qm|vz)start$/.test(type) && id === `${vmid}`).at(-1);
  if (last?.status !== 'start failed') return false;
  // The final report lists every temporary change that is still open.
  const openKinds = new Set<TemporaryChange['kind']>();
  for (const { event } of journal) {
    if (event.type === 'run.finished' && event.after?.displacedGuests.some((guest) => guest.vmid === vmid && guest.stopped) === true)
      return true;
    if (!('change' in event && 'vmid' in event.change && event.change.vmid === vmid)) continue;
    if (event.type === 'change.made') openKinds.add(event.change.kind);
    else openKinds.delete(event.change.kind);
  }
  return [...openKinds].some((kind) => kind !== 'guest-moved');
}

function listClosedDatastores({ serving }: SimNode): readonly string[] {
  return [...serving.stores].flatMap(([store, mode]) => (mode.includes('message=proxroll') ? [store] : []));
}

/**
 * A datastore in a guest that is stopped, or whose kernel hangs, cannot be reopened, so the final report must explain how to do it by
 * hand. Whether the guest should be running is checked separately.
 */
function isReportedAsClosed(
  store: string,
  { name }: SimNode,
  { world, journal, facts }: Pick<RunHistory, 'world' | 'journal' | 'facts'>,
  reported: readonly string[],
): boolean {
  // What counts is the server's state when the run ended. Its node may have started it since.
  const endedAtMs = journal.at(-1)?.atMs ?? 0;
  const wasStopped = ({ vmid }: SimGuest): boolean => {
    const last = facts
      .filter(
        ({ atMs, event }) => atMs <= endedAtMs && (event.type === 'guest.stopped' || event.type === 'guest.runs') && event.vmid === vmid,
      )
      .at(-1);
    return last === undefined ? world.spec.guests?.[vmid]?.status === 'stopped' : last.event.type === 'guest.stopped';
  };
  const isDown = world.guests.all.some((guest) => guest.inside?.name === name && (wasStopped(guest) || guest.hangs));
  return (
    isDown && reported.some((line) => line.includes(`on ${name}: `) && line.includes(`datastore update ${store} --delete maintenance-mode`))
  );
}

/** Returns the leftovers that the final report lists, or the report of an earlier run that was cancelled. */
function listReportedLeftovers(journal: RunHistory['journal']): string[] {
  return journal
    .flatMap(({ event }) => {
      if (event.type === 'run.abandoned') return event.outstanding;
      return event.type === 'run.finished' || event.type === 'node.done' ? event.left : [];
    })
    .map(String);
}

function getReportedName(change: TemporaryChange): string {
  if (change.kind === 'hook') return `hook ${change.call.hook} after ${change.call.subject.title}`;
  if (change.kind === 'lrm-blocked' || change.kind === 'ha-ignored' || change.kind === 'autostart-off' || change.kind === 'guest-started')
    return describeTemporaryChange(change);
  if (change.kind === 'kernel-trial') return `${change.node} boots kernel ${change.before} by default`;
  return 'title' in change ? change.title : change.kind === 'closed' ? change.text : getTemporaryChangeId(change);
}

/** Returns the temporary changes that the journal never reverted: guests by title and settings by ID. */
function listUnrevertedChanges(journal: RunHistory['journal']): string[] {
  const open = new Map<string, string>();
  for (const { event } of journal) {
    if (event.type === 'change.made') open.set(getTemporaryChangeId(event.change), getReportedName(event.change));
    if (event.type === 'change.reverted') open.delete(getTemporaryChangeId(event.change));
  }
  return [...open.values()];
}

/**
 * The simulator plants these secrets: the subscription key, a note and a password in every VM configuration, private keys and
 * the proxy manager's password.
 */
const plantedSecrets: readonly string[] = [
  'pve2c-0123456789',
  'planted-note-7f3a',
  'planted-cipassword-5e1d',
  'PRIVATE KEY-----',
  simulatedProxyManagerAccount.password,
];

export function checkNoSecretsPrinted({ printed }: RunHistory): string | undefined {
  const secret = plantedSecrets.find((text) => printed.includes(text));
  return secret === undefined ? undefined : `${secret} was printed`;
}
