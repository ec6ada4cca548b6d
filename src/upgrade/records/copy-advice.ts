/**
 * Releases 0.7.0 and 0.8.0 stored every note that named a copy as its advice, even one that quoted the guest. Only the commands that they
 * wrote for that guest and copy are still offered.
 */
import type { MachineRecord } from '../../model/records/machine-record.ts';
import { formatAdviceLine, type AdviceStep } from '../../model/text/advice-steps.ts';

const ownCommands: readonly RegExp[] = [
  /^(pct|qm) (start|stop|unlock) (?<guest>\d+)$/,
  /^(pct|qm) (rollback|delsnapshot) (?<guest>\d+) (?<copy>\S+)( --force)?$/,
  /^ha-manager set (ct|vm):(?<guest>\d+) --state (ignored|started)$/,
  /^zfs rollback -r [\w./-]+\/(subvol|vm)-(?<guest>\d+)-[\w-]+@(?<copy>\S+)$/,
  /^qmrestore (?<copy>\S+) NEW_VMID$/,
  /^pct restore NEW_VMID (?<copy>\S+)( --(storage|rootfs|mp\d+) [\w.,:=/-]+)+$/,
  /^(pct|qm) set NEW_VMID --onboot 0$/,
];

export function distrustOldCopies(record: MachineRecord): MachineRecord {
  const copies = record.copies?.map((copy) =>
    copy.advice === undefined ? copy : { ...copy, advice: distrustOldCopyAdvice(copy.advice, record.guest?.vmid, copy.name) },
  );
  return copies === undefined ? record : { ...record, copies };
}

export function distrustOldCopyAdvice(advice: readonly AdviceStep[], vmid?: number, name?: string): readonly AdviceStep[] {
  const isOwn = (command: string): boolean =>
    ownCommands.some((pattern) => {
      const match = pattern.exec(command);
      const { guest, copy = name } = match?.groups ?? {};
      return match !== null && (guest === undefined || Number(guest) === vmid) && copy === name;
    });
  return advice.map((step) => (step.command === undefined || isOwn(step.command) ? step : { text: String(formatAdviceLine([step])) }));
}
