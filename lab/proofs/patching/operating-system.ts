import type { SimGuest } from '../../../sim/guests/guest.ts';
import type { CommandCaller } from '../../cluster/command-socket.ts';

/** The real operating system behind a guest of the simulated cluster. */
export interface GuestOperatingSystem {
  readonly guest: SimGuest;
  /** The number of times that the system has been powered on. */
  readonly boots: number;
  switchOn(): Promise<void>;
  switchOff(): Promise<void>;
  /**
   * Runs a program in the guest and streams its output to the caller. Returns the exit code, or `undefined` if the guest is
   * unreachable.
   */
  run(argv: readonly string[], caller: CommandCaller): Promise<number | undefined>;
}
