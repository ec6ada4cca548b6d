/** Figures for monitoring, written beside a run at each of its turns and once more when it is over. */
import { archivesQuery, oldestFixMs } from '../clients/archive.ts';
import type { At } from '../clients/at.ts';
import { ask, attempt } from '../clients/query.ts';
import { isScheduledQuery } from '../clients/service.ts';
import { isNamedGuest } from '../config/patched-machines.ts';
import { defined } from '../model/defined.ts';
import type { RunEvent } from '../model/event.ts';
import { guestTitle } from '../model/guest.ts';
import type { Figures, MachineCondition } from '../model/metrics.ts';
import type { Snapshot } from '../model/snapshot.ts';
import { stepWord } from '../model/step.ts';
import { endsWithin } from '../ports/clock.ts';
import type { Store } from '../ports/store.ts';
import { metricsText } from '../report/metrics-text.ts';
import { readDoing } from '../run/doing.ts';
import { clusterHold } from '../run/cluster-hold.ts';
import { conditionsNow } from '../run/every-stage.ts';
import {
  comingRuns,
  figuresOf,
  readFiguresMemory,
  rememberNamed,
  rememberPublished,
  rememberRun,
  rememberSeen,
  runFigures,
  writeFiguresMemory,
  type Coming,
  type FiguresMemory,
} from '../run/figures.ts';
import { listRuns, readRun } from '../run/runs.ts';
import type { Site } from '../run/site.ts';
import type { RunState } from '../run/state.ts';
import { listGuests } from '../stages/guests/list.ts';
import { discover } from '../stages/pve/look/discover.ts';
import type { Outward } from './run-listeners.ts';

export interface FiguresEdge {
  /** Puts the text where monitoring reads it. @returns whether anybody wants it */
  readonly write: (text: string) => Promise<boolean>;
  /** Something of it failed; the run goes on. */
  readonly onTrouble: (error: unknown) => void;
}

/** After these the figures are others. */
const turns: readonly RunEvent['type'][] = [
  'run.began',
  'run.resumed',
  'plan.made',
  'node.done',
  'run.paused',
  'run.finished',
  'run.abandoned',
];
const hurryMs = 5_000;
/** node_exporter is seldom asked more often. */
const progressMs = 15_000;

export function figuresOutward(site: Site, { write, onTrouble }: FiguresEdge): Outward {
  const { store, clock, shell } = site.ports;
  let snapshot: Snapshot | undefined;
  let machines: readonly MachineCondition[] = [];
  let coming: Coming | undefined;
  let lastRun: RunState | undefined;
  let followsApt = false;
  let work: Promise<void> = Promise.resolve();

  /** One after the other, so that no change of what is remembered is lost. */
  const then = (change: (remembered: FiguresMemory) => FiguresMemory | Promise<FiguresMemory>): void => {
    work = work
      .then(async () => {
        const before = await readFiguresMemory(store);
        const after = await change(before);
        if (JSON.stringify(after) !== JSON.stringify(before)) await writeFiguresMemory(store, after);
        const about = { version: site.version, web: site.config.web_address, machines, carried: true };
        const run = lastRun === undefined ? {} : { lastRun: { ...lastRun, doing: await readDoing(store, lastRun.run) } };
        await write(await metricsText(figuresOf(after, { ...about, ...defined({ snapshot, coming }), ...run })));
      })
      .catch(onTrouble);
  };
  /** No event says how far apt has come. */
  const followApt = async (): Promise<void> => {
    if (followsApt) return;
    followsApt = true;
    while (isAptAtWork(lastRun)) {
      await clock.sleep(progressMs);
      then((remembered) => remembered);
    }
    followsApt = false;
  };

  /** Read when a node's packages have been downloaded; beside the run, which does not wait for it. */
  const publishedOn = (node: string, state: RunState): void => {
    const set = state.plan?.tracks.find((track) => track.node === node)?.set;
    const facts = snapshot?.nodes.find(({ name }) => name === node);
    if (set === undefined || facts === undefined) return;
    then(async (remembered) => {
      const archives = await ask(
        { shell, host: { name: node, own: node === state.node, ...defined({ address: facts.address }) } },
        archivesQuery,
      );
      const oldestMs = oldestFixMs(set, archives);
      return oldestMs === undefined ? remembered : rememberPublished(remembered, node, oldestMs);
    });
  };

  return {
    seen: (now) => {
      snapshot = now;
      then((remembered) => rememberNamed(rememberSeen(remembered, now), site, now));
    },
    event: ({ event }, state) => {
      lastRun = state;
      const step = event.type === 'step.done' ? state.steps.get(event.step)?.step : undefined;
      if (step?.kind === 'fetch') publishedOn(step.node, state);
      if (event.type === 'step.started') void followApt();
      if (turns.includes(event.type)) then((remembered) => rememberRun(remembered, state));
    },
    ended: ({ kind }) => {
      if (kind === 'blocked' || kind === 'busy') then((remembered) => ({ ...remembered, refusedAtMs: clock.now() }));
    },
    ahead: () => undefined,
    // They say already that it is paused.
    waiting: () => undefined,
    failed: () => {
      const run = lastRun?.run;
      if (run !== undefined) then((remembered) => ({ ...remembered, failedRun: run }));
    },
    caughtUp: () => Promise.resolve(),
    settled: async (hurry) => {
      if (!hurry && lastRun !== undefined)
        then(async (remembered) => {
          snapshot = await discover(site);
          machines = await machinesNow(site, snapshot);
          coming = await comingNow(site, snapshot);
          return rememberNamed(rememberSeen(remembered, snapshot), site, snapshot);
        });
      await endsWithin(clock, hurry ? hurryMs : 2 * 60_000, work);
    },
  };
}

