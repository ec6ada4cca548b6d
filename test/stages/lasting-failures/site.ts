/** A nightly site on which some versions break every container that installs them. */
import assert from 'node:assert/strict';
import { listSimRejections } from '../../../sim/cluster/rejections.ts';
import type { SimNode } from '../../../sim/hosts/node.ts';
import type { OsSpec, WorldSpec } from '../../../sim/world/spec.ts';
import { buildContainer, NightlySite } from '../../engine/records/nightly-site.ts';

export const fix = { name: 'libexpat1', from: '1', to: '1.1', origin: 'Debian-Security:13/stable-security' };
export const otherFix = { ...fix, name: 'libxml2', from: '2', to: '2.1' };
export const app = { name: 'app', from: '3', to: '4', origin: 'Debian:13/stable' };

export class FailingSite {
  readonly failures: string[] = [];
  #changes: string[] = [];

  private constructor(
    readonly nightly: NightlySite,
    badVersions: readonly string[],
    readonly program: NightlySite['program'] = nightly.program,
  ) {
    program.world.log.listen(({ event }) => {
      if (event.type !== 'package.changed') return;
      const vmid = Number(event.node.split(' ')[1]);
      this.#changes.push(`${vmid} ${event.name}`);
      if (badVersions.includes(`${event.name}=${event.to}`)) nightly.setUnits(vmid, [], ['web.service']);
    });
    program.onRunEvent = (event) => {
      if (event.type === 'node.done' && event.failed === true) this.failures.push(event.left.join('; '));
      const [, vmid, kind] = (event.type === 'step.started' && /ct (\d+).*\/(update-app|roll-back)$/.exec(event.step)) || [];
      if (kind !== undefined) this.#changes.push(`${vmid} ${kind}`);
    };
  }

  /** The containers get the VMIDs from 110 on. */
  static async create(
    systems: readonly OsSpec[],
    settings: string,
    badVersions: readonly string[] = [],
    config = '',
    storages: WorldSpec['storages'] = {},
  ): Promise<FailingSite> {
    const guests = systems.map(
      (inside, index) => [110 + index, buildContainer(`web${index}`, { ...inside, services: ['web.service'] })] as const,
    );
    return new FailingSite(
      await NightlySite.create(Object.fromEntries(guests), `guests.patch: { type:ct: { ${settings} } }\n${config}`, undefined, [], {
        storages,
      }),
      badVersions,
    );
  }

  /** Returns the packages, commands and rollbacks of each night. */
  async passNights(count: number): Promise<readonly string[]> {
    const nights: string[] = [];
    while (nights.length < count) {
      this.#changes = [];
      await this.nightly.passNights();
      nights.push(this.#changes.join(', '));
    }
    return nights;
  }

  getSystem(vmid: number): SimNode {
    return this.program.world.guest(vmid).inside ?? assert.fail(`guest ${vmid} has no system`);
  }

  listRejections(): readonly string[] {
    return listSimRejections(this.program.world).map((one) => `${one.machine} ${one.package}`);
  }

  async print(...argv: string[]): Promise<string> {
    return (await this.program.calls(argv)).out.replaceAll(/\s+/g, ' ');
  }
}
