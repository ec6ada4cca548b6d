/** Compares one observation of a machine with its baseline. Verification, the check after a rollback and the refresh all begin here. */
import { listLostAddresses } from '../../../gates/machine-health/addresses.ts';
import { getWorkloadHistory, toWorkloadLoss, weighLoss, type Loss } from '../../../gates/machine-health/blame.ts';
import type { WatchSample } from '../../../gates/machine-health/crash-loops.ts';
import {
  describeFailedUnit,
  describeFinding,
  isServer,
  judgeWorkloads,
  type JudgedWorkload,
} from '../../../gates/machine-health/services-and-containers.ts';
import { formatWorkload, isRunning, type Workload } from '../../../model/health/workload.ts';
import { parseInterfaceAddress } from '../../../model/health/interface-address.ts';
import { compareTcpPorts, compareUdpPorts, isOpenIn, type ComparedPort, type ComparedWorkload } from './compare-ports.ts';
import type { MachineObservation } from './observe-machine.ts';
import { buildAutostartKey, listBaselineWorkloads, type MachineHealthBaseline } from './recorded-baseline.ts';
import { hasStayedDown, listStartedByHand } from '../../../model/health/started-by-hand.ts';

export interface HealthComparison {
  /** The evidence against the update, as `blame.ts` defines it. */
  readonly regressions: readonly string[];
  /** Damage that a rollback would not repair, such as a failing disk. */
  readonly beyondRollback: readonly string[];
  /** Whatever else has got worse, or cannot be read. */
  readonly doubts: readonly string[];
  /** What has ended, but was transient or had been started by hand. */
  readonly notAutostarted: readonly string[];
  /** The mount points of missing network shares. An outage of their server would explain any of the damage. */
  readonly lostShares: readonly string[];
  readonly losses: readonly Loss[];
  readonly closedPorts: readonly ComparedPort[];
  readonly workloads: readonly ComparedWorkload[];
  readonly samples: readonly WatchSample[];
}

interface Difference {
  readonly loss: Loss | 'harmless' | 'beyond-rollback';
  readonly text: string;
}

/** Maps the key of a list to the message for an item that has disappeared from it. */
export type MissingItemMessages = Readonly<Record<string, (name: string) => string>>;

export function compareHealth(
  before: MachineHealthBaseline,
  now: MachineObservation,
  extra: MissingItemMessages = {},
  isEngineUpdated = false,
  isRestartedByOwner = false,
  stoppedByUpdater: readonly string[] = [],
): HealthComparison {
  const { lists } = now;
  const baseline = listBaselineWorkloads(before);
  const hasBooted = before['start'] !== undefined && lists['start'] !== undefined && before['start'][0] !== lists['start'][0];
  const workloads = addLosses(
    judgeWorkloads(baseline, now.workloads, (port) => isOpenIn(lists, 'ports', port)),
    hasBooted,
    isEngineUpdated,
    isRestartedByOwner ? [] : listStartedByHand(baseline),
  ).map((judged) => blameUpdater(judged, stoppedByUpdater));
  const portFacts = { before, now: lists, workloads, hasBooted };
  const tcpPorts = compareTcpPorts(portFacts);
  const closedPorts = [...tcpPorts, ...compareUdpPorts(portFacts)].filter(({ isOpen }) => !isOpen);
  const listNew = (what: string): readonly string[] => (lists[what] ?? []).filter((name) => before[what]?.includes(name) === false);
  const describe = (select: (judged: JudgedWorkload) => string | false): readonly Difference[] =>
    workloads.flatMap((judged) => {
      const text = select(judged);
      return judged.finding === undefined || text === false ? [] : { loss: judged.loss ?? 'harmless', text };
    });
  const all: readonly Difference[] = [
    ...compareAddresses(before, lists),
    ...describe((judged) => isRunning(judged.before) && describeFinding(judged, judged.finding?.symptom ?? 'down')),
    ...closedPorts.map(({ label, program, loss }) => ({
      loss,
      text: `${label}${program === '' ? '' : ` (${program})`} is no longer open`,
    })),
    ...Object.entries({ addresses: 'addresses', ports: 'ports', udpPorts: 'UDP ports' }).flatMap(([what, title]) =>
      before[what] !== undefined && lists[what] === undefined ? describeUnreadable(title) : [],
    ),
    ...listMissingItems(before, lists, extra, hasBooted),
    ...describe(({ finding, subject }) => finding?.symptom === 'failed' && describeFailedUnit(subject.name)),
    ...listNew('failed').flatMap((name): Difference[] =>
      name.endsWith('.service') ? [] : [{ loss: 'harmless', text: describeFailedUnit(name) }],
    ),
    ...listNew('troubles').map((text): Difference => ({ loss: { kind: 'check' }, text })),
    ...[...new Set(baseline.map(({ kind }) => kind))].flatMap((kind) => (now.workloads[kind].known ? [] : describeUnreadable(`${kind}s`))),
  ];
  const select = (wanted: Weight): readonly string[] => all.flatMap(({ loss, text }) => (weigh(loss) === wanted ? text : []));
  const losses = all.flatMap(({ loss }) => (typeof loss === 'string' ? [] : loss));
  // A machine without its address loses its shares whatever their servers do.
  const shares = losses.some(({ kind }) => kind === 'address') ? [] : (before['bootShares'] ?? []);
  return {
    regressions: select('broken'),
    beyondRollback: select('beyond-rollback'),
    doubts: select('doubtful'),
    notAutostarted: select('harmless'),
    lostShares: shares.filter((path) => lists['mounts']?.includes(path) === false),
    losses,
    closedPorts,
    workloads,
    samples: [...workloads.flatMap(toSample), ...tcpPorts.flatMap(toPortSample)],
  };
}

