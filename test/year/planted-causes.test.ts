/** Keeps a machine unpatched for two weeks, mostly by causes that proxroll has no code for. The owner must hear of it in time. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { SimNode } from '../../sim/hosts/node.ts';
import type { MachinePatchStage, Stages } from '../../src/engine/context/runtime.ts';
import { patchRunStages } from '../../src/stages/index.ts';
import { SimulatedProgram } from '../cli/simulated-program.ts';
import { selectTestCases } from '../runner/test-sampling.ts';
import { getSystem } from './events/event-kind.ts';
import { repeatDaily, timeZone, toInstantMs, withSiteTimeZone } from './local-time.ts';
import { Repositories } from './repositories.ts';
import { SilenceWatch } from './silence-watch.ts';
import { ownNode, SimSystemd } from './systemd.ts';

interface Cause {
  readonly machine: 'ct 110' | 'pve1';
  readonly stages?: Stages;
  readonly plant?: (site: { program: SimulatedProgram; systemd: SimSystemd; system: SimNode; repositories: Repositories }) => unknown;
}

type PlannedMachines = Awaited<ReturnType<MachinePatchStage['plan']>>['machines'];

const library = 'libssl3t64';
const config = `time_zone: ${timeZone}
restart_for_fixes: all
guests: { policy: { all: shutdown }, patch: { type:ct: true } }
schedules:
  nightly: { schedule: [daily 03:00], targets: [type:ct] }
  weekly: { schedule: [sun 04:00], windows: [sun 04:00-08:00] }`;

function changeGuestPlans(change: (machines: PlannedMachines) => PlannedMachines): Stages {
  const later = patchRunStages.later.map((stage): MachinePatchStage => ({
    ...stage,
    plan: (...args) => stage.plan(...args).then((plan) => ({ ...plan, machines: change(plan.machines) })),
  }));
  return { ...patchRunStages, later };
}

const causes: Readonly<Record<string, Cause>> = {
  'the plan silently drops a guest': { machine: 'ct 110', stages: changeGuestPlans(() => []) },
  'the plan silently drops a node': {
    machine: 'pve1',
    stages: {
      ...patchRunStages,
      nodes: { ...patchRunStages.nodes, plan: (...args) => ({ ...patchRunStages.nodes.plan(...args), nodePlans: [] }) },
    },
  },
  'the plan silently drops a restart': {
    machine: 'ct 110',
    stages: changeGuestPlans((machines) =>
      machines.map(({ lateRestart: _late, restart: _restart, ...machine }) => ({
        ...machine,
        steps: machine.steps.filter(({ kind }) => !/restart|reboot/.test(kind)),
      })),
    ),
  },
  'another tool restores the old version every morning': {
    machine: 'ct 110',
    plant: ({ program, system }) => repeatDaily(program.clock, '05:30', () => system.apt.installed.set(library, '0.9-1')),
  },
  'the guest is off during every run': {
    machine: 'ct 110',
    plant: ({ program: { clock, world } }) => {
      repeatDaily(clock, '01:00', () => world.guests.halt(world.guest(110), 'operator'));
      repeatDaily(clock, '06:00', () => void world.guests.start(world.guest(110), world.node(ownNode)));
    },
  },
  'the service exits at once without an error': {
    machine: 'ct 110',
    plant: ({ systemd }) => {
      const run = systemd.run.bind(systemd);
      systemd.run = (argv, ...rest) => (argv[0] === 'run' ? Promise.resolve({ exit: 0, output: '' }) : run(argv, ...rest));
    },
  },
  'a dropped guest is offered a newer fix every day': {
    machine: 'ct 110',
    stages: changeGuestPlans(() => []),
    plant: ({ program, system, repositories }) =>
      repeatDaily(program.clock, '15:00', () => repositories.publishSecurityFix(library, [system])),
  },
  'the guest runs only by day': {
    machine: 'ct 110',
    plant: ({ program: { clock, world } }) => {
      repeatDaily(clock, '23:00', () => world.guests.halt(world.guest(110), 'operator'));
      repeatDaily(clock, '08:00', () => void world.guests.start(world.guest(110), world.node(ownNode)));
    },
  },
  'another tool restores the old version after each refresh': {
    machine: 'ct 110',
    plant: ({ program, system }) => repeatDaily(program.clock, '08:00', () => system.apt.installed.set(library, '0.9-1')),
  },
  'the timer is stopped': { machine: 'ct 110', plant: ({ systemd }) => systemd.stopTimer() },
  'the server is off at night': { machine: 'ct 110', plant: ({ systemd }) => systemd.switchOffAtNight() },
  'a hold is forgotten': { machine: 'ct 110', plant: ({ systemd }) => systemd.run(['hold', '--cluster', '--reason', 'audit']) },
  'the package is held': { machine: 'ct 110', plant: ({ system }) => system.apt.held.push(library) },
  'the guest is on hold, and the daily refresh is off': {
    machine: 'ct 110',
    plant: ({ systemd }) => {
      const run = systemd.run.bind(systemd);
      systemd.run = (argv, ...rest) => (argv.includes('--refresh') ? Promise.resolve({ exit: 0, output: '' }) : run(argv, ...rest));
      return run(['hold', '110', '--reason', 'migration']);
    },
  },
};

for (const [title, { machine, stages = patchRunStages, plant }] of selectTestCases(Object.entries(causes)))
  test(`reports the missing fix in time if ${title}`, async () => {
    const wiki = { kind: 'lxc', name: 'wiki', on: ownNode, inside: { services: ['nginx.service'] } } as const;
    const program = await SimulatedProgram.make({ world: { nodes: { pve1: {} }, guests: { 110: wiki } }, ownNode, config, stages });
    const { world, clock } = program;
    await withSiteTimeZone(async () => {
      const until = (day: number): Promise<void> => clock.pass(toInstantMs(day, '22:30') - clock.now());
      await until(6);
      const [systemd, repositories] = [new SimSystemd(program), new Repositories(world)];
      const watch = new SilenceWatch(program, systemd, repositories);
      program.onTold = (_receiver, message) => watch.receive(message);
      systemd.enableTimers();
      await clock.pass(toInstantMs(8, '15:00') - clock.now());
      const system = machine === ownNode ? world.node(ownNode) : getSystem(world.guest(110));
      repositories.publishSecurityFix(library, [system]);
      plant?.({ program, systemd, system, repositories });
      await until(23);
      assert.equal(watch.seen.unfixedDays.at(-1)?.day, 23, 'the cause did not keep the fix away');
      assert.deepEqual(watch.listViolations(), []);
    });
  });
