/** Gives a setting to every guest that the configuration selects, through the entries that select them, so that it covers later guests. */
import { findGuestConfigByVmid, listSelectingKeys } from '../../config/guest-patching.ts';
import type { GuestPatchEntry } from '../../config/sections/guest-patch.ts';
import type { SetupEntry, SetupTopic } from '../../config/setup-entries.ts';
import { resolveGuestSetting } from '../../model/guest-selectors/selected-setting.ts';
import { matchGuestSelector, parseGuestSelector } from '../../model/guest-selectors/selector.ts';
import type { SiteSurvey } from '../config-suggest/site-survey.ts';
import { quoteName } from '../config-suggest/yaml-text.ts';

export interface AnswerSetting {
  readonly setting: keyof Extract<GuestPatchEntry, object>;
  readonly value: string;
  readonly topic: SetupTopic;
}

const broadestFirst = ['all', 'type', 'pool', 'tag', 'name', 'vmid'] as const;

/** An entry goes without the setting if its guests inherit it, so a value of the owner's is never overruled. */
export function spreadGuestSetting(
  { site: { config }, profiles }: SiteSurvey,
  { setting, value, topic }: AnswerSetting,
  mayExtend: (key: string) => boolean,
): readonly SetupEntry[] {
  const values: Record<string, unknown> = {};
  const keys = listSelectingKeys(config);
  return broadestFirst.flatMap((kind) =>
    keys.flatMap((key): SetupEntry | readonly [] => {
      const [selector, entry] = [parseGuestSelector(key), config.guests.patch[key]];
      if (selector?.kind !== kind) return [];
      if (typeof entry === 'object' && entry[setting] !== undefined) values[key] = entry[setting];
      if (Object.hasOwn(values, key) || !mayExtend(key)) return [];
      const inherited = profiles
        .filter(({ guest }) => matchGuestSelector(selector, guest) === 'match')
        .map(({ guest }) => resolveGuestSetting(values, guest, (one) => one));
      const isSingle = kind === 'name' || kind === 'vmid';
      if ('all' in values || inherited.some((one) => one.kind !== 'unset' && (isSingle || one.kind !== 'set' || one.value !== value)))
        return [];
      values[key] = value;
      const name = selector.kind === 'vmid' ? findGuestConfigByVmid(config, selector.vmid)?.name : undefined;
      const settings = [...(name === undefined ? [] : [`name: ${quoteName(name)}`]), `${setting}: ${value}`];
      return { topic, section: ['guests', 'patch'], key, value: settings, comments: [] };
    }),
  );
}