type Weight = 'broken' | 'doubtful' | 'harmless' | 'beyond-rollback';

function weigh(loss: Difference['loss']): Weight {
  return typeof loss === 'string' ? loss : weighLoss(loss);
}

/** @param startedAgain - What proxroll starts after a restart. It may need more that was done by hand, so its loss is no evidence. */
function addLosses(
  all: readonly JudgedWorkload[],
  hasBooted: boolean,
  isEngineUpdated: boolean,
  startedAgain: readonly Workload[],
): readonly ComparedWorkload[] {
  return all.map((judged) => {
    const history = getWorkloadHistory(judged, all, hasBooted || (isEngineUpdated && judged.subject.kind === 'container'));
    const { before, now, finding } = judged;
    if (before !== undefined && startedAgain.includes(before) && (hasBooted || (history.wasRestarted && before.kind === 'container'))) {
      const unproven = { ...judged, history: { ...history, wasSteady: false } };
      if (hasStayedDown(before, now) || (finding !== undefined && finding.weight !== 'harmless'))
        return { ...unproven, finding: { symptom: 'down', ...finding, weight: 'doubtful' }, loss: { kind: 'unexplained' } };
      return { ...unproven, finding: now === undefined ? finding : undefined, loss: undefined };
    }
    if (judged.finding?.weight === 'broken') return { ...judged, history, loss: toWorkloadLoss(judged, history) };
    return { ...judged, history, loss: judged.finding?.weight === 'doubtful' ? { kind: 'unexplained' } : undefined };
  });
}

/** A service that an application's updater has left down is not migrating its data, and nobody else has stopped it. */
function blameUpdater(judged: ComparedWorkload, stopped: readonly string[]): ComparedWorkload {
  const { subject, now, loss } = judged;
  const isStillDown = loss?.kind === 'absence' && (now === undefined || now.state === 'stopped');
  return isStillDown && subject.kind === 'service' && stopped.includes(subject.name)
    ? { ...judged, loss: { ...loss, kind: 'failure' } }
    : judged;
}

function compareAddresses(before: MachineHealthBaseline, now: MachineHealthBaseline): readonly Difference[] {
  const { linkAddresses, addresses = [], services = [] } = before;
  const current = now['linkAddresses']?.map(parseInterfaceAddress);
  if (current === undefined) return [];
  if (linkAddresses === undefined)
    return addresses.length > 0 && current.length === 0 ? [{ loss: { kind: 'address' }, text: 'it no longer has an address' }] : [];
  return listLostAddresses(linkAddresses.map(parseInterfaceAddress), current, services).map(({ link, address, isEssential }) => ({
    loss: { kind: isEssential ? 'address' : 'unexplained' },
    text: `${link} has lost its address ${address}`,
  }));
}

function describeUnreadable(what: string): Difference {
  return { loss: { kind: 'unexplained' }, text: `the list of ${what} can no longer be read` };
}

function listMissingItems(
  before: MachineHealthBaseline,
  current: MachineHealthBaseline,
  extra: MissingItemMessages,
  hasBooted: boolean,
): readonly Difference[] {
  const messages: MissingItemMessages = {
    workers: (name) => `worker ${name} is not running`,
    mounts: (name) => `${name} is no longer mounted`,
    answers: (name) => `${name} does not respond correctly`,
    ...extra,
  };
  return Object.entries(messages).flatMap(([what, format]) => {
    const [expected, found] = [before[what], current[what]];
    if (expected === undefined) return [];
    if (found === undefined) return describeUnreadable(what);
    return expected
      .filter((name) => !found.includes(name))
      .map((name) => ({ loss: toItemLoss(what, name, before, hasBooted), text: format(name) }));
  });
}

function toItemLoss(
  what: string,
  name: string,
  { lasting = [], nofailShares = [] }: MachineHealthBaseline,
  hasBooted: boolean,
): Difference['loss'] {
  if (what === 'disks') return 'beyond-rollback';
  // The owner's checks are URLs, unlike the probes that proxroll adds by itself.
  if (what === 'workers' || (what === 'answers' && !name.includes('://'))) return { kind: 'unexplained' };
  if (what !== 'mounts') return { kind: 'check' };
  // The server of the share is a more likely cause than the update.
  if (nofailShares.includes(name)) return { kind: 'unexplained' };
  return lasting.includes(buildAutostartKey(what, name)) ? { kind: 'mount', wasRestarted: hasBooted } : 'harmless';
}

function toPortSample({ label, isOpen, loss }: ComparedPort): readonly WatchSample[] {
  if (loss === 'harmless' || loss.kind === 'unexplained') return [];
  return [{ label, isPort: true, isUp: isOpen, restarts: 0, isExcused: weighLoss(loss) === 'doubtful' }];
}

function toSample({ before, now, finding, history }: ComparedWorkload): readonly WatchSample[] {
  if (before === undefined || !isServer(before)) return [];
  const isUntouched = now?.startedAtMs !== undefined && now.startedAtMs === before.startedAtMs;
  return [
    {
      label: formatWorkload(before),
      isUp: finding === undefined,
      isExcused: weighLoss({ kind: 'failure', history }) === 'doubtful',
      restarts: now?.restarts ?? 0,
      ageMs: isUntouched ? Infinity : (now?.ageMs ?? 0),
      generation: before.trigger === 'swarm' ? now?.startedAtMs : now?.pid,
    },
  ];
}

/** Lists everything that keeps a machine from being called healthy. */
export function listHealthProblems({ regressions, beyondRollback, doubts }: HealthComparison): readonly string[] {
  return [...regressions, ...beyondRollback, ...doubts];
}
