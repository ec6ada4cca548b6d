/** Looks up who unlocks a machine after its restart, and where the owner would say so. */
import type { SelectableGuest } from '../model/guest-selectors/selector.ts';
import { findMachineConfigByVmid, getMachineSettings, type SelectableMachine } from './machine-settings.ts';
import type { RunConfig } from './run-config.ts';

export interface UnlockSetting {
  readonly value: 'manual' | 'automatic' | undefined;
  /** The line of configuration that sets it to `manual` for this machine. */
  readonly consent: string;
  /** True if that line cannot be appended, because the guest's entry is only its name. */
  readonly replacesEntry?: boolean;
}

export function getNodeUnlockSetting({ nodes }: RunConfig, node: string): UnlockSetting {
  return { value: nodes[node]?.unlock, consent: `nodes.${node}.unlock: manual` };
}

export function getMachineUnlockSetting(config: RunConfig, machine: SelectableMachine): UnlockSetting {
  return {
    value: getMachineSettings(config, machine).unlock,
    consent: machine.kind === 'host' ? `machines.${machine.machine}.unlock: manual` : formatGuestConsent(config, machine.guest),
    replacesEntry: machine.kind === 'guest' && typeof config.guests.patch[machine.guest.vmid] === 'string',
  };
}

function formatGuestConsent(config: RunConfig, { vmid, name }: SelectableGuest): string {
  const [machine] = findMachineConfigByVmid(config, vmid) ?? [];
  if (machine !== undefined) return `machines.${machine}.unlock: manual`;
  const key = `guests.patch.${vmid}`;
  return typeof config.guests.patch[vmid] === 'object' ? `${key}.unlock: manual` : `${key}: {name: ${name}, unlock: manual}`;
}
