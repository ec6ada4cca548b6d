import type { InstallOptions } from '../../operator/install.ts';
import type { Suite } from '../../suite.ts';

export interface NodeProofOptions extends InstallOptions {
  readonly suite: Suite;
  readonly nodes: number;
  /** The file to which the measurements are written as one line of JSON. */
  readonly figures?: string;
  readonly installsFromGit?: boolean;
}
