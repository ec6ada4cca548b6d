/** Reads the claims of a run's report from its text, as printed for a terminal that is wide enough for every line. */

export const unwrappedWidth = 100_000;

interface ListedPackage {
  readonly name: string;
  /** The version that it has replaced, unless it is new. */
  readonly from: string | undefined;
  readonly isUnconfigured?: boolean;
}

export interface ReportClaims {
  /** The guests whose row says that they were interrupted. */
  readonly interrupted: readonly string[];
  /** The guests whose row says that they may have stopped without the run seeing it. */
  readonly possiblyInterrupted: readonly string[];
  readonly rebootedNodes: readonly string[];
  /** The packages that are listed as installed, by machine. */
  readonly installed: ReadonlyMap<string, readonly ListedPackage[]>;
  /** The nodes whose reboot has begun, but has not ended. */
  readonly rebootingNodes: readonly string[];
  /** Nodes have a table of their reboots. The restart of any other machine is a part of its result. */
  readonly hasRestarted: (machine: string) => boolean;
  /** A run that cannot read a machine whose upgrade has failed cannot count its packages, and must say so. */
  readonly hasUncountedPackages: (machine: string) => boolean;
  readonly totals: { readonly packages: number; readonly reboots: number; readonly interrupted: number };
}

export function parseReportText(text: string): ReportClaims {
  const [head = '', ...blocks] = text.split(/\n+(?=\S)/);
  const readSection = (title: string): readonly string[] =>
    (blocks.find((block) => block.startsWith(`${title}\n`)) ?? '').split('\n').slice(1);
  const totals = head.split('\n').find((line) => /^ {2}(\d+ of \d+ |manual maintenance)/.test(line)) ?? '';
  const readTotal = (pattern: RegExp): number => Number(pattern.exec(totals)?.[1] ?? 0);
  const listGuests = (verdict: RegExp): readonly string[] =>
    readSection('Guests').flatMap((row) => (verdict.test(row) ? (/^ +((?:vm|ct) \d+)/.exec(row)?.[1] ?? []) : []));
  const results = readSection('Plan and what happened').map((row) => row.trim());
  const findResult = (machine: string): string => (results.find((row) => row.startsWith(`${machine} `)) ?? '').slice(machine.length).trim();
  return {
    interrupted: listGuests(/(at most [\w ]+|while the HA manager restarted it)$/),
    possiblyInterrupted: listGuests(/possibly$/),
    rebootedNodes: readSection('Reboots').flatMap((row) => /^ {2}(\S+) .*\b\d\d:\d\d\b/.exec(row)?.[1] ?? []),
    installed: readInstalledPackages(readSection('Packages')),
    rebootingNodes: results.flatMap((row) => /^(\S+) .*(its reboot was not completed|not back from its reboot)/.exec(row)?.[1] ?? []),
    hasRestarted: (machine) => {
      const result = findResult(machine);
      // The row also has the planned work, which says what happened only if the turn was completed.
      return (/^(failed|stopped)/.test(result) ? /\brestarted|restart (was )?not completed/ : /\brestart \(/).test(result);
    },
    hasUncountedPackages: (machine) => findResult(machine).includes('packages may be partly installed'),
    totals: {
      packages: readTotal(/(\d+) packages? installed/),
      reboots: readTotal(/(\d+) reboots?/),
      interrupted: readTotal(/(\d+) interrupted/),
    },
  };
}

function readInstalledPackages(lines: readonly string[]): ReportClaims['installed'] {
  const installed = new Map<string, readonly ListedPackage[]>();
  let packages: ListedPackage[] = [];
  for (const line of lines) {
    const [, machines, state] = /^ {2}(\S.*): \d+ packages? (installed|planned)/.exec(line) ?? [];
    if (machines !== undefined) packages = [];
    if (state === 'installed') for (const machine of machines?.split(', ') ?? []) installed.set(machine, packages);
    const [, name, tag, from] = /^ {4}(\S+)(?: security)?( not configured)?;? +(?:(\S+) \u2192|new,) /.exec(line) ?? [];
    if (name !== undefined) packages.push({ name, from, isUnconfigured: tag !== undefined });
  }
  return installed;
}
