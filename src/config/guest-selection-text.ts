/** Says which entry of the configuration has a guest patched, or why none does. */
import { resolveGuestSetting } from '../model/guest-selectors/selected-setting.ts';
import type { SkipReason } from '../model/plan/plan.ts';
import { cmd, rich, type RichText } from '../model/text/rich-text.ts';
import { decideGuestSelection, findGuestConfigByVmid, parseExclusion, type PatchCandidate } from './guest-patching.ts';
import { findMachineConfigByVmid } from './machine-settings.ts';
import type { Config } from './schema.ts';

type SelectionConfig = Pick<Config, 'guests' | 'machines'>;
type Explanation = SkipReason & { readonly remedy: RichText };

/** Returns the key of the most specific entry that matches a selected guest, such as `guests.patch.type:ct`. */
export function findSelectingEntry(config: SelectionConfig, guest: PatchCandidate): string | undefined {
  const [key] = findMachineConfigByVmid(config, guest.vmid) ?? [];
  if (key !== undefined) return `machines.${key}`;
  if (decideGuestSelection(config, guest).kind !== 'selected') return undefined;
  const entry = resolveGuestSetting(config.guests.patch, guest, () => true);
  return entry.kind === 'set' ? `guests.patch.${entry.selector}` : undefined;
}

/** The line itself depends on what is inside the guest, so the advice only leads to it. */
function formatEnrolmentAdvice(vmid: number): RichText {
  return rich`for the line that enrols this one: ${cmd`proxroll updates ${vmid}`}`;
}

/** A group's entry is better changed to false, which still excludes its other guests, but only a more specific entry overrules that. */
export function explainForbiddenGuest(config: SelectionConfig, guest: PatchCandidate, selector: string): Explanation {
  const guests = { ...config.guests, patch: { ...config.guests.patch, [selector]: false } };
  const edit = decideGuestSelection({ guests }, guest).kind === 'selected' ? 'change that entry to false' : 'remove that entry';
  const remedy = selector.startsWith('tag:') ? 'remove the tag from the guest' : edit;
  return { why: `guests.patch.${selector} is set to never`, remedy, isExpected: true };
}

/** The advice changes only the name, so that the entry keeps its snapshot and backup. */
export function explainRenamedGuest(configKey: string, expectedName: string, { name }: Pick<PatchCandidate, 'name'>): Explanation {
  return {
    blocker: 'settings',
    why: `${configKey} expects the name ${expectedName}, so the VMID may now belong to a different guest`,
    remedy: `if this is the right guest, change the name in that entry to ${name}`,
  };
}

/** Explains a guest that `guests.patch` does not have patched, whatever its state. */
export function explainUnselectedGuest(config: SelectionConfig, guest: PatchCandidate): Explanation {
  const { patch } = config.guests;
  const expectedName = findGuestConfigByVmid(config, guest.vmid)?.name;
  if (expectedName !== undefined && expectedName !== guest.name) return explainRenamedGuest('guests.patch', expectedName, guest);
  // No other entry overrules `never`, so advice about one would not work.
  const never = resolveGuestSetting(patch, guest, (entry) => parseExclusion(entry) === 'never' || undefined);
  if (never.kind === 'set') {
    const { why, remedy } = explainForbiddenGuest(config, guest, never.selector);
    return { blocker: 'settings', why, remedy };
  }
  const entry = resolveGuestSetting(patch, guest, (one) => parseExclusion(one) === false || undefined);
  if (entry.kind !== 'set')
    return {
      blocker: 'settings',
      why: 'no entry in guests.patch selects it',
      remedy: rich`to enrol new guests: ${cmd`proxroll setup`}; ${formatEnrolmentAdvice(guest.vmid)}`,
    };
  return {
    blocker: 'settings',
    why: `guests.patch.${entry.selector} is set to false`,
    remedy: entry.selector === `${guest.vmid}` ? 'remove that entry' : formatEnrolmentAdvice(guest.vmid),
  };
}
