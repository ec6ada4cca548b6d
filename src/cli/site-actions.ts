/** The commands' work on a site: what `Actions` promises, over the ports. */
import { once } from 'node:events';
import { CommandFailed, type At } from '../clients/at.ts';
import { holdQuery, removeHold, writeHold } from '../clients/host.ts';
import { askMembers, membersQuery } from '../clients/pmxcfs.ts';
import { ask, attempt } from '../clients/query.ts';
import { nextStartQuery, serviceStateQuery, startService, stopPage } from '../clients/service.ts';
import { defined } from '../model/defined.ts';
import { clusterHoldPath, holdText, ownHoldPath } from '../model/hold.ts';
import type { Figures } from '../model/metrics.ts';
import { isIdle } from '../model/plan.ts';
import { metricsText } from '../report/metrics-text.ts';
import { approvalNow, dropApproval, keepApproval } from '../run/approval.ts';
import { withChangelogs } from '../run/changelogs.ts';
import { clusterHold } from '../run/cluster-hold.ts';
import { askedNow, cancellingNow, forgetWish, leaveCaller, takeCaller, tellRun } from '../run/control.ts';
import { journalPath, parseJournal } from '../run/journal.ts';
import { readLastStart } from '../run/last-start.ts';
import { keepTold, wasTold } from '../run/next-start.ts';
import { dropRequest, isPlainWord, writeRequest } from '../run/request.ts';
import {
  findUnfinished,
  listRuns,
  markUnfinished,
  readEarlier,
  readRun,
  readStanding,
  runMeant,
  unmarkUnfinished,
  type RunOnDisk,
} from '../run/runs.ts';
import { differenceText, keepPlan, keptPlan } from '../run/seen-plans.ts';
import { onlyStages, stageNames, type Site } from '../run/site.ts';
import { startOrResume } from '../run/start.ts';
import { listGuests } from '../stages/guests/list.ts';
import { discover } from '../stages/pve/look/discover.ts';
import { holdsNow } from '../stages/pve/look/holds-now.ts';
import { listDevices } from '../stages/unifi/list.ts';
import type { Actions, Globals, Outcome, RunOptions, StoredRun } from './actions.ts';
import { Exit } from './exit-codes.ts';
import { followRun } from './follow-run.ts';
import { figuresNow, withRunNow } from './outward-figures.ts';
import { listResources } from './page-resources.ts';
import { pageFacts, turnPageOn } from './page-switch.ts';
import { changingNothing, dryRun, heldAsWhole, planNow, startScope } from './plan-now.ts';
import { noSuchNode, noSuchRun, Refused, severalRuns } from './refused.ts';
import type { Outward } from './run-listeners.ts';
import { standingRun } from './standing-run.ts';
import { writeReport } from './written-report.ts';

export interface SiteEdge {
  /** Takes every secret that is known out of a text, before it lies where people read it. */
  readonly redact: (text: string) => string;
  readonly globals: Globals;
  /**
   * Aborted when systemd or a person asks this process to stop. Only work that ends by itself then asks for it: what merely reads is ended by the
   * signal itself.
   */
  readonly heedStop: () => AbortSignal;
  /** Who calls this process, or the timer; nothing for a service that a command has started. */
  readonly caller?: string;
  readonly tellStatus: (text: string) => void;
  readonly outward: Outward;
  /** @returns the file, or nothing where there is no folder for it */
  readonly writeTextfile: (text: string) => Promise<string | undefined>;
  readonly serveMetrics: (
    address: string,
    text: () => Promise<string>,
  ) => Promise<{ readonly address: string; readonly close: () => Promise<void> }>;
}

/** How old the figures of a scrape may be: one every few seconds must not make the nodes busy. */
const lookEveryMs = 5 * 60_000;

