/** Lists what runs have changed on each machine, who is responsible, and which of it was taken back. */
import { getCopyKind } from '../../model/records/rollback-snapshots.ts';
import type { RunState } from '../../engine/journal/run-state.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import type { PackageChange } from '../../model/packages/package-set.ts';
import { formatRollbackTarget } from '../../model/run/rollback.ts';
import { getRunAudit, type RunAudit } from '../run-report/audit-lines.ts';
import { findMachinePatch, type GuestPatch } from './guest-patches.ts';
import { findGuestIdentity, getMachineKey } from '../../model/guests/guest-identities.ts';

export interface MachineUpdate extends Omit<GuestPatch, 'packages'>, RunAudit {
  readonly vmid?: number;
  readonly guestUid?: string;
  readonly isScheduled: boolean;
  readonly installed: readonly PackageChange[];
  /** The packages that this run has installed, and that it or a later one has taken back. */
  readonly rolledBack: readonly PackageChange[];
  /** The snapshot, backup, kernel or package version to which `proxroll rollback` was to return the machine. */
  readonly rollbackTarget?: string;
}

/** An update as its own journal has it. A requested rollback also says which earlier updates it takes back. */
export interface RecordedUpdate {
  readonly update: MachineUpdate;
  readonly takesBack?: { readonly runs: readonly string[]; readonly downgrades: readonly PackageChange[]; readonly kernel?: string };
}

export function listRecordedUpdates(state: RunState): readonly RecordedUpdate[] {
  const machines = new Set([...state.steps.values(), ...state.droppedSteps].map(({ step }) => step.machine));
  return [...machines].flatMap((machine) => {
    const patch = findMachinePatch(state, machine);
    return patch === undefined ? [] : [toRecordedUpdate(patch, state)];
  });
}

function toRecordedUpdate({ packages, ...patch }: GuestPatch, state: RunState): RecordedUpdate {
  const { rollback, guestRollback } = state;
  const guestUid = state.plan?.machines?.find(({ machine }) => machine === patch.machine)?.steps[0]?.guestUid;
  const update: MachineUpdate = {
    ...patch,
    ...omitUndefined({ vmid: findGuestIdentity(patch.machine, state)?.vmid, guestUid }),
    ...getRunAudit(state),
    isScheduled: state.trigger === 'timer',
    installed: [],
    rolledBack: [],
  };
  const rollbackTarget =
    rollback === undefined
      ? guestRollback && `${getCopyKind(guestRollback.snapshot)} ${guestRollback.snapshot}`
      : formatRollbackTarget(rollback);
  if (rollbackTarget === undefined)
    return { update: patch.result === 'rolled-back' ? { ...update, rolledBack: packages } : { ...update, installed: packages } };
  const isDone = patch.result === (rollback === undefined ? 'taken-back' : 'verified');
  return {
    update: { ...update, rollbackTarget, result: isDone ? 'taken-back' : patch.result },
    takesBack: {
      runs: isDone ? (guestRollback?.runs ?? []) : [],
      downgrades: rollback === undefined ? [] : packages,
      ...omitUndefined({ kernel: isDone && rollback?.kind === 'kernel' ? rollback.from : undefined }),
    },
  };
}

/** @param recorded - Oldest first. A rollback affects only the updates before it. */
export function applyRollbacks(recorded: readonly RecordedUpdate[]): readonly MachineUpdate[] {
  const rollbacks = recorded.flatMap(({ update, takesBack }, index) =>
    takesBack === undefined ? [] : [{ ...takesBack, index, key: getMachineKey(update) }],
  );
  return recorded.map(({ update }, index) => {
    const later = rollbacks.filter((rollback) => rollback.index > index && rollback.key === getMachineKey(update));
    const isTakenBack = ({ name, to }: PackageChange): boolean =>
      later.some(
        ({ runs, downgrades, kernel }) =>
          runs.includes(update.run) ||
          downgrades.some((downgrade) => downgrade.name === name && downgrade.from === to) ||
          (/^(proxmox|pve)-kernel-/.test(name) && `${to}-pve` === kernel),
      );
    return {
      ...update,
      installed: update.installed.filter((change) => !isTakenBack(change)),
      rolledBack: [...update.rolledBack, ...update.installed.filter(isTakenBack)],
    };
  });
}
