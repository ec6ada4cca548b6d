/** The summary of a run shows no remedies, so some reasons for a skip have their advice in `why` too. They keep its parts in `causes`. */
import type { SkipReason } from './plan.ts';
import { formatCause, type Cause } from '../run/cause.ts';
import { joinText, type RichText } from '../text/rich-text.ts';
import { omitUndefined } from '../omit-undefined.ts';

export function toSkipFields(...causes: readonly Cause[]): Pick<SkipReason, 'why' | 'causes' | 'blocker'> {
  const hasAdvice = causes.some(({ advice }) => advice !== undefined);
  return {
    why: causes.map(formatCause).join('; '),
    ...omitUndefined({ blocker: causes[0]?.blocker, causes: hasAdvice ? causes : undefined }),
  };
}

export function listSkipCauses({ why, causes, blocker }: Pick<SkipReason, 'why' | 'causes' | 'blocker'>): readonly Cause[] {
  return causes ?? [{ code: 'turn.skipped', headline: why, ...omitUndefined({ blocker }) }];
}

/** Returns `why` with its commands marked. */
export function formatSkipReason(reason: Pick<SkipReason, 'why' | 'causes'>): RichText {
  return joinText(listSkipCauses(reason).map(formatCause), '; ');
}

export function appendSkipReason(reason: SkipReason, added: SkipReason): SkipReason {
  return { ...reason, ...toSkipFields(...listSkipCauses(reason), ...listSkipCauses(added)) };
}
