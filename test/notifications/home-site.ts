/** A home server with the suggested configuration, the real timers and a mail receiver. It begins at noon on a Monday. */
import assert from 'node:assert/strict';
import type { SimNode } from '../../sim/hosts/node.ts';
import type { GuestSpec, WorldSpec } from '../../sim/world/spec.ts';
import type { World } from '../../sim/world/world.ts';
import { toReadableNotification } from '../../src/model/notifications/layout.ts';
import { SimulatedProgram } from '../cli/simulated-program.ts';
import { dayMs, timeZone, toInstantMs, withSiteTimeZone } from '../year/local-time.ts';
import { Repositories } from '../year/repositories.ts';
import { SilenceWatch } from '../year/silence-watch.ts';
import { ownNode, SimSystemd, type ProcessResult } from '../year/systemd.ts';

export interface HomeSiteOptions {
  readonly world?: Partial<WorldSpec>;
  readonly edit?: (config: string) => string;
}

export interface HomeSite {
  readonly program: SimulatedProgram;
  readonly world: World;
  readonly repositories: Repositories;
  readonly watch: SilenceWatch;
  /** The system in guest 100. */
  readonly guest: SimNode;
  /** Returns the warnings and errors of these days. */
  readonly passDays: (days: number) => Promise<readonly { readonly mail: string; readonly push: string }[]>;
  readonly type: (line: string, ...more: readonly string[]) => Promise<ProcessResult>;
}

export function container(name: string, inside: GuestSpec['inside'] = {}): GuestSpec {
  return { kind: 'lxc', name, on: ownNode, storage: 'local-lvm', inside: { services: ['nginx.service'], ...inside } };
}

export async function withHomeSite(
  { world: spec, edit = String }: HomeSiteOptions,
  work: (site: HomeSite) => Promise<void>,
): Promise<void> {
  const storages = { 'local-lvm': { type: 'lvmthin', content: 'images,rootdir' } };
  const program = await SimulatedProgram.make({
    world: { nodes: { pve1: {} }, storages, guests: { 100: container('wiki') }, ...spec },
    ownNode,
    config: `time_zone: ${timeZone}\n`,
  });
  return withSiteTimeZone(async () => {
    const { world, clock } = program;
    program.caller = 'root';
    await clock.pass(toInstantMs(11, '12:00') - clock.now());
    program.config = edit(program.config + (await program.calls(['config', 'suggest'])).out);
    const [systemd, repositories] = [new SimSystemd(program), new Repositories(world)];
    const watch = new SilenceWatch(program, systemd, repositories);
    const warnings: { mail: string; push: string }[] = [];
    program.onTold = (_receiver, message) => {
      watch.receive(message);
      const [mail, push] = [toReadableNotification(message, 'mail'), toReadableNotification(message, 'push')];
      if (message.severity !== 'info') warnings.push({ mail: `${mail.outcome}\n${mail.text}`, push: String(push.text) });
    };
    systemd.enableTimers();
    await work({
      program,
      world,
      repositories,
      watch,
      get guest() {
        return world.guest(100).inside ?? assert.fail();
      },
      passDays: async (days) => {
        await clock.pass(days * dayMs);
        return warnings.splice(0);
      },
      type: (line, ...more) => clock.drive(systemd.run([...line.split(' ').slice(1), ...more])),
    });
  });
}
