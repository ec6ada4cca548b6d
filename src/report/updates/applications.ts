/** Formats the applications of one machine, or of all. */
import {
  applicationKindLabels,
  blockerLabels,
  describeApplicationState,
  formatAvailableVersion,
  formatInstalledVersion,
} from '../../model/applications/application-text.ts';
import type { Application } from '../../model/applications/application.ts';
import type { InventoryRow } from '../../model/inventory/inventory.ts';
import { formatTitledBlock, wrapWithIndent } from '../terminal/text-layout.ts';
import { formatDateTime } from '../terminal/time-format.ts';

function summarize(application: Application, state = describeApplicationState(application)): string {
  const { installed, available, kind } = application;
  if (kind === 'command') return state;
  const versions = {
    current: `${installed ?? 'it'} is up to date`,
    outdated: `${formatInstalledVersion(application)} -> ${formatAvailableVersion(application)}`,
    unknown: installed === undefined ? 'versions unknown' : `${installed}, newest version unknown`,
  }[available.state];
  return state === '' ? versions : `${versions} (${state})`;
}

/** The cause of a failure is left to its open problem, which stands above the table. */
export function formatApplicationOverview(rows: readonly InventoryRow[], width: number): readonly string[] {
  return formatTitledBlock(
    'Applications:',
    rows.flatMap(({ title, applications = [] }) =>
      applications.flatMap((one) =>
        wrapWithIndent(
          `  ${title}: `,
          `${one.name}: ${summarize(one, one.blocker?.kind === 'failed' ? blockerLabels.failed : undefined)}`,
          width,
        ),
      ),
    ),
  );
}

export function formatApplicationDetails({ applications = [] }: InventoryRow, width: number): readonly string[] {
  return formatTitledBlock(
    'Applications:',
    applications.flatMap((one) => {
      const kind = one.kind === 'command' ? '' : ` (${applicationKindLabels[one.kind]})`;
      const updated = one.lastUpdate === undefined ? '' : `, last updated ${formatDateTime(one.lastUpdate.atMs)}`;
      return wrapWithIndent('  ', `${one.name}${kind}: ${summarize(one)}${updated}`, width);
    }),
  );
}
