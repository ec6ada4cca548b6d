/** Writes the entries for guests whose system only a recipe can update. They are commented out, because nobody has asked for them. */
import { isSelected } from './guest-groups.ts';
import { addNote, formatEnrolmentLine, formatGuestEntry, findNameKey } from './guest-lines.ts';
import { getSystemRecipe, type GuestProfile } from './guest-profile.ts';
import type { SiteFacts } from './snapshot-or-backup.ts';
import { resolveGuestPatchSettings } from '../../config/guest-patching.ts';

/** The site's configuration must already have the other suggested entries, because a key cannot appear twice. */
export function suggestCommentedRecipes(candidates: readonly GuestProfile[], site: SiteFacts): readonly string[] {
  const lines = candidates.flatMap((profile) => formatRecipeLine(profile, site) ?? []);
  if (lines.length === 0) return [];
  return ['# To update these systems too, uncomment their lines; see docs/guest-updates.md.', ...lines.map((line) => `# ${line}`)];
}

function formatRecipeLine(profile: GuestProfile, site: SiteFacts): string | undefined {
  const [{ guest }, { config }, recipe] = [profile, site, getSystemRecipe(profile)];
  if (recipe === undefined) return undefined;
  if (!isSelected(guest, config)) return formatEnrolmentLine(profile, site);
  const key = [findNameKey(guest, site), guest.vmid].find((one) => one !== undefined && !Object.hasOwn(config.guests.patch, one));
  const { update, checks } = resolveGuestPatchSettings(config, guest);
  if (key === undefined || update !== undefined) return undefined;
  // The owner's own checks stay.
  const settings = recipe.settings.filter((setting) => checks.length === 0 || !setting.startsWith('checks:'));
  return addNote(formatGuestEntry(key, guest, settings), recipe.note);
}