function isAptAtWork(state: RunState | undefined): boolean {
  if (state?.phase !== 'running') return false;
  return [...state.steps.values()].some(({ step, status }) => status === 'in-flight' && stepWord(step.kind) === 'upgrade');
}

/** Figures of now, outside of the process that carries a run. */
export async function figuresNow(site: Site, carried: boolean): Promise<Figures> {
  const { store } = site.ports;
  let remembered = await readFiguresMemory(store);
  let lastRun: RunState | undefined;
  for (const run of (await listRuns(store)).slice(-20)) {
    const read = await readRun(store, run);
    if (!read.readable) continue;
    lastRun = read.state;
    remembered = rememberRun(remembered, read.state);
  }
  const snapshot = await discover(site);
  remembered = rememberNamed(rememberSeen(remembered, snapshot), site, snapshot);
  // A process that works on a run remembers for itself.
  if (!carried) await writeFiguresMemory(store, remembered);
  const machines = await machinesNow(site, snapshot);
  const coming = await comingNow(site, snapshot);
  const about = { version: site.version, web: site.config.web_address, machines, snapshot, carried };
  return figuresOf(remembered, { ...about, ...defined({ lastRun, coming }) });
}

/** The same figures with what the run does now: the nodes may have been looked at a while ago. */
export async function withRunNow({ lastRun, ...figures }: Figures, store: Store, carried: boolean): Promise<Figures> {
  const run = carried ? (await listRuns(store)).at(-1) : undefined;
  const read = run === undefined ? undefined : await readRun(store, run);
  if (read?.readable === true) return { ...figures, lastRun: runFigures(read.state, true) };
  return lastRun === undefined ? figures : { ...figures, lastRun: { ...lastRun, apt: [] } };
}

/** Nothing if the timer is not known. */
async function comingNow(site: Site, seen: Snapshot): Promise<Coming | undefined> {
  const own: At = { shell: site.ports.shell, host: { name: seen.ownNode, own: true } };
  const [timer, hold] = await Promise.all([attempt(own, isScheduledQuery), clusterHold(own, site.ports.clock)]);
  return timer.known ? comingRuns(site, seen, timer.value && hold === undefined) : undefined;
}

/** Guests that the configuration does not name belong to others: they are looked into only on request. */
async function machinesNow(site: Site, seen: Snapshot): Promise<readonly MachineCondition[]> {
  const { config } = site;
  const all = config.metrics.all_guests && seen.guests.known ? seen.guests.value : [];
  const others = all.filter((guest) => !guest.template && !isNamedGuest(config, guest)).map(({ vmid }) => vmid);
  const [named, listed] = await Promise.all([conditionsNow(site, seen), others.length === 0 ? [] : listGuests(site, seen, others)]);
  return [
    ...named,
    ...listed.flatMap((guest): readonly MachineCondition[] => {
      const { pending: packages, security, restartDue } = guest;
      if (packages === undefined) return [];
      return [{ machine: guestTitle(guest), stage: 'guests', packages, ...defined({ security, restartDue }), restartLeft: true }];
    }),
  ];
}
