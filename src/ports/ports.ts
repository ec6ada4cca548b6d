/** Ports are the interfaces to the outside world. `connect.ts` provides the real ones, and tests and the demo use simulated ones. */
import type { Clock } from './clock.ts';
import type { HttpClient } from './http.ts';
import type { NetworkProbe } from './net.ts';
import type { Shell } from './shell.ts';
import type { StateStore } from './store.ts';

export interface Ports {
  readonly shell: Shell;
  readonly http: HttpClient;
  readonly net: NetworkProbe;
  readonly clock: Clock;
  readonly random: RandomSource;
  readonly store: StateStore;
}

/** The source of randomness for run ids and similar names. */
export interface RandomSource {
  hex(bytes: number): string;
}
