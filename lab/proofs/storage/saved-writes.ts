/** Rollbacks of guest 120 while a client writes to it. Its update breaks it, unless a person asks for the rollback. */
import type { GuestSpec } from '../../../sim/world/spec.ts';
import type { PoolSetup } from './setup.ts';
import type { ClientKind } from './writing-guest.ts';

export interface SavedWritesTrial {
  readonly type: PoolSetup['type'];
  /** With `files`, the guest has a second volume with `backup=0`, and its backup storage is off. */
  readonly client: ClientKind;
  readonly spec?: Pick<GuestSpec, 'kind' | 'onBoot'>;
  /** A second container writes to the second volume too. */
  readonly isShared?: true;
  /** Whose key encrypts the volumes. The pool's key is changed before the retrieval. */
  readonly encryption?: PoolSetup['encryption'];
  /** The volumes are replicated to a second pool before and after the rollback. */
  readonly isReplicated?: true;
  /** So many updates pass. A day later, a person rolls them back one by one. */
  readonly soundUpdates?: number;
  /** A power cut in the save leaves the rollback to the owner, who then asks for it. */
  readonly powerCut?: 'in-save' | 'in-rollback';
  /** The guest must not be rolled back, and the run has to say this. */
  readonly refusal?: RegExp;
}

const thin = { type: 'lvmthin', client: 'files' } as const;
const zfs = { type: 'zfspool', client: 'files' } as const;
const sharing = { isShared: true, refusal: /its rollback is left to you, because it shares \S+ with ct 121/ } as const;

export const savedWritesTrials: Readonly<Record<string, SavedWritesTrial>> = {
  'thin-sqlite-automatic': { ...thin, client: 'sqlite' },
  'thin-sqlite-next-day': { ...thin, client: 'sqlite', soundUpdates: 1 },
  'thin-files': thin,
  'thin-files-shared': { ...thin, ...sharing },
  'thin-files-power-cut': { ...thin, powerCut: 'in-save' },
  'zfs-sqlite-automatic': { ...zfs, client: 'sqlite' },
  'zfs-sqlite-two-updates': { ...zfs, client: 'sqlite', soundUpdates: 2 },
  'zfs-files-shared': { ...zfs, ...sharing },
  'zfs-files-zvols': { ...zfs, spec: { kind: 'qemu' } },
  'zfs-files-encrypted': { ...zfs, encryption: 'pool' },
  'zfs-files-encrypted-zvols': { ...zfs, spec: { kind: 'qemu' }, encryption: 'pool' },
  'zfs-files-own-key': { ...zfs, encryption: 'volume', refusal: /has an encryption key of its own/ },
  'zfs-files-replicated': { ...zfs, isReplicated: true },
  'zfs-files-power-cut': { ...zfs, spec: { onBoot: true }, powerCut: 'in-save' },
  'zfs-files-power-cut-later': { ...zfs, powerCut: 'in-rollback' },
};
