/** Guests of the proof `patching`, each with the trouble that it is given and what has to become of it in two runs. */
import { MiB, type GuestSpec } from '../../sim/world/spec.ts';
import { failingPackagesFile } from '../packages/repository.ts';
import type { ReleaseName } from '../packages/proxmox-packages.ts';
import { slowUpgradeFile, shopStaysDownFile } from './packages.ts';

/** What it has and serves with afterwards, and how often it was switched on by then. */
export interface ExpectedGuestState {
  readonly release: ReleaseName;
  readonly boots: number;
}

export interface GuestPatchingCase {
  readonly spec: GuestSpec;
  /** In MiB; as large as the machine's when missing. */
  readonly disk?: number;
  /** Run in it before the first run, and before the second one, once its trouble is over. */
  readonly before?: string;
  readonly mended?: string;
  readonly first: ExpectedGuestState;
  readonly second: ExpectedGuestState;
  /** What is told of it after the first run. */
  readonly told?: RegExp;
  /** It has no agent, and is reached over ssh. */
  readonly overSsh?: true;
  /** Whether it is in the proof of a lone node too, which takes two minutes. */
  readonly short?: true;
}

const memoryBytes = 512 * MiB;
const ct = (on: string, name: string): GuestSpec => ({ on, name, kind: 'lxc', memoryBytes });
const vm = (on: string, name: string): GuestSpec => ({ on, name, memoryBytes, config: { agent: '1' } });
const patchedAndRestarted = { release: 'v2', boots: 2 } as const;

export const guestPatchingCases: Readonly<Record<number, GuestPatchingCase>> = {
  // What a container gets when its C library was replaced.
  110: {
    spec: ct('pve1', 'dns1'),
    before: 'echo libc6 >/run/reboot-required.pkgs; touch /run/reboot-required',
    first: patchedAndRestarted,
    second: patchedAndRestarted,
    short: true,
  },
  120: {
    spec: { on: 'pve2', name: 'web', memoryBytes },
    overSsh: true,
    first: patchedAndRestarted,
    second: patchedAndRestarted,
    short: true,
  },
  // Started once more for the way back.
  130: {
    spec: vm('pve3', 'mail'),
    before: `echo shop >${failingPackagesFile}`,
    mended: `rm ${failingPackagesFile}`,
    first: { release: 'v1', boots: 2 },
    second: { release: 'v2', boots: 3 },
    told: /mail.*shop.*it was rolled back to its snapshot/,
    short: true,
  },
  140: {
    spec: ct('pve2', 'till'),
    before: `touch ${shopStaysDownFile}`,
    mended: `rm ${shopStaysDownFile}`,
    first: { release: 'v1', boots: 2 },
    second: { release: 'v2', boots: 2 },
    told: /till.*shop\.service is not running.*it was rolled back to its snapshot/,
  },
  150: {
    spec: ct('pve1', 'full'),
    // Its journal takes some of what is left, and apt needs a little to tell what is pending.
    disk: 128,
    before: 'head -c 118M /dev/zero >/var/ballast',
    mended: 'rm /var/ballast',
    first: { release: 'v1', boots: 1 },
    second: { release: 'v2', boots: 1 },
    told: /full.*the root file system is \d+ % full/,
  },
  160: { spec: vm('pve3', 'roams'), before: `touch ${slowUpgradeFile}`, first: patchedAndRestarted, second: patchedAndRestarted },
  180: { spec: vm('pve1', 'wiki'), first: patchedAndRestarted, second: patchedAndRestarted },
};

/** The configuration does not name it. */
export const unconfiguredGuest = { vmid: 170, spec: ct('pve3', 'stranger') } as const;
