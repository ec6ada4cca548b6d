/** Finds the applications that are mentioned once, because the configuration wants them updated and nothing can do that. */
import { hasNoVersionCheck, type Application } from '../model/applications/application.ts';
import { getInventoryRowId, type InventoryRow } from '../model/inventory/inventory.ts';
import type { Paragraph } from '../model/notifications/paragraph.ts';
import { formatList } from '../model/text/format.ts';

export interface StuckApplication {
  readonly row: InventoryRow;
  readonly application: Application;
}

/** A mention lasts until the application can be updated again, so a stack that is stopped for a while is no news when it returns. */
export function findStuckApplications(
  mentioned: readonly string[],
  rows: readonly InventoryRow[],
): { readonly stuck: readonly StuckApplication[]; readonly mentioned: readonly string[] } {
  const all = rows.flatMap((row) =>
    (row.applications ?? []).map((application) => {
      const kind = application.isManaged ? application.blocker?.kind : undefined;
      const isStuck = kind === 'unsupported' || kind === 'refused' || (kind === 'rolled-back' && hasNoVersionCheck(application));
      return { row, application, isStuck, key: `${getInventoryRowId(row)}/${application.kind}/${application.name}` };
    }),
  );
  const [known, present] = [new Set(mentioned), new Set(all.map(({ key }) => key))];
  const machines = new Set(rows.map(getInventoryRowId));
  const absent = mentioned.filter((key) => !present.has(key) && machines.has(key.split('/', 2).join('/')));
  return {
    stuck: all.filter(({ isStuck, key }) => isStuck && !known.has(key)),
    mentioned: [...absent, ...all.flatMap(({ isStuck, key }) => (isStuck ? key : []))],
  };
}

function nameStuckApplication({ row, application: { kind, name } }: StuckApplication): string {
  const machine = row.name;
  return kind === 'command' ? `the application of ${machine}` : name === machine ? name : `${name} in ${machine}`;
}

export function describeStuckApplications(stuck: readonly StuckApplication[]): Paragraph {
  const names = stuck.map(nameStuckApplication);
  const isRetried = stuck.some(({ application }) => application.blocker?.kind === 'refused');
  return {
    level: 'important',
    headline: `proxroll cannot update ${names.length > 3 ? `${names.length} applications` : formatList(names)}`,
    details: [
      ...stuck.map(({ application: { blocker } }, index) => `${names[index]}: ${blocker?.reason}`),
      `System packages are still patched.${isRetried ? ' An updater that refuses is tried weekly.' : ''} No reminder follows.`,
    ],
    advice: [{ text: 'For the versions, run', command: 'proxroll updates' }],
  };
}
