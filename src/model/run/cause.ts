/** A cause says why a machine's work is incomplete. The turn, skip or problem that holds it names the machine. */
import type { PauseCode } from './pause.ts';
import { rich, type RichText } from '../text/rich-text.ts';

/** A failed step has the code of its pause. A `remark` only adds a fact. */
export type CauseCode =
  | PauseCode
  | 'copy.kept'
  | 'copy.unusable'
  | 'guest.locked'
  | 'guest.lost'
  | 'remark'
  | 'restart.due'
  | 'restart.withheld'
  | 'rollback.withheld'
  | 'turn.doubtful'
  | 'turn.interrupted'
  | 'turn.skipped'
  | 'turn.undone'
  | 'updates.newer'
  | 'version.rejected'
  | 'work.remaining';

/** What kind of thing keeps a run from a machine. A dismissal covers one kind, however its sentence is worded. */
export type SkipBlocker =
  | 'authority'
  | 'backup-space'
  | 'backup-storage'
  | 'dependency'
  | 'disk-space'
  | 'half-installed'
  | 'login'
  | 'other-failures'
  | 'pool-space'
  | 'quorum'
  | 'release-change'
  | 'removals'
  | 'restart'
  | 'scrape'
  | 'settings'
  | 'snapshot'
  | 'state'
  | 'time'
  | 'unreadable'
  | 'withheld';

export interface Cause {
  readonly code: CauseCode;
  readonly blocker?: SkipBlocker;
  /** It is empty if the advice continues that of the previous cause. */
  readonly headline: string;
  readonly evidence?: string;
  /** What a verification has found wrong, which `evidence` says as one text. */
  readonly symptoms?: readonly string[];
  /** The only field that holds commands. It never quotes a machine. */
  readonly advice?: RichText;
  /** The snapshot or backup that this is about. */
  readonly copy?: string;
  /** What must be true before the advice is followed. */
  readonly preconditions?: readonly string[];
}

export function toRemark(headline: string): Cause {
  return { code: 'remark', headline };
}

export function prefixCause(prefix: string, cause: Cause): Cause {
  return { ...cause, headline: `${prefix}${cause.headline}` };
}

export function formatCauseWithoutAdvice({ headline, evidence, preconditions = [] }: Omit<Cause, 'code'>): string {
  return [(evidence ?? '') === '' ? headline : `${headline} (${evidence})`, ...preconditions].join('; ');
}

/** Going back to a copy is an option and not the next step, so that advice has no label. */
export function formatCause(cause: Cause): RichText {
  const { headline, advice, copy } = cause;
  if (advice === undefined) return formatCauseWithoutAdvice(cause);
  return headline === '' ? advice : rich`${formatCauseWithoutAdvice(cause)}; ${copy === undefined ? 'next: ' : ''}${advice}`;
}

/** The notes of a turn. `left` is `causes` as text, line by line. `causes` is missing if all lines are remarks. */
export interface TurnNotes {
  readonly left: readonly RichText[];
  readonly causes?: readonly Cause[];
}

export function toNoteFields(causes: readonly Cause[]): TurnNotes {
  const isPlain = causes.every(({ code, advice }) => code === 'remark' && advice === undefined);
  return { left: causes.map(formatCause), ...(isPlain ? {} : { causes }) };
}

export function listCauses({ left, causes }: TurnNotes): readonly Cause[] {
  return causes ?? left.map(String).map(toRemark);
}
