/** One node whose containers are patched every night, and the nodes of their replicas, with the whole program and its messages. */
import type { ShellHooks } from '../../../sim/runtime/shell.ts';
import type { GuestSpec, WorldSpec } from '../../../sim/world/spec.ts';
import type { NotificationMessage } from '../../../src/model/notifications/message.ts';
import { SimulatedProgram } from '../../cli/simulated-program.ts';
import { enforceBrokenGuestInvariant } from './broken-guest-invariant.ts';

export const securityFix = { name: 'libexpat1', from: '2.7.1-2', to: '2.7.1-2+deb13u1', origin: 'Debian-Security:13/stable-security' };

export function buildContainer(name: string, inside: GuestSpec['inside'] = {}, more: Partial<GuestSpec> = {}): GuestSpec {
  return { kind: 'lxc', name, on: 'pve1', storage: 'zfs', backup: 'none', inside: { services: [`${name}.service`], ...inside }, ...more };
}

export class NightlySite {
  readonly messages: NotificationMessage[] = [];
  #day = 1;

  private constructor(readonly program: SimulatedProgram) {
    enforceBrokenGuestInvariant(program);
    program.onTold = (_receiver, message) => void this.messages.push(message);
  }

  static async create(
    guests: Record<number, GuestSpec>,
    config: string,
    schedule = 'targets: type:ct',
    shellHooks: readonly ShellHooks[] = [],
    more: Partial<Pick<WorldSpec, 'nodes' | 'storages'>> = {},
  ): Promise<NightlySite> {
    const storages = { zfs: { type: 'zfspool', content: 'images,rootdir' }, usb: { type: 'dir', content: 'backup' } } as const;
    const common = `time_zone: UTC\nreceivers: { us: { kind: mail, to: [root] } }\nschedules: { nightly: { schedule: daily 03:00, ${schedule} } }`;
    const names = ['pve1', ...Object.values(guests).flatMap(({ replicas = {} }) => Object.keys(replicas))];
    const mail = { send: () => Promise.resolve(), probe: () => Promise.resolve() };
    return new NightlySite(
      await SimulatedProgram.make({
        world: {
          nodes: more.nodes ?? Object.fromEntries(names.map((name) => [name, {}])),
          storages: { ...storages, ...more.storages },
          guests,
        },
        ownNode: 'pve1',
        config: `${common}\n${config}\n`,
        mail,
        hooks: shellHooks,
      }),
    );
  }

  /** The first night is that of 2 March 2026. */
  async passNights(count = 1): Promise<void> {
    const { program } = this;
    for (let night = 0; night < count; night++) {
      await program.clock.pass(Date.UTC(2026, 2, ++this.#day, 3) - program.clock.now());
      program.world.node('pve1').sickUnits.set('proxroll.timer', 'active');
      program.startedByTimer = true;
      await program.runs();
      program.startedByTimer = false;
    }
  }

  skipNight(): void {
    this.#day++;
  }

  setUnits(vmid: number, services: readonly string[], failedUnits: readonly string[] = []): void {
    Object.assign(this.program.world.guest(vmid).inside ?? {}, { services, failedUnits });
  }

  repair(vmid: number): void {
    this.setUnits(vmid, this.program.world.guest(vmid).inside?.enabledServices ?? []);
  }

  breakAtNextUpgrade(vmid: number): void {
    const { world } = this.program;
    const stop = world.log.listen(({ event }) => {
      if (event.type !== 'package.changed') return;
      stop();
      this.setUnits(vmid, [], [`${world.guest(vmid).name}.service`]);
    });
  }
}
