/** Records what runs on a machine before anything changes, and checks afterwards that it runs again. */
import type { At } from '../../../clients/at.ts';
import {
  dockerQuery,
  enabledServicesQuery,
  lastingServices,
  listenersQuery,
  mountsQuery,
  ownAddressesQuery,
  podmanQuery,
  servicesQuery,
  startQuery,
} from '../../../clients/inside.ts';
import {
  mountedAtBootQuery,
  ownersQuery,
  restartedContainersQuery,
  serviceOfTask,
  isSwarmTask,
  swarmNodesQuery,
  broughtBack,
  failedOfOwn,
  lastingKey,
  type Own,
} from '../tools/comes-back.ts';
import { guestStatusQuery } from '../../../clients/guest-tool.ts';
import { plainListenersQuery, runlevelsQuery, startedServicesQuery } from '../tools/openrc.ts';
import { ask, askAll, askNamed } from '../../../clients/query.ts';
import { failedUnitsQuery } from '../../../clients/systemd.ts';
import { unattendedService } from '../../../clients/unattended.ts';
import { assessDisruption } from '../../../gates/disruption.ts';
import { counted } from '../../../model/amounts.ts';
import { Pause, type PauseReason } from '../../../model/pause.ts';
import { known, mapReading, valueOr, type Reading } from '../../../model/reading.ts';
import type { StageStep } from '../../../model/step.ts';
import { at, besideStep, tooLate, type Context, type Satisfaction, type StageHandler } from '../../../run/context.ts';
import { Unseen } from '../../../run/errors-that-pass.ts';
import { getTurnParts } from '../../../run/machine-steps.ts';
import { rememberedBy } from '../../../run/state.ts';
import { answering, checksOf, readDnsDependency, servesNames } from './answering.ts';
import { onMachine, onItsNode } from './on-machine.ts';
import { inThisProcess } from '../../../run/this-process.ts';

/** By kind. A list that could not be read is missing, and is not compared. */
export interface Running {
  readonly [what: string]: readonly string[];
}

/** Additional checks of some machines. */
export interface OwnProof {
  read(step: StageStep, context: Context): Promise<Running>;
  /** The message for a missing item, by list. */
  readonly missing: Readonly<Record<string, (name: string) => string>>;
}

const nothingElse: OwnProof = { read: () => Promise.resolve({}), missing: {} };

const queries = {
  running: servicesQuery,
  enabled: enabledServicesQuery,
  started: startedServicesQuery,
  runlevels: runlevelsQuery,
  listeners: listenersQuery,
  plainListeners: plainListenersQuery,
  mounts: mountsQuery,
  docker: dockerQuery,
  podman: podmanQuery,
  failed: failedUnitsQuery,
  addresses: ownAddressesQuery,
  start: startQuery,
};

/** @param atFirst also finds out what the machine starts by itself */
async function runningIn(step: StageStep, context: Context, own: OwnProof, atFirst: boolean): Promise<Running> {
  const on = at(context, step.node);
  const {
    listeners: withPrograms,
    plainListeners,
    docker,
    podman,
    running,
    enabled: allEnabled,
    started,
    runlevels,
    start,
    ...seen
  } = await askNamed(on, queries);
  // Every Linux has these files. Without them nothing else was read either, and nothing would be compared afterwards.
  if (atFirst && !start.known) throw new Unseen(start.why);
  const goes = context.site.config.unattended_upgrades === 'remove' ? unattendedService : undefined;
  const enabled = mapReading(allEnabled, (all) => all.filter((name) => name !== goes));
  // For systems without systemd and ss.
  const services =
    running.known && enabled.known ? known(lastingServices(running.value, enabled.value)) : startedAtBoot(started, runlevels);
  const listeners = withPrograms.known ? withPrograms : plainListeners;
  const ports = mapReading(listeners, (all) => all.map(({ place }) => place));
  const programs = mapReading(listeners, (all) => all.map(({ program = '' }) => program));
  // The command `docker` may be Podman.
  const names = docker.known && podman.known ? known([...new Set([...docker.value, ...podman.value])].sort()) : docker;
  const containers = mapReading(names, (all) => [...new Set(all.map(serviceOfTask))]);
  const lists = Object.entries({ ...seen, start: mapReading(start, (value) => [value]), services, ports, programs, containers });
  const answers = await answering(step, { addresses: valueOr(seen.addresses, []), ports: valueOr(ports, []) }, context);
  const found = Object.fromEntries(lists.flatMap(([what, reading]) => (reading.known ? [[what, reading.value]] : [])));
  const lasting = atFirst
    ? broughtBack({
        enabled: valueOr(enabled, []),
        listeners: valueOr(listeners, []),
        mounts: valueOr(seen.mounts, []),
        ...(await whatStarts(on, { docker: valueOr(docker, []), podman: valueOr(podman, []) }, valueOr(enabled, []))),
      })
    : failedOfOwn(valueOr(seen.failed, []), valueOr(enabled, [])).map((name) => lastingKey('failed', name));
  return { ...found, answers, lasting, ...(await own.read(step, context)) };
}

