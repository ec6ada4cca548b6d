/** This file defines the parsed command line of the lab. */
import type { Suite } from '../suite.ts';

export interface LabRequest {
  readonly command: string;
  readonly suite: Suite;
  readonly nodes: number;
  /** The absolute path of the package, if the command takes one. */
  readonly deb: string;
  /** The absolute path of an earlier release's package, which then does not have to be built. */
  readonly previous?: string;
  readonly sshUser?: string;
  /** Whether `run` installs proxroll from git with npm instead of from the package. */
  readonly installsFromGit?: boolean;
  /** The absolute path of the file that receives the run's measurements. */
  readonly figures?: string;
  /** The names of the proofs or apt situations to run. An empty list runs all of them. */
  readonly only: readonly string[];
  /** Whether to overwrite `outcomes.json` instead of comparing with it. */
  readonly record?: boolean;
  /** Whether `up` also sets up Ceph. */
  readonly ceph?: boolean;
  /** The seed that chooses the random moments at which faults are injected. */
  readonly seed: number;
  /** The maximum number of proofs that run at the same time. */
  readonly atOnce?: number;
}
