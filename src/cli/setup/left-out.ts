/** Says what the configuration leaves out after `proxroll setup`, and which lines of the owner's overrule an answer. */
import { explainUnselectedGuest } from '../../config/guest-selection-text.ts';
import { listSelectingKeys } from '../../config/guest-patching.ts';
import { findMachineConfigByVmid } from '../../config/machine-settings.ts';
import { hasSchedule } from '../../config/schedules.ts';
import type { Config } from '../../config/schema.ts';
import { formatConfigKeyWithLocation } from '../../config/source.ts';
import type { SkipReason } from '../../model/plan/plan.ts';
import { formatList } from '../../model/text/format.ts';
import { cmd, rich, type RichText } from '../../model/text/rich-text.ts';
import { findExclusion, isSelected, wouldAddGuest } from '../config-suggest/guest-groups.ts';
import { getSystemRecipe, type GuestProfile } from '../config-suggest/guest-profile.ts';
import type { SetupFlags, SetupOutcome } from './ask-questions.ts';
import { listNodeSchedules, offerNewGuests, selectsGuests } from './draft.ts';
import { describeLeftOut } from './setup-text.ts';

export function describeManualWork({ draft, answers }: SetupOutcome): readonly RichText[] {
  const { survey } = draft;
  const { site, profiles } = survey;
  const { config } = site;
  const { added } = offerNewGuests(draft, true);
  const isDeclined = answers.guests === 'no' && !selectsGuests(config) && added.length > 0;
  const explain = (profile: GuestProfile): SkipReason => {
    const { guest, obstacle } = profile;
    const role = findExclusion(profile, site);
    if (added.includes(guest)) return { why: 'you have not agreed to that', remedy: cmd`proxroll setup --guests yes` };
    if (getSystemRecipe(profile) !== undefined && wouldAddGuest('all', guest, config))
      return { why: 'only a recipe can update its system', remedy: rich`add the line from: ${cmd`proxroll updates ${guest.vmid}`}` };
    if (role !== undefined) return { why: role, remedy: 'see "Other machines" in docs/guest-updates.md' };
    if (!wouldAddGuest('all', guest, config)) return explainUnselectedGuest(config, guest);
    if (obstacle === undefined) return { why: 'its line was deleted', remedy: cmd`proxroll updates ${guest.vmid}` };
    return { why: obstacle.why, remedy: rich`${obstacle.remedy ?? 'fix that'}, then: ${cmd`proxroll setup`}` };
  };
  const leftOut = profiles.filter(({ guest }) => !isSelected(guest, config) && findMachineConfigByVmid(config, guest.vmid) === undefined);
  const subject = site.cluster.nodes.length === 1 ? 'The server is' : 'The nodes are';
  return [
    ...(listNodeSchedules(config, survey).length > 0
      ? []
      : [
          rich`${subject} patched only when you run: ${cmd`proxroll run`}`,
          rich`To leave that to the timer later, run: ${cmd`proxroll setup --nodes schedule`}`,
        ]),
    ...(isDeclined
      ? [rich`No guest is patched. To change that, run: ${cmd`proxroll setup --guests yes`}`]
      : describeLeftOut(
          'Not patching',
          leftOut.map((profile) => [explain(profile), profile.guest]),
        )),
    ...(answers.guests === 'only-tell'
      ? [rich`Guests are checked every day, and patched only when you name one: ${cmd`proxroll run NAME`}`]
      : []),
    ...(answers.guests === 'yes' && selectsGuests(config) && !draft.entries.some(({ topic }) => topic === 'applications')
      ? [rich`To update the applications too, run: ${cmd`proxroll setup --applications yes`}`]
      : []),
  ];
}

const applicationRecipePattern = /^recipe:(community-scripts|docker-compose|pihole)\b/;

/** @param config - It is read from the file, so that its line numbers are right. */
export function listOverruledAnswers(
  { answers }: SetupOutcome,
  config: Config,
): readonly { readonly option: keyof SetupFlags; readonly text: string }[] {
  const keys = listSelectingKeys(config);
  const updatingKeys = keys.filter((key) => {
    const entry = config.guests.patch[key];
    return typeof entry === 'object' && (entry.applications === 'update' || applicationRecipePattern.test(String(entry.update)));
  });
  const upgradingKeys = keys.filter((key) => {
    const entry = config.guests.patch[key];
    return typeof entry === 'object' && (entry.upgrade ?? 'none') !== 'none';
  });
  const describe = (option: keyof SetupFlags, effect: string, some: readonly string[]) => {
    const lines = formatList(some.map((key) => formatConfigKeyWithLocation(config, ['guests', 'patch', key])));
    return some.length === 0 ? [] : [{ option, text: `Your own lines rank higher, and still ${effect}. To stop that, edit ${lines}.` }];
  };
  return [
    ...describe('guests', 'patch guests', answers.guests === 'no' && hasSchedule(config) ? keys : []),
    ...describe('guests', 'patch guests', answers.guests === 'only-tell' && hasSchedule(config) ? upgradingKeys : []),
    ...describe('applications', 'update applications', answers.applications === false ? updatingKeys : []),
  ];
}
