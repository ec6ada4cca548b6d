/** Checks the return of guests to their node, which is the first load on its new software. */
import type { RunEvent } from '../../src/model/run/event.ts';
import type { TimedWorldCommand, WorldLogEntry } from '../world/events.ts';
import { commandLatencyMs, describeCommand, listMovesHome, type Disruption } from './disruptions.ts';
import { splitIntoRuns, type RunHistory } from './history.ts';

/** Lists the commands that send a running guest home, also through the HA manager. Those of a cancellation are left out. */
export function listReturns(history: RunHistory): readonly Disruption[] {
  return [...listMovesHome(history), ...listHaReturns(history)].filter(({ command }) => !isCancelling(command.atMs, history));
}

/** Returns whether a move home interrupts its guest. A VM that is not shut down for it migrates live. */
export function restartsGuest(command: TimedWorldCommand, { world }: RunHistory): boolean {
  return command.action === 'shutdown' || ('vmid' in command && world.guests.find(command.vmid)?.kind === 'lxc');
}

/** The HA manager's moves count from the request of a node's turn that ends its maintenance, because nothing stops them after that. */
function listHaReturns({ facts, journal, processes }: RunHistory): readonly Disruption[] {
  return facts.flatMap(({ event, index }): readonly Disruption[] => {
    if (event.type !== 'ha.move' || event.request?.kind !== 'maintenance-off') return [];
    const atMs = event.request.sentAtMs;
    const last = journal.filter((entry) => entry.atMs <= atMs && endsOrBeginsMaintenanceOff(entry.event)).at(-1)?.event;
    const to = last?.type === 'step.started' ? /^pve\/([^/]+)\//.exec(last.step)?.[1] : undefined;
    const isRunning = processes.some((process) => process.atMs <= atMs && atMs <= (process.endedAtMs ?? Infinity));
    if (to === undefined || !isRunning) return [];
    const command = { action: 'migrate', machine: event.title, vmid: event.vmid, node: '', to, wasUp: true, atMs, at: index } as const;
    return [{ command, decidedAtMs: atMs - commandLatencyMs }];
  });
}

function endsOrBeginsMaintenanceOff(event: RunEvent): boolean {
  return (event.type === 'step.started' || event.type === 'step.done') && event.step.endsWith('/maintenance-off');
}

/** A rollback that takes a run over, and a refused plan, cancel it without a request. */
function isCancelling(atMs: number, { journal, requests }: RunHistory): boolean {
  const lifecycle = journal.filter(({ event }) => event.type.startsWith('run.'));
  const beganMs = lifecycle.filter((entry) => entry.atMs <= atMs && entry.event.type === 'run.began').at(-1)?.atMs ?? 0;
  const run = splitIntoRuns(lifecycle).find(([first]) => first?.atMs === beganMs) ?? [];
  const end = run.at(-1)?.event;
  const isAfterLastStart = run.every((entry) => entry.event.type !== 'run.resumed' || entry.atMs <= atMs);
  return (
    requests.some((request) => request.kind === 'cancel' && beganMs <= request.atMs && request.atMs <= atMs) ||
    (end?.type === 'run.abandoned' && (end.handedOver ?? end.refused) !== undefined && isAfterLastStart)
  );
}

/** The run sees a failure once its command has ended. With HA it sees one only after the manager's further attempts. */
const noticeMs = { own: 15_000, ha: 120_000 };

interface Failure {
  readonly vmid: number;
  readonly title: string;
  readonly knownAtMs: number;
}

export function checkNoGuestSentToBrokenNode(history: RunHistory): string | undefined {
  const refusals = history.facts.filter(({ event }) => event.type === 'guest.refused');
  if (refusals.length < 2) return undefined;
  const moves = new Set(listMovesHome(history).map(({ command }) => command));
  for (const command of history.world.log.commands) {
    if (!moves.has(command) && command.action !== 'upgrade' && command.action !== 'reboot') continue;
    for (const { name: node } of history.world.nodes) {
      const failures = listStandingFailures(node, command, refusals, history);
      if (failures.length >= 2 && isForbidden(command, node, history))
        return `${describeCommand(command)} although ${failures.map(({ title }) => title).join(' and ')} had failed to return to ${node}`;
    }
  }
  return undefined;
}

/** No guest is sent to the node, not even one that has failed, and no other node is patched. */
function isForbidden(command: TimedWorldCommand, node: string, { world }: RunHistory): boolean {
  if (!('vmid' in command)) return command.machine !== node && world.findNode(command.machine) !== undefined;
  return command.action === 'migrate' && command.to === node;
}

/** Lists the guests that have failed in the node's return, and that have neither got there since nor been given up by the operator. */
function listStandingFailures(
  node: string,
  command: TimedWorldCommand,
  refusals: readonly WorldLogEntry[],
  { facts, journal, world }: RunHistory,
): readonly Failure[] {
  const { at, atMs } = command;
  const run = splitIntoRuns(journal.filter((entry) => entry.at <= at)).at(-1) ?? [];
  const began = run.find(({ event }) => event.type === 'step.started' && event.step === `pve/${node}/return`);
  const resumes = run.filter(({ event }) => event.type === 'run.resumed');
  const isAccepted = resumes.some(({ event }) => event.type === 'run.resumed' && event.accepted?.some(({ id }) => id === `${node}/return`));
  if (began === undefined || isAccepted) return [];
  const wasAnnounced = (resume: (typeof run)[number]): boolean => {
    const before = run.slice(0, run.indexOf(resume)).filter(({ event }) => event.type.startsWith('run.'));
    const last = before.at(-1)?.event;
    return last?.type === 'run.paused' && last.code === 'return.failed';
  };
  const from = resumes.filter(wasAnnounced).at(-1)?.at ?? began.at;
  const until = Math.min(at, run.find(({ event }) => event.type === 'node.done' && event.machine === node)?.at ?? at);
  // "Start at boot" after a power cut is no attempt of the run to bring a guest back.
  const isAutostart = (vmid: number, index: number): boolean => {
    const cut = facts
      .slice(from, index)
      .filter(({ event }) => event.type === 'node.down' && event.node === node && event.how === 'power')
      .at(-1);
    return (
      cut !== undefined && !world.log.commands.some((one) => 'vmid' in one && one.vmid === vmid && cut.index <= one.at && one.at <= index)
    );
  };
  const failures = refusals.flatMap(({ event, index, atMs: failedMs }): readonly Failure[] => {
    if (event.type !== 'guest.refused' || event.node !== node || index < from || index >= until || isAutostart(event.vmid, index))
      return [];
    const { vmid, title } = event;
    const guest = world.guests.find(vmid);
    const hasArrived = facts
      .slice(index, at)
      .some(({ event: later }) => later.type === 'guest.runs' && later.vmid === vmid && later.node === node);
    const isGivenUp = run.some(
      (entry) =>
        entry.at >= index && entry.event.type === 'change.reverted' && 'vmid' in entry.event.change && entry.event.change.vmid === vmid,
    );
    if (guest === undefined || hasArrived || isGivenUp) return [];
    return [{ vmid, title, knownAtMs: failedMs + noticeMs[guest.ha === undefined ? 'own' : 'ha'] }];
  });
  return failures.filter(({ vmid, knownAtMs }, index) => knownAtMs <= atMs && failures.findIndex((other) => other.vmid === vmid) === index);
}
