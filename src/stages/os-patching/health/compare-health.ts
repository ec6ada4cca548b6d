/** Compares one observation of a machine with its baseline. Verification, the check after a rollback and the refresh all begin here. */
import { isPortStillOpen } from '../../../gates/machine-health/ports.ts';
import type { WatchSample } from '../../../gates/machine-health/crash-loops.ts';
import {
  describeFailedUnit,
  describeFinding,
  isServer,
  judgeWorkloads,
  type JudgedWorkload,
  type WorkloadFinding,
} from '../../../gates/machine-health/services-and-containers.ts';
import { formatWorkload, isRunning } from '../../../model/health/workload.ts';
import type { MachineObservation } from './observe-machine.ts';
import { buildAutostartKey, listBaselineWorkloads, type MachineHealthBaseline } from './recorded-baseline.ts';

export interface HealthComparison {
  /** What has failed, is down or is closed, although it should come up by itself. */
  readonly regressions: readonly string[];
  /** Damage that a rollback would not repair, such as a failing disk. */
  readonly beyondRollback: readonly string[];
  /** What has vanished with no sign of failure, or cannot be read. */
  readonly doubts: readonly string[];
  /** What has ended, but was transient or had been started by hand. */
  readonly notAutostarted: readonly string[];
  /** The mount points of missing network shares. An outage of their server would explain any of the damage. */
  readonly lostShares: readonly string[];
  readonly workloads: readonly JudgedWorkload[];
  readonly samples: readonly WatchSample[];
}

interface Difference {
  readonly weight: WorkloadFinding['weight'] | 'beyond-rollback';
  readonly text: string;
}

/** Maps the key of a list to the message for an item that has disappeared from it. */
export type MissingItemMessages = Readonly<Record<string, (name: string) => string>>;

export function compareHealth(before: MachineHealthBaseline, now: MachineObservation, extra: MissingItemMessages = {}): HealthComparison {
  const { lists } = now;
  const baseline = listBaselineWorkloads(before);
  const isPortOpen = (port: string): boolean => isPortStillOpen(port, lists['ports'] ?? []);
  const workloads = judgeWorkloads(baseline, now.workloads, isPortOpen);
  const listNew = (what: string): readonly string[] => (lists[what] ?? []).filter((name) => before[what]?.includes(name) === false);
  const describe = (select: (judged: JudgedWorkload) => string | false): readonly Difference[] =>
    workloads.flatMap((judged) => {
      const text = select(judged);
      return judged.finding === undefined || text === false ? [] : { weight: judged.finding.weight, text };
    });
  const all: readonly Difference[] = [
    ...describe((judged) => isRunning(judged.before) && describeFinding(judged, judged.finding?.symptom ?? 'down')),
    ...listMissingItems(before, lists, extra),
    ...describe(({ finding, subject }) => finding?.symptom === 'failed' && describeFailedUnit(subject.name)),
    ...listNew('failed').flatMap((name): Difference[] =>
      name.endsWith('.service') ? [] : [{ weight: 'harmless', text: describeFailedUnit(name) }],
    ),
    ...listNew('troubles').map((text): Difference => ({ weight: 'broken', text })),
    ...[...new Set(baseline.map(({ kind }) => kind))].flatMap((kind) => (now.workloads[kind].known ? [] : describeUnreadable(`${kind}s`))),
  ];
  const select = (wanted: Difference['weight']): readonly string[] => all.flatMap(({ weight, text }) => (weight === wanted ? text : []));
  const ports = lists['ports'] === undefined ? [] : (before['ports'] ?? []).filter((port) => weighLoss('ports', port, before) === 'broken');
  return {
    regressions: select('broken'),
    beyondRollback: select('beyond-rollback'),
    doubts: select('doubtful'),
    notAutostarted: select('harmless'),
    lostShares: (before['bootShares'] ?? []).filter((path) => lists['mounts']?.includes(path) === false),
    workloads,
    samples: [
      ...workloads.flatMap(toSample),
      ...ports.map((port) => ({ label: `port ${port}`, isPort: true, isUp: isPortOpen(port), restarts: 0 })),
    ],
  };
}

function describeUnreadable(what: string): Difference {
  return { weight: 'doubtful', text: `the list of ${what} can no longer be read` };
}

function listMissingItems(
  before: MachineHealthBaseline,
  current: MachineHealthBaseline,
  extra: MissingItemMessages,
): readonly Difference[] {
  const { ports = [], programs = [] } = before;
  const messages: MissingItemMessages = {
    ports: (name) => {
      const program = programs[ports.indexOf(name)] ?? '';
      return `port ${name}${program === '' ? '' : ` (${program})`} is no longer open`;
    },
    udpPorts: (name) => `UDP port ${name} is no longer open`,
    workers: (name) => `worker ${name} is not running`,
    mounts: (name) => `${name} is no longer mounted`,
    answers: (name) => `${name} does not respond correctly`,
    ...extra,
  };
  return Object.entries(messages).flatMap(([what, format]) => {
    const [expected, found] = [before[what], current[what]];
    if (expected === undefined) return [];
    if (found === undefined) return describeUnreadable(what === 'udpPorts' ? 'UDP ports' : what);
    return expected
      .filter((name) => !(what === 'ports' || what === 'udpPorts' ? isPortStillOpen(name, found) : found.includes(name)))
      .map((name) => ({ weight: weighLoss(what, name, before), text: format(name) }));
  });
}

function weighLoss(
  what: string,
  name: string,
  { lasting = [], unattributedPorts = [], nofailShares = [] }: MachineHealthBaseline,
): Difference['weight'] {
  if (what === 'disks') return 'beyond-rollback';
  if (what === 'workers') return 'doubtful';
  // The server of the share is a more likely cause than the update.
  if (what === 'mounts' && nofailShares.includes(name)) return 'doubtful';
  if ((what !== 'ports' && what !== 'mounts') || lasting.includes(buildAutostartKey(what, name))) return 'broken';
  return unattributedPorts.includes(name) ? 'doubtful' : 'harmless';
}

function toSample({ before, now, finding }: JudgedWorkload): readonly WatchSample[] {
  if (before === undefined || !isServer(before)) return [];
  const isUntouched = now?.startedAtMs !== undefined && now.startedAtMs === before.startedAtMs;
  return [
    {
      label: formatWorkload(before),
      isUp: finding === undefined,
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
