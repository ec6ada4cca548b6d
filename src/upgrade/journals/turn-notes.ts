/**
 * Releases up to 0.8.0 stored a turn's notes only as text, in which a machine's output can imitate the label of advice. A note is therefore
 * divided only if its wording leaves no room for that. Any other stays a cause as a whole.
 */
import type { RunEventPayload } from '../../model/run/event.ts';
import { toNoteFields, toRemark, type Cause, type TurnNotes, type CauseCode } from '../../model/run/cause.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import type { Plan, SkippedMachine } from '../../model/plan/plan.ts';
import { markOldAdvice } from '../advice/old-advice.ts';

type Warning = Pick<RunEventPayload<'warned'>, 'headline' | 'advice' | 'isDoubt'>;

/** These notes quote nothing, or always had advice, so that an imitated label would be their second one. */
const advisedNotes: readonly (readonly [CauseCode, RegExp])[] = [
  ['restart.due', /^a restart is due \(|^its planned restart was left out \(|^upgraded, but not rebooted\b/],
  ['restart.due', /^a reboot is due \([^()]*\)( but the plan did not announce it| but (was skipped, because )?\S+ is set to never)?$/],
  ['turn.interrupted', /^(its upgrade may be incomplete|its reboot was not completed|(rebooted|upgraded), but not verified)$/],
  ['turn.undone', /^the guest was (not changed$|rolled back to its snapshot and works again; )|^the previous \w+ (was|were) restored$/],
  ['updates.newer', /^updates have appeared since its upgrade \(/],
];

const copyNotePatterns: readonly RegExp[] = [
  /^(?<headline>snapshot (?<copy>[\w-]+) (?:was kept(?: \(from an earlier run\))?|may remain))(?: \((?<evidence>[^()]*)\))?(?:; (?<precondition>a rollback .*))?; (?<advice>(?:to roll back|once|when you)\b.*)$/,
  /^(?<advice>(?:to delete the snapshot|if that snapshot has left the guest locked): .*delsnapshot \d+ (?<copy>[\w-]+).*)$/,
  /^(?<headline>its backup (?:from before run \S+ )?was kept); (?<advice>to restore it .*?(?:pct restore NEW_VMID|qmrestore) (?<copy>\S+) .*)$/,
  /^(?<headline>its backup (?:from before run \S+ )?is (?<copy>\S+), but .*)$/,
  /^(?<headline>snapshot (?<copy>[\w-]+) from before its first failure stays too)$/,
];

/** @param warnings - Those of the note's run. They have always stored their advice apart, and some notes repeat them. */
export function restoreCauses<T extends TurnNotes>(notes: T, warnings: readonly Warning[]): T {
  if (notes.causes !== undefined) return notes;
  const causes: Cause[] = [];
  for (const note of notes.left.map(String)) causes.push(parseCopyNote(note, causes.at(-1)?.copy) ?? parseOldNote(note, warnings));
  return { ...notes, ...toNoteFields(causes) };
}

/** The reason for a skip may end with its remedy, which has always been stored apart too. */
export function restoreSkipCauses(plan: Plan): Plan {
  const restore = (skipped: SkippedMachine): SkippedMachine => {
    const { why, causes, remedy } = skipped;
    if (causes !== undefined || remedy === undefined) return skipped;
    const ending = `; next: ${remedy}`;
    return why.endsWith(ending)
      ? { ...skipped, causes: [{ code: 'turn.skipped', headline: why.slice(0, -ending.length), advice: remedy }] }
      : skipped;
  };
  return { ...plan, skippedMachines: plan.skippedMachines.map(restore) };
}

export function parseOldNote(note: string, warnings: readonly Warning[] = []): Cause {
  const warning = warnings.find(({ headline, advice }) => note === `${headline}; next: ${advice}`);
  if (warning !== undefined)
    return { code: warning.isDoubt === true ? 'turn.doubtful' : 'work.remaining', headline: warning.headline, advice: warning.advice };
  const [headline = '', advice, ...more] = note.split('; next: ');
  const [code] = advisedNotes.find(([, pattern]) => pattern.test(headline)) ?? [];
  return code === undefined || advice === undefined || more.length > 0 ? toRemark(note) : { code, headline, advice: markOldAdvice(advice) };
}

function parseCopyNote(note: string, previousCopy: string | undefined): Cause | undefined {
  if (previousCopy !== undefined && /^that (backup|copy) /.test(note)) return { code: 'copy.kept', headline: note, copy: previousCopy };
  if (previousCopy !== undefined && note.startsWith('to keep the copy '))
    return { code: 'copy.kept', headline: '', advice: markOldAdvice(note), copy: previousCopy };
  const parts = copyNotePatterns.find((pattern) => pattern.test(note))?.exec(note)?.groups;
  if (parts === undefined) return undefined;
  const { headline = '', evidence, precondition, advice, copy } = parts;
  const preconditions = precondition === undefined ? undefined : [precondition];
  return { code: 'copy.kept', headline, ...omitUndefined({ evidence, preconditions, advice: advice && markOldAdvice(advice), copy }) };
}

/** A run that an earlier release has paused may still have to record these notes. */
export function restoreWaveCauses(wave: RunEventPayload<'steps.planned'>): RunEventPayload<'steps.planned'> {
  const { left, failed } = wave;
  if (left !== undefined) return { causes: [parseOldNote(left)], ...wave };
  if (failed === undefined) return wave;
  const [, headline = failed.why, evidence] = /^(.*?) (?<!\b(?:vm|ct) \d+ )\((.*)\)$/s.exec(failed.why) ?? [];
  return {
    ...wave,
    failed: { causes: [{ ...toRemark(headline), ...omitUndefined({ evidence }) }, parseOldNote(failed.undone)], ...failed },
  };
}
