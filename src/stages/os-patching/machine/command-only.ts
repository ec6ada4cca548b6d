/** Decides whether a machine can be left to its `update` command (`upgrade: command`), and suggests that setting to others. */
import type { MachineSettings } from '../../../config/guest-patching.ts';
import { findMachineConfigByVmid } from '../../../config/machine-settings.ts';
import type { OsRelease } from '../../../clients/linux/os-facts.ts';
import type { SkipReason } from '../../../model/plan/plan.ts';
import { findRecipeCall } from '../../../model/recipes/update-setting.ts';
import type { MachinePatchSelection, MachineToPatch } from './machine.ts';
import type { RunConfig } from '../../../config/run-config.ts';

const recipesByFamily: Readonly<Record<string, string>> = {
  arch: 'arch',
  suse: 'opensuse',
  haos: 'home-assistant-os',
  hassos: 'home-assistant-os',
};

const untestedRecipeNote = 'the recipe for Home Assistant OS is untested on the real system';

export function isHomeAssistantOs({ id }: OsRelease): boolean {
  return id === 'haos' || id === 'hassos';
}

/** These appliances are ordinary enough for an `update` command: they run Linux, and their update does not reboot by itself. */
export function isUpdatableAppliance(system: OsRelease): boolean {
  return isHomeAssistantOs(system) || system.id === 'openwrt' || system.id === 'vyos';
}

export function isOciContainer({ guest }: Pick<MachineToPatch, 'guest'>): boolean {
  return guest?.config.known === true && guest.config.value.hasOwnEntrypoint === true;
}

export const ociContainerSkipReason: SkipReason = {
  why: 'it is an application container with its own entrypoint, which is updated by replacing its image',
  remedy: 'recreate it from a newer image',
  isExpected: true,
};

/**
 * Explains how to leave a machine that proxroll cannot patch to an `update` command. The plan shows no remedies, so the reason has the
 * settings too.
 */
export function suggestCommandOnly(cause: string, machine: MachineToPatch, system: OsRelease, config: RunConfig): SkipReason {
  if (isOciContainer(machine)) return ociContainerSkipReason;
  const settings = ['upgrade: command', ...suggestCommandSettings(machine, system)];
  const caveat = describeRecipeCaveat(machine, system);
  return {
    blocker: 'settings',
    why: `${cause}, so it needs { ${settings.join(', ')} }${caveat}`,
    remedy: describeSettingsEdit(machine, settings, config),
  };
}

/** Lists what the machine lacks of a command and a way back. Without a check, its snapshot is never rolled back. */
export function suggestCommandSettings({ settings, guest }: MachineToPatch, system: OsRelease): readonly string[] {
  return [
    ...(settings.update === undefined ? [suggestUpdateSetting(system)] : []),
    ...(guest !== undefined && settings.snapshot === false ? ['snapshot: if-possible'] : []),
    ...(settings.checks.length === 0 ? [`checks: ['tcp://:${isHomeAssistantOs(system) ? 8123 : 22}']`] : []),
  ];
}

function describeRecipeCaveat({ settings }: MachineToPatch, system: OsRelease): string {
  return settings.update === undefined && isHomeAssistantOs(system) ? `; ${untestedRecipeNote}` : '';
}

export function findSystemRecipe({ family }: OsRelease): string | undefined {
  return Object.entries(recipesByFamily).find(([id]) => family.includes(id))?.[1];
}

function suggestUpdateSetting(system: OsRelease): string {
  const recipe = findSystemRecipe(system);
  return recipe === undefined ? 'update: COMMAND' : `update: 'recipe:${recipe}'`;
}

export function describeSettingsEdit({ name, guest }: MachineToPatch, settings: readonly string[], config: RunConfig): string {
  const entry = guest === undefined ? name : findMachineConfigByVmid(config, guest.vmid)?.[0];
  if (guest === undefined || entry !== undefined) return `add to machines.${entry ?? name}: { ${settings.join(', ')} }`;
  return typeof config.guests.patch[guest.vmid] === 'object'
    ? `add to guests.patch.${guest.vmid}: { ${settings.join(', ')} }`
    : `set guests.patch.${guest.vmid}: { name: ${name}, ${settings.join(', ')} }`;
}

/** Returns why `upgrade: command` cannot work on a machine that answers, or `undefined` if it can. */
export function findCommandOnlyObstacle(
  machine: MachineToPatch,
  { system, runsSystemd }: { readonly system: OsRelease; readonly runsSystemd: boolean },
  config: RunConfig,
): SkipReason | undefined {
  if (machine.settings.update === undefined)
    return {
      blocker: 'settings',
      why: `it has upgrade: command, but no update command${describeRecipeCaveat(machine, system)}`,
      remedy: describeSettingsEdit(machine, suggestCommandSettings(machine, system), config),
    };
  // A guest is restarted by its node.
  if (machine.guest === undefined && !runsSystemd && machine.settings.reboot !== 'never')
    return {
      blocker: 'settings',
      why: 'it does not run systemd, which proxroll needs to restart a machine that is not a guest',
      remedy: describeSettingsEdit(machine, ['reboot: never'], config),
    };
  return undefined;
}

/** A command cannot be limited to security updates, so a schedule that installs only those leaves the machine to other runs. */
export function skipCommandOnlyMachines(selection: MachinePatchSelection, { spec }: RunConfig): MachinePatchSelection {
  if (spec?.schedule?.upgrade !== 'security') return selection;
  const { machines, skippedMachines } = selection;
  const reason: SkipReason = {
    why: `the schedule ${spec.schedule.name} installs only security updates, and upgrade: command cannot be limited to those`,
    remedy: 'include it in a schedule that installs all updates',
    isExpected: true,
  };
  const skipped = machines.filter(({ settings }) => settings.upgrade === 'command');
  return {
    machines: machines.filter((machine) => !skipped.includes(machine)),
    skippedMachines: [...skippedMachines, ...skipped.map(({ title }) => ({ subject: title, ...reason }))],
  };
}

export function lacksChecksForRollback({ upgrade, checks }: MachineSettings): boolean {
  return upgrade === 'command' && checks.length === 0;
}

/** Lists what the plan says about a machine with `upgrade: command`. */
export function listCommandOnlyNotes({ settings, guest }: MachineToPatch): readonly string[] {
  if (settings.upgrade !== 'command') return [];
  const warnsOfRollback = guest !== undefined && lacksChecksForRollback(settings);
  const isUntested = findRecipeCall(settings.update ?? '')?.name === 'home-assistant-os';
  return [
    'only that command updates it',
    ...(isUntested ? [untestedRecipeNote] : []),
    ...(warnsOfRollback ? ['no automatic rollback, because it has no checks'] : []),
  ];
}
