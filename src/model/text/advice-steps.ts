/** Advice is a list of steps, with the best one first. Each view renders them in its own layout. */
import { splitAdvice } from './advice-parts.ts';
import { cmd, joinText, type RichText } from './rich-text.ts';

export interface AdviceStep {
  /** It is empty if the command needs no introduction. */
  readonly text: string;
  readonly command?: string | undefined;
}

export function toAdviceSteps(advice: RichText): readonly AdviceStep[] {
  return splitAdvice(advice).flatMap(({ kind, text }, index, parts): AdviceStep[] => {
    const [previous, next] = [parts[index - 1], parts[index + 1]];
    if (kind === 'command') return [{ text: previous?.kind === 'prose' ? previous.text.replace(/:$/, '') : '', command: text }];
    return next?.kind === 'command' ? [] : [{ text }];
  });
}

/** Returns true if a step finishes the sentence of the previous one. Without it, a reader may stop a guest and never start it again. */
export function continuesAction({ text }: AdviceStep): boolean {
  return /^(?:$|\(|and )/i.test(text);
}

export function formatAdviceLine(steps: readonly AdviceStep[]): RichText {
  return joinText(
    steps.map(({ text, command = '' }) =>
      joinText(
        [text, cmd`${command}`].filter((part) => part !== ''),
        ': ',
      ),
    ),
    '; ',
  );
}