export function siteActions(
  given: Site,
  { globals, heedStop, caller, tellStatus, outward, redact, writeTextfile, serveMetrics }: SiteEdge,
): Actions {
  const site = globals.stages === undefined ? given : withStages(given, globals.stages);
  const { store, shell, clock } = site.ports;
  const own: At = { shell, host: { name: 'this node', own: true } };
  /** The run that this process has asked to end: that may take less time than to look for it. */
  let cancelled: string | undefined;
  const actions: Actions = {
    tellStatus,
    check: async () => {
      const snapshot = await discover(site);
      const { nodes } = site.stages;
      return {
        snapshot,
        findings: [...(await heldAsWhole(site)), ...nodes.check(snapshot, site.config, await startScope(site, []))],
        plan: nodes.plan(snapshot, site.config, []),
      };
    },
    plan: async ({ nodes, onRefresh }) => {
      const planned = await planNow(site, nodes, onRefresh);
      const isOfEverything = nodes.length === 0 && !globals.stages && !globals.rebootOnly && !globals.renew;
      await keepPlan(store, planned.plan, isOfEverything ? planned.findings : undefined);
      return planned;
    },
    changelogs: (plan) => withChangelogs(own, plan, clock),
    differenceFrom: (digest, plan) => differenceText(store, digest, plan),
    keptPlan: (digest) => keptPlan(store, digest),
    approval: () => approvalNow(store),
    approve: (digest) =>
      digest === undefined ? dropApproval(store) : keepApproval(store, { digest, atMs: clock.now(), ...defined({ by: caller }) }),
    nextStart: async () => {
      const startsMs = await ask(own, nextStartQuery);
      return startsMs === undefined ? undefined : { startsMs, isTold: await wasTold(store, startsMs) };
    },
    tellAhead: async (startsMs, coming) => {
      await keepTold(store, startsMs);
      if (coming !== undefined) outward.ahead(coming.run, coming.snapshot);
    },
    observe: () => planNow(changingNothing(site), []),
    startOrResume: async (options) =>
      options.dryRun
        ? dryRun(site, options, await standingRun(actions))
        : conductHere(site, options, { stop: heedStop(), outward, redact, ...defined({ by: (await takeCaller(store)) ?? caller }) }),
    lastStart: () => readLastStart(store),
    settled: () => outward.settled(heedStop().aborted),
    metrics: async () => metricsText(await figuresNow(site, await isCarried())),
    writeMetrics: async () => writeTextfile(await metricsText(await figuresNow(site, await isCarried()))),
    listen: async (address, onReady) => {
      let looked: { readonly figures: Figures; readonly atMs: number } | undefined;
      const answer = async () => {
        if (looked === undefined || clock.elapsed() - looked.atMs >= lookEveryMs)
          looked = { figures: await figuresNow(site, await isCarried()), atMs: clock.elapsed() };
        return metricsText(await withRunNow(looked.figures, store, await isCarried()));
      };
      const server = await serveMetrics(address, answer).catch((error: NodeJS.ErrnoException) => {
        throw new Refused(`cannot listen on ${address}`, error.message, 'name an address of this machine and a free port');
      });
      onReady(server.address);
      const stop = heedStop();
      if (!stop.aborted) await once(stop, 'abort');
      await server.close();
    },
    startService: async ({ nodes, plan }) => {
      const { caller: _caller, ...asked } = globals;
      const { configFile } = asked;
      if (configFile !== undefined && (!configFile.startsWith('/') || !isPlainWord(configFile)))
        throw new Refused(
          `the service cannot be given the config file ${configFile}`,
          '',
          'name it by its absolute path, without blanks and quotes',
        );
      await assertTimerIsNotWaiting();
      await writeRequest(store, { nodes, ...asked, ...defined({ plan }) });
      // What a run was asked for before its process died is over when somebody wants it to go on.
      await forgetWish(store);
      await leaveCaller(store, caller);
      try {
        await startUnit();
      } catch (error) {
        // The next start may be somebody else's.
        await leaveCaller(store, undefined);
        throw error;
      }
    },
    isCarried,
    readRuns: async () => (await readStanding(store)).map(storedRun),
    ofEveryRun: async (take) => {
      const taken = [];
      for (const run of await listRuns(store)) taken.push(take(storedRun(await readRun(store, run))));
      return taken;
    },
    findRun,
    readRun: async (name) => {
      const run = await findRun(name);
      const text = await store.read(journalPath(run));
      if (text === undefined) throw noSuchRun(run);
      const { state, entries } = parseJournal(run, text);
      return { state, entries };
    },
    readFolder: async (name) => {
      const run = await findRun(name);
      const names = await store.list(`runs/${run}`);
      const files = await Promise.all(names.map(async (name) => [name, await store.read(`runs/${run}/${name}`)] as const));
      return Object.fromEntries(files.flatMap(([name, text]) => (text === undefined ? [] : [[name, text]])));
    },
    redact,
    readEarlier: (run) => readEarlier(store, run),
    followRun: (onEntry, signal, onDoing) => followRun(own, site.ports, site.version, onEntry, [signal, heedStop()], onDoing, cancelled),
    asked: () => askedNow(store),
    tellRun: async (wish) => {
      if (!(await ask(own, serviceStateQuery)).active) return 'idle';
      return (await tellRun(store, wish, caller)) ? 'told' : 'cancelled';
    },
    hold: async (node, wish) => {
      const text = holdText({ ...wish, ...defined({ by: caller }) });
      await (node === undefined ? writeHold(own, clusterHoldPath, text) : writeHold(await nodeNamed(node), ownHoldPath, text));
    },
    holdFiles: async (node) =>
      node === undefined ? ask(own, holdQuery([clusterHoldPath])) : ask(await nodeNamed(node), holdQuery(site.config.hold_paths)),
    unhold: async (node) => (node === undefined ? removeHold(own, clusterHoldPath) : removeHold(await nodeNamed(node), ownHoldPath)),
    clusterHold: (atMs = clock.now()) => clusterHold(own, { now: () => atMs }),
    guests: async (vmids) => {
      const looking = changingNothing(site);
      return listGuests(looking, await discover(looking), vmids);
    },
    devices: async (controller) => {
      const looking = changingNothing(site);
      return listDevices(looking, await discover(looking), controller);
    },
    holds: async () => holdsNow(own, site),
    otherNodes: async () => {
      const members = await attempt(own, membersQuery);
      if (!members.known || members.value.kind !== 'cluster') return [];
      const { nodes, ownNode } = members.value;
      return nodes.flatMap(({ name, address, online }) => (name === ownNode || !online || address === undefined ? [] : { name, address }));
    },
    listResources: () => listResources(own),
    page: () => pageFacts(own, site.config.web_address),
    turnPageOn: () => turnPageOn(own, site.ports.http, site.config.web_address),
    turnPageOff: () => stopPage(own),
    cancel: async () => {
      const isGoingOn = await isCarried();
      if (isGoingOn) await tellRun(store, 'stop', caller);
      const unfinished = await findUnfinished(store);
      cancelled = unfinished?.run;
      if (isGoingOn) return 'accepted';
      if (unfinished === undefined) return 'nothing';
      await tellRun(store, 'cancel', caller);
      // From now on a reboot does not end it.
      await markUnfinished(store, unfinished.run);
      try {
        await startUnit();
      } catch (error) {
        await forgetWish(store);
        if (unfinished.phase === 'paused') await unmarkUnfinished(store);
        throw error;
      }
      return 'accepted';
    },
    isCancelled: async () => !heedStop().aborted && (await cancellingNow(store)) !== undefined,
  };
  return actions;

  async function findRun(name: string): Promise<string> {
    const meant = runMeant(await listRuns(store), name);
    if (meant.kind === 'one') return meant.run;
    throw meant.kind === 'none' ? noSuchRun(name) : severalRuns(name, meant.runs);
  }

  /** systemd would ignore the start of a service that is active, and the timer's run would be mistaken for the one that was asked for. */
  async function assertTimerIsNotWaiting(): Promise<void> {
    const start = await readLastStart(store);
    if (start?.state !== 'waiting' || !(await isCarried())) return;
    throw new Refused(
      'nothing was started: the timer has started proxroll, which waits for something to pass',
      start.findings.map(({ what }) => what).join('; '),
      'let it continue and watch it: proxroll status --follow; or end the wait: proxroll cancel',
      Exit.busy,
    );
  }

  /** @throws Refused when systemd does not accept it */
  async function startUnit(): Promise<void> {
    try {
      await startService(own);
    } catch (error) {
      if (error instanceof CommandFailed)
        throw new Refused('systemd did not start proxroll.service', error.message, 'look at: systemctl status proxroll');
      throw error;
    }
  }

  async function isCarried(): Promise<boolean> {
    return (await ask(own, serviceStateQuery)).active;
  }

  async function nodeNamed(name: string): Promise<At> {
    const members = await askMembers(own);
    const nodes = members.kind === 'lone' ? [{ name: members.ownNode, address: undefined }] : members.nodes;
    const node = nodes.find((candidate) => candidate.name === name);
    if (node === undefined)
      throw noSuchNode(
        [name],
        nodes.map((candidate) => candidate.name),
      );
    return { shell, host: { name, own: name === members.ownNode, ...defined({ address: node.address }) } };
  }
}

