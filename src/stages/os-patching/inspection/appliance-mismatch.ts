/** Says what to do about a machine that runs another product than its configuration says, such as Proxmox VE instead of plain Debian. */
import type { OsRelease } from '../../../clients/linux/os-facts.ts';
import { findMachineConfigByVmid } from '../../../config/machine-settings.ts';
import type { Config } from '../../../config/schema.ts';
import type { SkipReason } from '../../../model/plan/plan.ts';
import { isUpdatableAppliance, suggestCommandOnly } from '../machine/command-only.ts';
import { applianceProductsByMachineKind, type MachineToPatch } from '../machine/machine.ts';
import { cmd, rich, type RichText } from '../../../model/text/rich-text.ts';

/** How the products that proxroll cannot patch from here get their updates. */
const updateProcedures: Readonly<Record<string, RichText>> = {
  'Proxmox VE': 'install proxroll on that host, where it also looks after the guests',
  'Proxmox Mail Gateway': rich`upgrade it by hand (on the machine: ${cmd`apt-get update`}; ${cmd`apt-get dist-upgrade`})`,
};

/** Returns `undefined` if the detected product is the configured one. */
export function findApplianceMismatch(
  machine: MachineToPatch,
  system: OsRelease,
  detected: string | undefined,
  config: Config,
): SkipReason | undefined {
  const { name: machineName, product, guest } = machine;
  if (product?.name === detected) return undefined;
  if (product !== undefined)
    return {
      blocker: 'settings',
      why: `the machine was detected as ${detected ?? 'a plain Linux system'}, but the configuration says it is ${product.name}`,
      remedy: 'correct the kind setting for this machine in the machines section of the configuration',
    };
  const isCommandOnly = machine.settings.upgrade === 'command';
  const why = `it runs ${detected ?? ''}, which ${isCommandOnly ? 'upgrade: command does not support' : 'needs its own update procedure'}`;
  if (isUpdatableAppliance(system))
    return isCommandOnly ? undefined : suggestCommandOnly(`it runs ${system.name}`, machine, system, config);
  const [kind] = Object.entries(applianceProductsByMachineKind).find(([, { name }]) => name === detected) ?? [];
  if (kind !== undefined) return { blocker: 'settings', why, remedy: `list it under machines with kind: ${kind}` };
  const entry = guest === undefined ? machineName : findMachineConfigByVmid(config, guest.vmid)?.[0];
  const exclude =
    entry === undefined ? `set guests.patch.${guest?.vmid ?? ''} to false` : `remove machines.${entry} from the configuration`;
  return { blocker: 'settings', why, remedy: rich`${updateProcedures[detected ?? ''] ?? 'update it with its own tools'}, and ${exclude}` };
}
