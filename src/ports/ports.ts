/** The world outside the code: real in `connect.ts`, simulated in tests and the demo. */
import type { Clock } from './clock.ts';
import type { Http } from './http.ts';
import type { NetworkProbe } from './net.ts';
import type { Shell } from './shell.ts';
import type { StateStore } from './store.ts';

export interface Ports {
  readonly shell: Shell;
  readonly http: Http;
  readonly net: NetworkProbe;
  readonly clock: Clock;
  readonly random: RandomSource;
  readonly store: StateStore;
}

/** For names of runs and the like. */
export interface RandomSource {
  hex(bytes: number): string;
}
