/** Sets up container 120 (shop) on pve2, with storages of each kind that matters to a rollback. */
import assert from 'node:assert/strict';
import { listGuestVolumes } from '../../../../sim/cluster/pools.ts';
import type { Fault, FaultContext } from '../../../../sim/faults/fault.ts';
import type { ClusterState } from '../../../../src/model/cluster/cluster-state.ts';
import type { GuestFacts } from '../../../../src/model/guests/guest.ts';
import { refreshMachineConnectionTarget } from '../../../../src/stages/os-patching/machine/define-step.ts';
import { findGuest } from '../../../../src/stages/os-patching/storage/read-pools.ts';
import { GuestTurn, type GuestTurnOptions } from '../guest-turn.ts';

export interface StoredGuestOptions extends GuestTurnOptions {
  /** The storage of the guest's main disk. */
  readonly disk?: 'thin' | 'zfs' | 'files' | 'iscsi';
  /** Further keys of the backup storage `usb`. */
  readonly usbYaml?: string;
  readonly usbType?: 'dir' | 'nfs';
}

export async function createStoredGuest({
  disk = 'thin',
  usbYaml = '',
  usbType = 'dir',
  ...options
}: StoredGuestOptions = {}): Promise<GuestTurn> {
  const turn = await GuestTurn.create({
    kind: 'lxc',
    ...options,
    guestYaml: `storage: ${disk}, backup: none, ${options.guestYaml ?? ''}`,
    yaml: `
storages:
  thin: { type: lvmthin, content: 'images,rootdir' }
  zfs: { type: zfspool, content: 'images,rootdir' }
  files: { type: dir, content: 'images,rootdir' }
  iscsi: { type: zfs, content: images }
  san: { type: lvm, content: images, total: 100GiB, used: 40GiB }
  usb: { type: ${usbType}, content: backup, ${usbYaml} }
${options.yaml ?? ''}`,
  });
  await turn.harness.drive(refreshMachineConnectionTarget(turn.buildStep('look'), turn.harness.context));
  return turn;
}

export function injectFault({ harness }: GuestTurn, fault: Fault): void {
  fault.inject({ world: harness.world } as FaultContext);
}

export function failCommand({ harness }: GuestTurn, command: string): void {
  harness.faults.arm({ command, times: 99, does: { kind: 'exits', exitCode: 2, stdout: '', stderr: 'I/O error' } });
}

export function getShop(cluster: ClusterState): GuestFacts {
  return findGuest(cluster, 120) ?? assert.fail('no guest 120');
}

/** The simulator has no volume chains, so this adds their option to what proxroll reads from storage.cfg. */
export function declareVolumeChain({ harness }: GuestTurn, storage: string, ...options: readonly string[]): void {
  const lines = ['snapshot-as-volume-chain 1', ...options].map((option) => `$1\t${option}\n`).join('');
  const heading = new RegExp(`^(.*)(?:lvm|dir): ${storage}\n`, 'm');
  harness.shellHooks.push({
    after: (_call, answers) => ({
      do: 'answer',
      answers: answers.map((one) => ({ ...one, stdout: one.stdout.replace(heading, `$&${lines}`) })),
    }),
  });
}

/** Leaves the main disk as a rollback does that has removed it. */
export function removeDisk({ harness, guest }: GuestTurn, snapshot: string): void {
  (listGuestVolumes(harness.world, guest)[0] ?? assert.fail('the guest has no disk')).volume.missingFor = snapshot;
}

export const chainDiskYaml = "scsi1: 'files:120/vm-120-disk-1.qcow2,size=8G'";

/** Puts the disk of `chainDiskYaml` on a volume chain whose folder has these files. */
export function answerForChain(turn: GuestTurn, images: readonly string[]): void {
  const answer = (command: string, stdout: string): void =>
    turn.harness.faults.arm({ command, times: 99, does: { kind: 'exits', exitCode: 0, stdout, stderr: '' } });
  declareVolumeChain(turn, 'files');
  answer('pvesm path files:120/vm-120-disk-1.qcow2', '/srv/images/120/vm-120-disk-1.qcow2\n');
  answer('ls -1 /srv/images/120', images.join('\n'));
}
