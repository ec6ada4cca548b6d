/**
 * Seeds with several schedules. The timer is on for two days, and the starts are minutes apart, so that they fall into each other's runs.
 * Meanwhile the service is killed or paused, a target is deleted, and schedules are edited.
 */
import { stringify } from 'yaml';
import type { RunHistory } from '../../sim/invariants/history.ts';
import { SeededRandom, type RandomStream } from '../../sim/runtime/random.ts';
import { runScenario, type AgentMain } from '../../sim/scenario/runner.ts';
import { parseScenario } from '../../sim/scenario/scenario.ts';
import { serializeWorldSpec } from '../../sim/scenario/yaml/serialize-world.ts';
import { GiB, type GuestSpec, type NodeSpec, type WorldSpec } from '../../sim/world/spec.ts';
import type { SeedResult } from './runs.ts';

type Settings = Readonly<Record<string, unknown>>;

/** A scenario with a timer ends like this only if the operator has cancelled its last run, which drops the waiting starts. */
const cancelledLastRun = 'run: the outcome is abandoned, expected finished';

/** One in twenty of the ordinary seeds has this kind of world. */
export function hasSchedules(seed: number): boolean {
  return new SeededRandom(seed).stream('has schedules').chance(0.05);
}

export async function runSchedulesSeed(seed: number, main: AgentMain): Promise<SeedResult> {
  const text = serializeSchedulesSeed(seed);
  const rehearsal = await runScenario(parseScenario(text, `seed ${seed}`), main);
  const drawn = text.split('\n').flatMap((line) => (line.startsWith('# ') ? [line.slice(2)] : []));
  // Not every run reaches the step that a fault waits for.
  const problems = rehearsal.problems.filter((problem) => !rehearsal.unfiredTriggers.includes(problem) && problem !== cancelledLastRun);
  return { seed, drawn, rehearsal, wrong: [...problems, ...listFailedMachines(rehearsal.history)] };
}

/** The invariants accept a failure that is reported. In these worlds nothing damages a machine or forbids its plan, so none may fail. */
function listFailedMachines({ journal }: RunHistory): readonly string[] {
  return journal.flatMap(({ event }) =>
    event.type === 'node.done' && event.failed === true ? `${event.machine} failed without a fault: ${event.left.join('; ')}` : [],
  );
}

export function serializeSchedulesSeed(seed: number): string {
  const random = new SeededRandom(seed);
  const world = drawWorld(random.stream('schedules world'));
  const stream = random.stream('schedules');
  const nodes = Object.keys(world.nodes);
  const names = ['first', 'second', 'third'].slice(0, stream.pick([2, 2, 3]));
  const schedules = Object.fromEntries(names.map((name) => [name, drawSchedule(stream, world)]));
  const unnamed = stream.chance(0.3) ? { default: { schedule: drawTime(stream) } } : {};
  const config = {
    time_zone: 'UTC',
    ...(stream.chance(0.2) ? { nodes: { [stream.pick(nodes)]: { upgrade: stream.pick(['full', 'security']) } } } : {}),
    guests: {
      ...(nodes.length === 1 ? { policy: { all: 'shutdown' } } : {}),
      patch: { all: stream.pick<unknown>([true, true, { upgrade: 'full', reboot: 'when-needed' }]) },
    },
    schedules: { ...unnamed, ...schedules },
  };
  const actions = drawEvents(random.stream('schedules events'), world, config);
  const file = {
    intent: 'Each schedule must get its turn, and patch only its targets with its settings',
    world: 'empty',
    'own-node': stream.pick(nodes),
    seed,
    ...serializeWorldSpec(world),
    days: 2,
    ...(stream.chance(0.7) ? { approved: 'stored' } : {}),
    config,
    do: actions,
    expect: { run: 'finished' },
  };
  const summary = [
    `nodes: ${nodes.join(', ')}; proxroll on ${file['own-node']}`,
    ...[config, ...actions].map((part) => JSON.stringify(part)),
  ];
  return `${summary.map((line) => `# ${line}\n`).join('')}${stringify(file, { lineWidth: 0, aliasDuplicateObjects: false })}`;
}

