/** Draws what all spellings of one check have in common: further settings, what goes wrong, and the tags and pools to select guests by. */
import { parse } from 'yaml';
import { SeededRandom, type RandomStream } from '../../../sim/runtime/random.ts';
import type { OsSpec, WorldSpec } from '../../../sim/world/spec.ts';
import type { TestCluster } from '../clusters.ts';
import { mayBeSelected, readIntent, type Entries, type GuestIntent, type WrittenConfig } from './intent.ts';

export const hookProgram = '/usr/local/sbin/announce-downtime';
const holdFile = '/srv/in-use';

export interface Interruption {
  readonly kind: 'cancel' | 'kill' | 'pause';
  /** It comes when a step whose id ends like this has started. */
  readonly step: string;
}

export interface Trial {
  readonly cluster: TestCluster;
  readonly config: WrittenConfig;
  readonly intents: readonly GuestIntent[];
  readonly interruption: Interruption | undefined;
  readonly description: string;
}

/** `any` lets the seed decide whether the run has targets. */
export type TrialScope = 'any' | 'targets';

const service = 'cron.service';
const libc = { name: 'libc6', from: '2.41-11', to: '2.41-12' };

const damages: Entries<{ readonly inside: OsSpec; readonly settings?: Entries }> = {
  'loses a service': { inside: { losesServices: [service] } },
  'has a failing postinst': { inside: { failing: [libc.name] } },
  'is broken by its update command': { inside: { updateCommand: { breaks: [service] } }, settings: { update: 'update-app' } },
  'has a failing update command': { inside: { updateCommand: { exitCode: 1 } }, settings: { update: 'recipe:docker-compose /opt/app' } },
  'works afterwards': { inside: {} },
};

const furtherSettings: readonly Entries[] = [
  { reboot: 'never' },
  { upgrade: 'security' },
  { update: 'update-app' },
  { checks: ['tcp://:22'] },
  { hold_paths: [holdFile] },
  { snapshot: 'keep' },
];

export function drawTrial(cluster: TestCluster, seed: number, scope: TrialScope): Trial {
  const stream = new SeededRandom(seed).stream('equivalent settings');
  const restartStream = new SeededRandom(seed).stream('reboot: always');
  const commandStream = new SeededRandom(seed).stream('upgrade: command');
  const backupStream = new SeededRandom(seed).stream('backup');
  const config = (parse(cluster.config) ?? {}) as WrittenConfig;
  const owned = Object.entries(cluster.world.guests ?? {}).map(([vmid, spec]) =>
    readIntent({ ...spec, vmid, name: spec.name ?? `${spec.kind === 'lxc' ? 'ct' : 'vm'}${vmid}` }, config),
  );
  // The guests that their owner has patched with a snapshot come first, then the other patched ones.
  const rank = ({ patch }: GuestIntent) => (patch === undefined ? 2 : patch['snapshot'] === true ? 0 : 1);
  const [victim, ...others] = stream
    .shuffled(owned.filter(({ guest }) => (guest.status ?? 'running') === 'running' && mayBeSelected(guest, config)))
    .slice()
    .sort((a, b) => rank(a) - rank(b));
  const bystanders = stream.shuffled(others.slice(0, 6)).slice(0, 2);
  // The course of a trial has its own stream, so that it stays the same if a site gets another guest.
  const course = new SeededRandom(seed).stream('course of the trial');
  const damage = course.pick(Object.keys(damages));
  const hasTargets = course.chance(0.3) || scope === 'targets';
  const intents = owned.map((intent): GuestIntent => {
    const hasHook = stream.chance(0.3);
    if (intent !== victim && !bystanders.includes(intent)) return { ...intent, hasHook };
    const { inside = {}, settings = {} } = (intent === victim ? damages[damage] : undefined) ?? {};
    const drawn = intent === victim ? { snapshot: true, ...settings } : stream.pick(furtherSettings);
    const restarting = restartStream.chance(0.25) ? { reboot: 'always', ...drawn } : drawn;
    const added = 'update' in drawn && commandStream.chance(0.4) ? { ...restarting, upgrade: 'command' } : restarting;
    const worked = addWork(intent, inside, added);
    return {
      ...(intent !== victim && backupStream.chance(0.4) ? takeSnapshotAway(worked, backupStream) : worked),
      hasHook,
      isTarget: hasTargets,
    };
  });
  const grouped = addGroups(intents);
  const interruption = victim && drawInterruption(victim.guest.name, course);
  return {
    cluster: { ...cluster, world: buildWorld(cluster, grouped) },
    config,
    intents: grouped,
    interruption,
    description: [
      victim === undefined ? 'no guest is patched' : `${victim.guest.name} ${damage}`,
      ...(hasTargets ? ['with targets'] : []),
      ...(interruption === undefined ? [] : [`${interruption.kind} at ${interruption.step}`]),
    ].join(', '),
  };
}