/** Services that were started by hand are not expected afterwards. */
function startedAtBoot(started: Reading<readonly string[]>, runlevels: Reading<readonly string[]>): Reading<readonly string[]> {
  return started.known && runlevels.known ? known(started.value.filter((name) => runlevels.value.includes(name))) : started;
}

async function whatStarts(
  on: At,
  { docker, podman }: Readonly<Record<'docker' | 'podman', readonly string[]>>,
  enabled: readonly string[],
): Promise<Pick<Own, 'owners' | 'mountedAtBoot' | 'containers' | 'restarted' | 'isSwarmAlone'>> {
  // Podman has no daemon; this service starts its containers.
  const ofPodman = enabled.includes('podman-restart.service') ? podman : [];
  const { owners, mountedAtBoot } = await askNamed(on, { owners: ownersQuery, mountedAtBoot: mountedAtBootQuery });
  const restarted = await askAll(on, [
    ...(docker.length === 0 ? [] : [restartedContainersQuery('docker', docker)]),
    ...(ofPodman.length === 0 ? [] : [restartedContainersQuery('podman', ofPodman)]),
  ]);
  return {
    owners: valueOr(owners, []),
    mountedAtBoot: valueOr(mountedAtBoot, []),
    containers: [...docker, ...podman],
    restarted: restarted.flatMap((names) => valueOr(names, [])),
    isSwarmAlone: docker.some(isSwarmTask) && valueOr((await askNamed(on, { nodes: swarmNodesQuery })).nodes, 0) === 1,
  };
}

/** Returns the steps that record what runs on a machine and compare with it. */
export function asBefore(own = nothingElse): Readonly<Record<'look' | 'precheck' | 'prove', StageHandler>> {
  return { look: lookFor(own), precheck: compareWithBaseline(own, finishTurnNow), prove: compareWithBaseline(own, failTurn) };
}

/** @returns the lock of a guest, such as that of its backup @throws Unseen, CommandFailed, Unparsable, ShellFailure */
async function lockedBy(step: StageStep, context: Context): Promise<string | undefined> {
  if (step.guest === undefined) return undefined;
  const { on, guest } = onItsNode(step, context);
  const now = await ask(on, guestStatusQuery(guest));
  if (now.kind === 'not-here') throw new Unseen(`${step.node} is on its way to another node`);
  return now.lock;
}

/** Waits while another task works on the guest. */
const lookFor = (own: OwnProof) =>
  onMachine(
    { mayTake: ['drain'], attempts: 'other', awaited: 'other work on it to end', usuallyS: 5, work: 'settings of the cluster' },
    {
      remember: (step, context) => runningIn(step, context, own, true),
      run: () => Promise.resolve(),
      satisfied: async (step, before: Running, context) => {
        const { services = [], ports = [], containers = [], answers = [], addresses = [] } = before;
        const lock = await lockedBy(step, context);
        if (lock !== undefined) return { yes: false, seen: `${step.node} is locked (${lock})` };
        // The upgrade itself may restart its DNS service.
        const verdict = assessDisruption(servesNames({ ports }) ? [await readDnsDependency(addresses, context)] : []);
        if (verdict.kind !== 'proceed') return { yes: false, seen: verdict.why };
        const failing = checksOf(step, context.site).filter(({ text }) => !answers.includes(text));
        for (const { text } of failing)
          await context.record({
            type: 'warned',
            subject: step.node,
            what: `${text} does not answer before anything is changed`,
            next: 'see why',
          });
        const also = containers.length === 0 ? '' : `, ${counted(containers.length, 'container')}`;
        return { yes: true, detail: `${counted(services.length, 'service')}, ${counted(ports.length, 'port')}${also}` };
      },
      pollMs: 2000,
      late: tooLate('check.blocked', (node) => `${node} cannot be patched now`, 'when that is over: proxroll run'),
    },
  );

const missing: Readonly<Record<string, (name: string, before: Running) => string>> = {
  services: (name) => `service ${name} is missing`,
  ports: (name, { ports = [], programs = [] }) => {
    const program = programs[ports.indexOf(name)] ?? '';
    return `port ${name}${program === '' ? '' : ` (${program})`} is missing`;
  },
  mounts: (name) => `mount ${name} is missing`,
  containers: (name) => `container ${name} is missing`,
  answers: (name) => `${name} does not answer`,
};

export interface Difference {
  /** What the machine should have started by itself. */
  readonly worse: readonly string[];
  /** What cannot be read any more, and what older packages would not fix, such as a failing disk. */
  readonly notUndone: readonly string[];
  /** What comes and goes, or was started by hand. */
  readonly gone: readonly string[];
}

const ofHardware: readonly string[] = ['disks'];
/** Of these, only those count that the machine starts by itself. */
const mayPass: readonly string[] = ['ports', 'mounts', 'containers'];

