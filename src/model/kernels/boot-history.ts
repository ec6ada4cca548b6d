/** What a node's system journal says about its boots. */
import { pluralize } from '../text/format.ts';

export interface JournaledBoot {
  /** The kernel's boot id, with dashes. */
  readonly bootId: string;
  /** It is missing if the journal has lost the start of the boot. */
  readonly kernel?: string;
  /** The times of the first and last entry, by the node's clock. */
  readonly firstEntryMs: number;
  readonly lastEntryMs: number;
  /** A boot is `abrupt` if no shutdown follows its start, which is also true of the current boot. */
  readonly ending: 'orderly' | 'abrupt' | 'unknown';
  /** The uptime at which an `orderly` boot was shut down. Unlike the times above, it does not depend on the clock. */
  readonly finalUptimeMs?: number;
}

/** The boots that the journal still has, oldest first. */
export type BootHistory = readonly JournaledBoot[];

export interface BootFindings {
  /** Set if the node was off after an orderly shutdown when a run found it silent. */
  readonly wasShutDown?: true;
  /** The boots of the watched kernel that ended without a shutdown, oldest first. */
  readonly unexplained: readonly { readonly bootId: string; readonly endedAtMs: number }[];
  /** The faults that the kernel logged in a single such boot, or before an orderly reboot. */
  readonly faults?: readonly string[];
  /** Why there may be more such boots. */
  readonly unknown?: string;
}

/** A single unexplained boot may be a power cut or a reset button, so only `repeated` counts against a kernel. */
export function judgeBootFindings({ unexplained, unknown }: BootFindings): 'none' | 'unknown' | 'one' | 'repeated' {
  if (unexplained.length > 0) return unexplained.length > 1 ? 'repeated' : 'one';
  return unknown === undefined ? 'none' : 'unknown';
}

/** Describes findings other than `none`, in a sentence whose subject is the node. */
export function describeBootFindings({ unexplained, unknown }: BootFindings): string {
  const last = unexplained.at(-1);
  if (last === undefined) return `it has rebooted, and a crash cannot be ruled out: ${unknown ?? 'the cause is unknown'}`;
  const count = unexplained.length === 1 ? 'once' : pluralize(unexplained.length, 'time');
  return `it has gone down ${count} without a shutdown, last in boot ${last.bootId.replaceAll('-', '')}`;
}
