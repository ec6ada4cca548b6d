/** Writes the entries that turn recipes on. The site's configuration must already have the other suggested entries, because a key cannot appear twice. */
import { resolveGuestPatchSettings } from '../../config/guest-patching.ts';
import { hasTag, isSameTag } from '../../model/guest-selectors/selector.ts';
import type { GuestFacts } from '../../model/guests/guest.ts';
import { isSelected } from './guest-groups.ts';
import { addNote, findNameKey, formatEnrolmentLine, formatGuestEntry } from './guest-lines.ts';
import { getSystemRecipe, type GuestProfile } from './guest-profile.ts';
import { communityScriptsRecipe, type RecipeSuggestion } from './recipe-detection.ts';
import type { SiteFacts } from './snapshot-or-backup.ts';
import { formatEntry } from './yaml-text.ts';

export function suggestCommentedRecipes(candidates: readonly GuestProfile[], site: SiteFacts): readonly string[] {
  const own = candidates.flatMap((profile) => {
    const { guest, inside: { recipe } = {} } = profile;
    if (recipe === undefined) return [];
    if (isSelected(guest, site.config)) return formatRecipeLine(guest, recipe, site) ?? [];
    return getSystemRecipe(profile) === undefined ? [] : formatEnrolmentLine(profile, site);
  });
  const tag = 'tag:community-script';
  const hasScripts =
    candidates.some(({ guest }) => isFromCommunityScript(guest) && lacksUpdate(guest, site)) &&
    !Object.keys(site.config.guests.patch).some((key) => isSameTag(key, tag));
  const lines = [...own, ...(hasScripts ? [addNote(formatEntry(tag, communityScriptsRecipe.settings), communityScriptsRecipe.note)] : [])];
  if (lines.length === 0) return [];
  return ['# To update these applications too, uncomment their lines; see docs/guest-updates.md.', ...lines.map((line) => `# ${line}`)];
}

export function isFromCommunityScript(guest: GuestFacts): boolean {
  return guest.kind === 'lxc' && hasTag(guest, 'community-script');
}

function lacksUpdate(guest: GuestFacts, { config }: SiteFacts): boolean {
  return resolveGuestPatchSettings(config, guest).update === undefined;
}

/** The guest must be patched already, because an entry would enrol it. The owner's own `checks` stay. */
function formatRecipeLine(guest: GuestFacts, { settings, note }: RecipeSuggestion, site: SiteFacts): string | undefined {
  const { config } = site;
  const key = [findNameKey(guest, site), guest.vmid].find((one) => one !== undefined && !Object.hasOwn(config.guests.patch, one));
  if (key === undefined || !lacksUpdate(guest, site)) return undefined;
  const hasChecks = resolveGuestPatchSettings(config, guest).checks.length > 0;
  const added = settings.filter((setting) => !(hasChecks && setting.startsWith('checks:')));
  return addNote(formatGuestEntry(key, guest, added), note);
}