function storedRun(read: RunOnDisk): StoredRun {
  if (read.readable) return { kind: 'read', state: read.state };
  return { kind: 'damaged', run: read.run, detail: read.why, ...defined({ before: read.before }) };
}

/** @throws Refused for a stage that there is not */
function withStages(site: Site, names: readonly string[]): Site {
  const known = stageNames(site.stages);
  const strange = names.find((name) => !known.includes(name));
  if (strange !== undefined) throw new Refused(`there is no stage ${strange}`, '', `give one of: ${known.join(', ')}`);
  return onlyStages(site, names);
}

async function conductHere(
  site: Site,
  options: RunOptions,
  { stop, by, outward, redact }: Pick<SiteEdge, 'outward' | 'redact'> & { readonly stop: AbortSignal; readonly by?: string },
): Promise<Outcome> {
  const outcome = await startOrResume(
    { ...site, told: () => outward.caughtUp() },
    {
      only: options.nodes,
      trigger: options.trigger,
      ...defined({ by, onWait: options.onWait }),
      stop,
      onEvent: (entry, state) => {
        options.onEvent(entry, state);
        outward.event(entry, state);
      },
      onFindings: (findings, snapshot) => {
        outward.seen(snapshot);
        options.onFindings(findings);
      },
      onLook: (snapshot) => outward.seen(snapshot),
    },
  ).catch(async (error: unknown) => {
    outward.failed(error);
    await outward.settled(stop.aborted);
    throw error;
  });
  if (outcome.kind === 'needs-operator') outward.waiting(outcome.state);
  else outward.ended(outcome);
  // The request belongs to a run that is not over, or may do so.
  const keepsRequest = ['leaving', 'paused', 'busy', 'held', 'needs-operator'].includes(outcome.kind);
  if (!keepsRequest) await dropRequest(site.ports.store);
  if (outcome.kind === 'finished' || outcome.kind === 'paused' || outcome.kind === 'abandoned') {
    const written = await writeReport(site.ports.store, outcome.state.run, redact);
    options.onReport?.(written);
  }
  if (outcome.kind === 'finished' && outcome.state.plan !== undefined && isIdle(outcome.state.plan))
    return { kind: 'nothing-to-do', findings: [], plan: outcome.state.plan };
  return outcome;
}