function drawWorld(stream: RandomStream): WorldSpec {
  const names = Array.from({ length: stream.pick([1, 1, 3]) }, (_, at) => `pve${at + 1}`);
  const updates = [
    { name: 'nano', from: '8.4-1', to: '8.4-2', origin: 'Debian:13.2/stable' },
    { name: 'curl', from: '8.14.1-2', to: '8.14.1-3', origin: 'Debian-Security:13/stable-security' },
  ];
  const nodes = names.map((name): [string, NodeSpec] => [name, { pending: updates, newKernel: '6.14.11-5-pve' }]);
  const guests = [100, 101, 102].map((vmid): [number, GuestSpec] => [
    vmid,
    {
      kind: vmid === 100 ? 'lxc' : stream.pick(['lxc', 'qemu']),
      name: `guest${vmid}`,
      on: stream.pick(names),
      memoryBytes: GiB,
      onBoot: true,
      tags: vmid === 100 || stream.chance(0.4) ? ['web'] : [],
      inside: { pending: updates.map((update) => ({ ...update, ...(stream.chance(0.3) ? { requestsReboot: true } : {}) })) },
    },
  ]);
  const withAgents = guests.map(([vmid, guest]) => [vmid, guest.kind === 'qemu' ? { ...guest, config: { agent: '1' } } : guest] as const);
  return { name: 'prod', nodes: Object.fromEntries(nodes), guests: Object.fromEntries(withAgents) };
}

/** A simulation begins on a Sunday at 04:00. */
function drawTime(stream: RandomStream): readonly string[] {
  return [`${stream.pick(['daily', 'sun', 'sun'])} 05:0${stream.pick([0, 0, 1, 2, 3, 4, 6, 9])}`];
}

function drawSchedule(stream: RandomStream, world: WorldSpec): Settings {
  const node = stream.pick(Object.keys(world.nodes));
  const scope = stream.pick<Settings>([
    {},
    { stages: ['nodes'] },
    { stages: ['nodes'] },
    { stages: ['guests'] },
    { targets: ['type:ct'] },
    { targets: ['tag:web'] },
    { targets: ['102'] },
    { targets: ['guest101', '102'] },
    { targets: [node, '100'] },
  ]);
  return {
    schedule: drawTime(stream),
    ...scope,
    ...(stream.chance(0.4) ? { upgrade: 'security' } : {}),
    ...(stream.chance(0.3) ? { reboot: 'never' } : {}),
    ...(stream.chance(0.25) ? { windows: [stream.pick(['daily 05:00-09:00', 'mon-sat 05:00-09:00'])] } : {}),
    ...(stream.chance(0.3) ? { timer: 'approved-plans' } : {}),
  };
}

function drawEvents(stream: RandomStream, world: WorldSpec, config: Settings & { readonly schedules: Readonly<Record<string, Settings>> }) {
  const node = stream.pick(Object.keys(world.nodes));
  const drawMoment = () =>
    stream.pick([`pve/${node}/upgrade started`, `pve/${node}/reboot started`, 'guests/ct 100 (guest100)/upgrade started']);
  const { first, ...others } = config.schedules;
  const widened = { schedule: first?.['schedule'], upgrade: 'full', reboot: 'when-needed' };
  const edited = { ...config, schedules: stream.chance(0.5) ? others : { first: widened, ...others } };
  const pause = [
    { when: drawMoment(), person: 'pauses' },
    ...(stream.chance(0.5) ? [{ when: '+1m after run paused', person: 'edits-config', config: edited }] : []),
    { when: `+${stream.pick(['20m', '26h'])} after run paused`, person: stream.pick(['resumes', 'resumes', 'abandons']) },
  ];
  return [
    ...(stream.chance(0.2) ? [{ when: 'start', guest: 102, does: 'is-deleted' }] : []),
    ...stream.pick<readonly Settings[]>([[], pause, pause, [{ when: drawMoment(), kill: 'agent', 'restart-after': '3m' }]]),
  ];
}
