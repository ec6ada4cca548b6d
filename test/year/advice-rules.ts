/** Judges the commands that the literal owner has typed, and the links of the messages. */
import { getHowToAnchor, howTos } from '../../src/model/records/how-to.ts';
import { getProblemExplanationsByCode } from '../../src/cli/commands/explain.ts';
import { isResignation, isView } from './advice-reading.ts';
import { holdsAt, isNode, type Observations, type Occurrence, type Sample, type TypedCommand } from './observations.ts';

const usageExit = 2;
const refusalExits: readonly TypedCommand['exit'][] = [3, 5];

/** A view also reports what it sees through its exit code. Only a repair that is still to come excuses a refusal. */
function isRefused({ text, exit, awaitsRepair }: TypedCommand): boolean {
  return exit === usageExit || (!isView(text) && !awaitsRepair && refusalExits.includes(exit));
}

export function listRefusedCommands({ typedCommands }: Observations): readonly Occurrence[] {
  return typedCommands.filter(isRefused).map((typed) => {
    const reason = /^\s*(?:blocke[rd]|error|proxroll:).*/im.exec(typed.output)?.[0] ?? typed.output.trim().split('\n')[0] ?? '';
    return describe(typed, `exits with ${typed.exit}: ${reason.trim()}`);
  });
}

export function listMisleadingCommands(seen: Observations): readonly Occurrence[] {
  return seen.typedCommands.flatMap((typed) => {
    const surprise = isRefused(typed) ? undefined : findSurprise(typed, seen);
    return surprise === undefined ? [] : describe(typed, surprise);
  });
}

function findSurprise(typed: TypedCommand, { exposures }: Observations): string | undefined {
  const { text, machines, rebooted, atMs, untilMs } = typed;
  const [, name] = text.split(' ');
  if (typed.isApprovalOutdated) return 'approves another plan than the present one';
  if (name === 'run' && rebooted.length > 0 && machines.length > 0 && !machines.some(isNode)) return `reboots ${rebooted.join(', ')}`;
  if (typed.awaitsRepair) return undefined;
  if (name === 'resume' && typed.isStillPaused) return 'leaves the run paused';
  const down = machines.find((machine) => name === 'rollback' && typed.down.includes(machine));
  if (down !== undefined) return `leaves ${down} down`;
  const goal = text.includes('--reboot-only') ? 'in use' : 'installed';
  const missed = exposures.find(
    (fix) => name === 'run' && fix.goal === goal && machines.includes(fix.machine) && fix.fromMs < atMs && holdsAt(fix, untilMs),
  );
  return missed && `leaves ${missed.machine} without the fix for ${missed.fix}`;
}

/** Counts the commands that are typed for a machine while `status` names it and no repair is due. Views do not count. */
export function countCommandsOfProblems({ typedCommands, statuses }: Observations): readonly Sample[] {
  const attempts = typedCommands.filter(({ text, awaitsRepair }) => !isView(text) && !isResignation(text) && !awaitsRepair);
  return attempts.flatMap((typed) =>
    typed.troubled.map((machine) => {
      const wellAtMs = statuses.filter(({ atMs, warnsOf }) => atMs < typed.atMs && !warnsOf.includes(machine)).at(-1)?.atMs ?? 0;
      const value = attempts.filter(({ atMs, troubled }) => atMs > wellAtMs && atMs <= typed.atMs && troubled.includes(machine)).length;
      return { ...describe(typed, `is command ${value} for ${machine}`), value };
    }),
  );
}

/** The entry of an exit code covers many problems, so it helps with none. */
export function listUnhelpfulLinks({ messages }: Observations): readonly Occurrence[] {
  const explanations = getProblemExplanationsByCode();
  return messages.flatMap(({ atMs, subject, mail }) => {
    const code = /^What to do: \S+#(.*)$/m.exec(mail)?.[1];
    const isHowTo = howTos.some((page) => getHowToAnchor(page) === code);
    return code === undefined || isHowTo || (explanations.has(code) && !/^\d$/.test(code))
      ? []
      : { atMs, text: `#${code} in "${subject}"` };
  });
}

function describe({ atMs, text, subject }: TypedCommand, outcome: string): Occurrence {
  return { atMs, text: `${text} ${outcome} (from "${subject}")` };
}