/** Gives the guest an update that needs a restart, so that each of its settings has an effect. */
function addWork(intent: GuestIntent, damage: OsSpec, settings: Entries): GuestIntent {
  const { guest, patch, needsOwnEntry } = intent;
  const pending = [...(guest.inside?.pending ?? []).filter(({ name }) => name !== libc.name), libc];
  const files = { ...guest.inside?.files, ...('hold_paths' in settings ? { [holdFile]: '' } : {}) };
  const config = guest.kind === 'lxc' || guest.inside !== undefined ? {} : { config: { ...guest.config, agent: '1' } };
  return {
    ...intent,
    guest: { ...guest, ...config, inside: { ...guest.inside, pending, files, ...damage } },
    patch: { ...patch, ...settings },
    needsOwnEntry: {
      ...needsOwnEntry,
      patch: needsOwnEntry.patch || Object.entries(settings).some(([key, value]) => patch?.[key] !== value),
    },
  };
}

/** A container loses its support for snapshots. The storage `local` exists in every world, and has no backup of the guest yet. */
function takeSnapshotAway(intent: GuestIntent, stream: RandomStream): GuestIntent {
  const settings = stream.pick([{ snapshot: 'if-possible' }, { snapshot: 'if-possible', backup: 'local' }, { backup: 'local' }]);
  const { guest, patch, needsOwnEntry } = intent;
  return {
    ...intent,
    guest: guest.kind === 'lxc' ? { ...guest, withoutSnapshots: true } : guest,
    patch: { ...patch, ...settings },
    needsOwnEntry: { ...needsOwnEntry, patch: true },
  };
}

function drawInterruption(name: string, stream: RandomStream): Interruption | undefined {
  const step = `(${name})/${stream.pick(['snapshot', 'upgrade', 'upgrade', 'prove', 'shut-down', 'roll-back'])}`;
  return stream.chance(0.6) ? { kind: stream.pick(['cancel', 'kill', 'pause'] as const), step } : undefined;
}

/**
 * Guests with equal intents share a new tag, which comes last, and a new pool unless they have one. Every second tag is stored with a
 * capital, as in a cluster whose tag style is case-sensitive.
 */
function addGroups(intents: readonly GuestIntent[]): readonly GuestIntent[] {
  const describe = ({ policy, patch, hasHook, isTarget }: GuestIntent) => JSON.stringify([policy, patch, hasHook, isTarget]);
  const groups = [...new Set(intents.map(describe))];
  return intents.map((intent) => {
    const index = groups.indexOf(describe(intent));
    const { tags = [], pool = `group${index}` } = intent.guest;
    return { ...intent, guest: { ...intent.guest, pool, tags: [...tags, `${index % 2 === 0 ? 'group' : 'Group'}${index}`] } };
  });
}

function buildWorld({ world, ownNode }: TestCluster, intents: readonly GuestIntent[]): WorldSpec {
  const own = world.nodes[ownNode];
  return {
    ...world,
    nodes: { ...world.nodes, [ownNode]: { ...own, files: { ...own?.files, [hookProgram]: '#!/bin/sh\n' } } },
    guests: Object.fromEntries(intents.map(({ guest: { vmid, ...spec } }) => [vmid, spec])),
  };
}
