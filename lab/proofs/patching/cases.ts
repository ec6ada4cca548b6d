/** This file lists the guests of the `patching` proof, with the fault that each one has and its expected state after each of two runs. */
import { MiB, type GuestSpec } from '../../../sim/world/spec.ts';
import { failingPackagesFile } from '../../packages/repository.ts';
import type { ReleaseName } from '../../packages/proxmox-packages.ts';
import { slowUpgradeFile, shopStaysDownFile } from './packages.ts';

/** The release that a guest must have installed and serve, and how often it must have booted. */
export interface ExpectedGuestState {
  readonly release: ReleaseName;
  readonly boots: number;
}

export interface GuestPatchingCase {
  readonly spec: GuestSpec;
  /** The disk size in MiB. By default the guest shares the disk of the lab's machine. */
  readonly disk?: number;
  /** `before` runs in the guest before the first run. `mended` removes the fault before the second run. */
  readonly before?: string;
  readonly mended?: string;
  /** Whether the first run rolls the guest back, which rejects its new versions. */
  readonly isRolledBack?: true;
  readonly first: ExpectedGuestState;
  readonly second: ExpectedGuestState;
  /** A pattern that the report of the first run must match. */
  readonly told?: RegExp;
  /** Whether the guest has no agent and is reached over ssh. */
  readonly overSsh?: true;
  /** Whether the guest is also part of the short single-node variant. */
  readonly short?: true;
}

const memoryBytes = 512 * MiB;
const ct = (on: string, name: string): GuestSpec => ({ on, name, kind: 'lxc', memoryBytes });
const vm = (on: string, name: string): GuestSpec => ({ on, name, memoryBytes, config: { agent: '1' } });
const patchedAndRestarted = { release: 'v2', boots: 2 } as const;

export const guestPatchingCases: Readonly<Record<number, GuestPatchingCase>> = {
  // A container has these files after its C library was replaced.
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
  // The rollback causes one additional boot.
  130: {
    spec: vm('pve3', 'mail'),
    before: `echo shop >${failingPackagesFile}`,
    mended: `rm ${failingPackagesFile}`,
    isRolledBack: true,
    first: { release: 'v1', boots: 2 },
    second: { release: 'v2', boots: 3 },
    told: /mail.*shop.*the guest was rolled back to its snapshot/,
    short: true,
  },
  140: {
    spec: ct('pve2', 'till'),
    before: `touch ${shopStaysDownFile}`,
    mended: `rm ${shopStaysDownFile}`,
    isRolledBack: true,
    first: { release: 'v1', boots: 2 },
    second: { release: 'v2', boots: 2 },
    told: /till.*shop\.service is not running.*the guest was rolled back to its snapshot/,
  },
  150: {
    spec: ct('pve1', 'full'),
    // Some space stays free, because the system journal uses part of it and apt needs a little to list pending upgrades.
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

/** This guest is not in proxroll's configuration, so it must not be patched. */
export const unconfiguredGuest = { vmid: 170, spec: ct('pve3', 'stranger') } as const;
