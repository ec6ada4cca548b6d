/** This file lists one guest of each kind for the `guests` proof, with the blocker that it must cause and the policy that resolves it. */
import { GiB, MiB, type GuestSpec, type WorldSpec } from '../../../sim/world/spec.ts';
import type { GuestPolicy } from '../../../src/model/guest-policies/evacuation-method.ts';

export interface LabGuestKind {
  readonly vmid: number;
  readonly title: string;
  readonly guest: GuestSpec;
  /** The blocker that proxroll must report while the guest has no policy. It is not set if the guest can move without one. */
  readonly refused?: RegExp;
  /** The policy that is assigned by vmid or tag for the run. It is not set if the guest uses the default, `migrate`. */
  readonly policy?: { readonly by: string; readonly is: GuestPolicy };
}

/** This tag and its policy are in the configuration from the start. */
export const blockingTag = { tag: 'keep', policy: 'block' } as const;

const small = { memoryBytes: 256 * MiB, cores: 1 };
const vm = (on: string, more: Partial<GuestSpec> = {}): GuestSpec => ({ ...small, on, ...more });
const ct = (on: string, more: Partial<GuestSpec> = {}): GuestSpec => ({ ...small, kind: 'lxc', on, ...more });
const local = { storage: 'local', diskBytes: GiB / 4 };
/** proxroll reports all guests with local disks in one finding. */
const localDisksBlocker = /have local disks and cannot move: their disks are on local$/;
const byVmid = (is: GuestPolicy) => ({ by: 'vmid', is });
const byTag = (tag: string, is: GuestPolicy) => ({ by: `tag ${tag}`, is });

export const labGuestKinds: readonly LabGuestKind[] = [
  { vmid: 101, title: 'VM, disks on shared storage', guest: vm('pve1') },
  { vmid: 102, title: 'VM, local disk', guest: vm('pve2', local), refused: localDisksBlocker, policy: byVmid('migrate-with-disks') },
  {
    vmid: 103,
    title: 'VM, image on local storage',
    guest: vm('pve3', { config: { ide2: 'local:iso/debian.iso,media=cdrom' } }),
    refused: /ide2 is the image/,
    policy: byVmid('shutdown'),
  },
  {
    vmid: 104,
    title: 'VM, cloud-init drive on local storage',
    guest: vm('pve1', { config: { ide2: 'local:104/vm-104-cloudinit.qcow2,media=cdrom' } }),
  },
  {
    vmid: 105,
    title: 'VM, PCI device',
    guest: vm('pve2', { config: { hostpci0: '0000:01:00.0' }, tags: ['pinned'] }),
    refused: /passed-through host devices \(hostpci0\)/,
    policy: byTag('pinned', 'shutdown'),
  },
  {
    vmid: 106,
    title: 'VM, local disk with a snapshot',
    guest: vm('pve3', { ...local, snapshots: ['before'], tags: ['may-die'] }),
    refused: localDisksBlocker,
    policy: byTag('may-die', 'leave'),
  },
  { vmid: 107, title: 'VM, locked by a backup, then unlocked', guest: vm('pve1', { lock: 'backup' }), refused: /is locked \(backup\)/ },
  { vmid: 108, title: 'VM, paused', guest: vm('pve2', { status: 'paused' }) },
  {
    vmid: 109,
    title: 'VM, mapped PCI device',
    guest: vm('pve3', { config: { hostpci0: 'mapping=gpu' } }),
    refused: /passed-through host devices \(hostpci0\)/,
    policy: byVmid('restart'),
  },
  {
    vmid: 110,
    title: 'VM that a tag blocks, then allowed by its vmid',
    guest: vm('pve1', { tags: [blockingTag.tag] }),
    refused: /its policy is block/,
    policy: byVmid('migrate'),
  },
  { vmid: 111, title: 'VM, stopped', guest: vm('pve2', { status: 'stopped', onBoot: false, ...local }) },
  { vmid: 112, title: 'VM, local disk with a fresh replica', guest: vm('pve3', { ...local, replicas: { pve2: { ageMs: 60_000 } } }) },
  { vmid: 201, title: 'Container, volumes on shared storage', guest: ct('pve1') },
  {
    vmid: 202,
    title: 'Container, bind mount',
    guest: ct('pve2', { config: { mp0: '/srv/data,mp=/data' } }),
    refused: /mp0/,
    policy: byVmid('shutdown'),
  },
  {
    vmid: 203,
    title: 'Container, local volume',
    guest: ct('pve3', { ...local, tags: ['copied'] }),
    refused: localDisksBlocker,
    policy: byTag('copied', 'migrate-with-disks'),
  },
  { vmid: 301, title: 'HA: VM', guest: vm('pve1', { ha: { state: 'started' } }) },
  { vmid: 302, title: 'HA: VM, its node and pve3 only (strict, restricted)', guest: vm('pve2', { ha: { state: 'started' } }) },
  { vmid: 303, title: 'HA: VM, no failback', guest: vm('pve3', { ha: { state: 'started', failback: false } }) },
  { vmid: 304, title: 'HA: container', guest: ct('pve1', { ha: { state: 'started' } }) },
  { vmid: 305, title: 'HA: VM, stopped for the reboot', guest: vm('pve2', { ha: { state: 'started' } }), policy: byVmid('shutdown') },
];

/** The PCI mappings and HA rules that these guests need. */
export const guestKindsClusterSpec: Partial<WorldSpec> = {
  mappings: { gpu: { kind: 'pci', nodes: ['pve1', 'pve2', 'pve3'] } },
  ha: { rules: [{ services: ['vm:302'], nodes: ['pve2', 'pve3'], strict: true }] },
};

export function buildConfigWithoutPolicies(): readonly string[] {
  return ['guests:', '  policy:', `    tag:${blockingTag.tag}: ${blockingTag.policy}`];
}

export function buildConfigWithPolicies(): readonly string[] {
  const named = labGuestKinds.flatMap(({ vmid, policy }) => (policy === undefined ? [] : [{ vmid, ...policy }]));
  return [
    ...buildConfigWithoutPolicies(),
    ...named.flatMap(({ by, is }) => (by === 'vmid' ? [] : [`    tag:${by.slice('tag '.length)}: ${is}`])),
    ...named.flatMap(({ by, is, vmid }) => (by === 'vmid' ? [`    ${vmid}: ${is}`] : [])),
  ];
}

export const guestKindSpecsByVmid: Readonly<Record<number, GuestSpec>> = Object.fromEntries(
  labGuestKinds.map(({ vmid, guest }) => [vmid, { name: `g${vmid}`, ...guest }]),
);