/** @returns what is missing, and what has failed since */
export function worseThan(before: Running, now: Running, own: OwnProof['missing'] = {}): Difference {
  const counts = (what: string, name: string): boolean | 'not-undone' => {
    if (ofHardware.includes(what)) return 'not-undone';
    return !mayPass.includes(what) || before['lasting']?.includes(lastingKey(what, name)) === true;
  };
  const told = { ...missing, ...own };
  const lost = Object.entries(told).flatMap(([what, tell]) =>
    now[what] === undefined
      ? []
      : (before[what] ?? [])
          .filter((name) => now[what]?.includes(name) === false)
          .map((name) => ({ counts: counts(what, name), text: tell(name, before) })),
  );
  const since = (what: string) => (now[what] ?? []).filter((name) => before[what]?.includes(name) === false);
  const failed = since('failed').map((name) => {
    return { counts: now['lasting']?.includes(lastingKey('failed', name)) === true, text: `${name} has failed` };
  });
  const unseen = Object.keys(told).flatMap((what) =>
    before[what] !== undefined && now[what] === undefined ? [`${what} cannot be seen`] : [],
  );
  const all = [...lost, ...failed, ...since('troubles').map((text) => ({ counts: true, text }))];
  return {
    worse: all.flatMap(({ counts: is, text }) => (is === true ? [text] : [])),
    notUndone: [...unseen, ...all.flatMap(({ counts: is, text }) => (is === 'not-undone' ? [text] : []))],
    gone: all.flatMap(({ counts: is, text }) => (is === false ? [text] : [])),
  };
}

/** Since when each step sees the same: a service may fail again at once, and one that has been missing for long will not return. */
const lastSeen = inThisProcess(() => new Map<string, { readonly worse: string; readonly sinceMs: number }>());
const steadyMs = 10_000;
/** Ports and containers may take longer than their service. */
const lostMs = { service: 60_000, other: 3 * 60_000 };

/** Decides what becomes of a machine that stays worse than before. */
type OnDifference = (step: StageStep, difference: Difference, context: Context) => Promise<Satisfaction>;

const failTurn: OnDifference = (step, difference) => {
  const code = difference.worse.length === 0 ? 'check.blocked' : 'rejoin.deadline';
  return Promise.reject(new Pause(code, notAsBefore(step, describeDamage(difference))));
};

/** The restart that is due may repair the guest, so it gets that restart now instead of waiting for its node. */
const finishTurnNow: OnDifference = async ({ node }, difference, context) => {
  await context.record({ type: 'steps.planned', wave: `after:${node}`, steps: getTurnParts(node, context.state()).rest });
  return { yes: true, detail: `${describeDamage(difference)}, so it does not wait for its node` };
};

function describeDamage({ worse, notUndone }: Difference): string {
  return [...worse, ...notUndone].join('; ');
}

const compareWithBaseline = (own: OwnProof, onDifference: OnDifference) =>
  onMachine(
    {
      mayTake: ['rejoin'],
      attempts: 'other',
      awaited: 'everything to run as before',
      usuallyS: 15,
      work: 'waiting for healthy nodes',
    },
    {
      run: () => Promise.resolve(),
      satisfied: async (step, _remembered, context) => {
        const { clock } = context.site.ports;
        const { steps } = context.state();
        const before = (rememberedBy(context.state(), besideStep(step, 'look')) ?? {}) as Running;
        const now = await runningIn(step, context, own, false);
        const found = worseThan(before, now, own.missing);
        const worse = describeDamage(found);
        const isDown = (before['services'] ?? []).some((name) => now['services']?.includes(name) === false);
        const seen = lastSeen(context);
        // After an undo it is checked again, with the full time.
        const begun = steps.get(step.id);
        const key = `${step.id} ${begun?.status === 'in-flight' ? begun.startedAtMs : 0}`;
        if (seen.get(key)?.worse !== worse) seen.set(key, { worse, sinceMs: clock.elapsed() });
        const forMs = clock.elapsed() - (seen.get(key)?.sinceMs ?? 0);
        if (worse === '' && forMs < steadyMs) return { yes: false, seen: 'everything runs again; this is checked once more in a moment' };
        if (worse === '') {
          await tellGone(step, found.gone, context);
          return { yes: true };
        }
        if (forMs >= (isDown ? lostMs.service : lostMs.other)) return onDifference(step, found, context);
        return { yes: false, seen: worse };
      },
      pollMs: 2000,
      late: (step, seen) => ({ code: 'rejoin.deadline', reason: notAsBefore(step, seen) }),
    },
  );

async function tellGone({ node }: StageStep, gone: readonly string[], context: Context): Promise<void> {
  if (gone.length === 0) return;
  const what = `not running again, because it does not start by itself: ${gone.join('; ')}`;
  await context.record({ type: 'warned', subject: node, what, next: 'start it by hand where it is needed' });
}

function notAsBefore({ node }: StageStep, seen: string): PauseReason {
  return { what: `${node} is patched, but does not run as before`, seen, next: 'see why in it: journalctl -b -p err' };
}
