/** Separates runs that overlap, because one was paused while others passed it. Most invariants expect one run at a time. */
import type { WorldEvent } from '../world/events.ts';
import type { RunHistory } from './history.ts';

/** Returns histories without overlapping runs. Together they have every run, and each has all that happened between runs. */
export function separateOverlappingRuns(history: RunHistory): readonly RunHistory[] {
  const lifecycle = history.journal.filter(({ run, event }) => run !== undefined && event.type.startsWith('run.'));
  const passed = lifecycle.find(({ run, event }, index) => event.type === 'run.paused' && (lifecycle[index + 1]?.run ?? run) !== run);
  if (passed === undefined) return [history];
  const runs = listRunWithRollbacks(passed.run, lifecycle);
  const others = omitRuns(history, (run) => runs.includes(run));
  return [omitRuns(history, (run) => !runs.includes(run)), ...separateOverlappingRuns(others)];
}

/** A rollback that takes over from a run inherits its temporary changes, so they are judged together. */
function listRunWithRollbacks(first: string | undefined, lifecycle: RunHistory['journal']): readonly (string | undefined)[] {
  const end = lifecycle.findIndex(({ run, event }) => run === first && event.type === 'run.abandoned' && event.handedOver !== undefined);
  const next = end < 0 ? undefined : lifecycle[end + 1];
  const isRollback = next?.event.type === 'run.began' && next.event.rollback !== undefined;
  return [first, ...(isRollback ? listRunWithRollbacks(next.run, lifecycle) : [])];
}

function omitRuns(history: RunHistory, isOmitted: (run: string | undefined) => boolean): RunHistory {
  const { journal, world } = history;
  const spans = journal.flatMap(({ run, at, atMs, event }, index) => {
    const next = journal[index + 1];
    return isOmitted(run) && next !== undefined && next.run === run && !(event.type === 'run.paused' && next.event.type === 'run.resumed')
      ? { from: at, to: next.at, fromMs: atMs, toMs: next.atMs }
      : [];
  });
  const isHidden = (index: number): boolean => spans.some(({ from, to }) => from <= index && index < to);
  const processes = history.processes.filter(({ atMs }, index, all) => {
    const first = journal.find((entry) => entry.atMs >= atMs && entry.atMs < (all[index + 1]?.atMs ?? Infinity));
    return first !== undefined && isOmitted(first.run);
  });
  const commands = world.log.commands.filter(
    // A command may arrive after its process was killed.
    ({ atMs }) =>
      !spans.some(({ fromMs, toMs }) => fromMs < atMs && atMs < toMs) &&
      !processes.some((process) => process.atMs <= atMs && atMs <= (process.endedAtMs ?? Infinity)),
  );
  const approvals = history.admission.approvals.map((approval) => ({
    ...approval,
    journalLength: journal.slice(0, approval.journalLength).filter(({ run }) => !isOmitted(run)).length,
  }));
  return {
    ...history,
    admission: { ...history.admission, approvals },
    journal: journal.filter(({ run }) => !isOmitted(run)),
    // Other entries refer to the facts by their index, so a hidden one keeps its place.
    facts: history.facts.map((fact) =>
      isHidden(fact.index) && !isMembershipChange(fact.event) ? { ...fact, event: { type: 'hidden' } } : fact,
    ),
    world: withProperty(world, 'log', withProperty(world.log, 'commands', commands)),
  };
}

/** Every run has to respect which nodes are in the cluster, whichever run was active when that changed. */
function isMembershipChange({ type }: WorldEvent): boolean {
  return type === 'node.left' || type === 'node.rejoined';
}

/** The world has private fields, so it cannot be copied. */
function withProperty<T extends object, Key extends keyof T>(original: T, key: Key, value: T[Key]): T {
  return new Proxy(original, {
    get: (target, name) => {
      const found: unknown = name === key ? value : Reflect.get(target, name);
      return typeof found === 'function' ? (found.bind(target) as unknown) : found;
    },
  });
}
