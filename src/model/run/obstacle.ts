/** A reason why a disruption may not begin now. */
import type { PauseError } from './pause.ts';
import type { RichText } from '../text/rich-text.ts';

export interface Obstacle {
  /** Each kind has a timeout of its own. */
  readonly kind: 'alert' | 'alertmanager' | 'dependency' | 'node';
  /** Completes the phrase "waiting for". */
  readonly waitingFor: string;
  readonly advice: RichText;
  /** How long it is worth waiting. It is 0 if the obstacle will not go away by itself. */
  readonly timeoutMs: number;
  /** The pause for the case that the obstacle remains. */
  readonly pause: PauseError;
}
