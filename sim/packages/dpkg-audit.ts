/** Formats the output of `dpkg --audit`, with the same headings and order as dpkg 1.21. */

/** dpkg's status abbreviations (`man dpkg-query`): half-installed, unpacked, half-configured and triggers-pending. */
export type BrokenPackageState = 'iHR' | 'iU ' | 'iF ' | 'it ';

const auditHeadings: Readonly<Record<BrokenPackageState, string>> = {
  iHR: `The following packages are in a mess due to serious problems during
installation.  They must be reinstalled for them (and any packages
that depend on them) to function properly:`,
  'iU ': `The following packages have been unpacked but not yet configured.
They must be configured using dpkg --configure or the configure
menu option in dselect for them to work:`,
  'iF ': `The following packages are only half configured, probably due to problems
configuring them the first time.  The configuration should be retried using
dpkg --configure <package> or the configure menu option in dselect:`,
  'it ': `The following packages have been triggered, but the trigger processing
has not yet been done.  Trigger processing can be requested using
dselect or dpkg --configure --pending (or dpkg --triggers-only):`,
};

export function formatDpkgAudit(states: ReadonlyMap<string, BrokenPackageState>): string {
  return Object.entries(auditHeadings)
    .map(([state, heading]) => {
      const names = [...states].flatMap(([name, packageState]) =>
        packageState === state ? [` ${name.padEnd(20)} simulated package\n`] : [],
      );
      return names.length === 0 ? '' : `${heading}\n${names.join('')}\n`;
    })
    .join('');
}
