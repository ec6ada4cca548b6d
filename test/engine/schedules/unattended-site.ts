/** Three nodes with a nightly and a monthly schedule, whose timer is on. Days 10 and 17 are Sundays, and the first is the monthly night. */
import assert from 'node:assert/strict';
import type { WorldSpec } from '../../../sim/world/spec.ts';
import type { NotificationMessage } from '../../../src/model/notifications/message.ts';
import type { RunEvent } from '../../../src/model/run/event.ts';
import { SimulatedProgram } from '../../cli/simulated-program.ts';
import { toInstantMs } from '../../year/local-time.ts';
import { Repositories } from '../../year/repositories.ts';
import { SilenceWatch } from '../../year/silence-watch.ts';
import { SimSystemd } from '../../year/systemd.ts';

export const newKernel = '6.14.11-9-pve';

export function container(name: string, on: string) {
  return { kind: 'lxc', name, on, inside: { services: [`${name}.service`] } } as const;
}

const usualSettings = `guests.patch: { type:ct: true }
schedules:
  nightly: { schedule: [daily 03:00], targets: [type:ct] }
  monthly: { schedule: [first sunday 04:00], windows: [sun 04:00-08:00] }`;

export async function installUnattended(spec: Partial<WorldSpec> = {}, settings = '', baseSettings = usualSettings) {
  const program = await SimulatedProgram.make({
    world: { nodes: { pve1: {}, pve2: { newKernel }, pve3: {} }, guests: { 110: container('wiki', 'pve1') }, ...spec },
    ownNode: 'pve1',
    config: `time_zone: Europe/Berlin\n${baseSettings}\n${settings}`,
  });
  process.env['TZ'] = 'Europe/Berlin';
  const { world, clock } = program;
  const [messages, events]: [NotificationMessage[], RunEvent[]] = [[], []];
  program.onRunEvent = (event) => void events.push(event);
  await clock.pass(toInstantMs(10, '03:30') - clock.now());
  const [systemd, repositories] = [new SimSystemd(program), new Repositories(world)];
  const watch = new SilenceWatch(program, systemd, repositories);
  program.onTold = (_receiver, message) => {
    messages.push(message);
    watch.receive(message);
  };
  const until = async (day: number, time = '12:00'): Promise<void> => {
    await clock.pass(toInstantMs(day, time) - clock.now());
    assert.deepEqual(watch.listViolations(), []);
  };
  systemd.enableTimers();
  return {
    program,
    world,
    messages,
    events,
    repositories,
    systemd,
    watch,
    until,
    type: (command: string) => clock.drive(systemd.run(command.split(' '))),
    listPauses: () => events.flatMap((event) => (event.type === 'run.paused' ? event.code : [])),
    publishFix: () => repositories.publishSecurityFix('libssl3t64', world.allMachines),
    listUnfixed: () =>
      world.guests.all.flatMap(({ vmid, inside }) => (inside && repositories.findOldestMissingFix(inside) !== undefined ? vmid : [])),
  };
}
