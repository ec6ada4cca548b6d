/** Adds a machine's applications to its inventory row. Nothing that goes wrong here makes its packages unknown. */
import type { Runtime } from '../engine/context/runtime.ts';
import type { Application } from '../model/applications/application.ts';
import type { InventoryRow } from '../model/inventory/inventory.ts';
import type { MachineRecord } from '../model/records/machine-record.ts';
import { ShellError } from '../ports/shell.ts';
import { readApplications } from '../stages/os-patching/applications/read-applications.ts';
import type { InventoryTarget } from './targets.ts';

interface RefreshContext {
  readonly runtime: Runtime;
  readonly history: { readonly records: readonly MachineRecord[] };
  readonly fetchLists: boolean;
  readonly previous?: InventoryRow | undefined;
}

/** A server whose check has failed may be limiting requests, so it is left alone for this long. */
const retryAfterMs = 3_600_000;

/** Without `fetchLists`, a server is asked only about an application that is new, or that a run has just tried. */
export async function addApplicationsToRow(
  row: InventoryRow,
  { machine, host }: Extract<InventoryTarget, { kind: 'machine' }>,
  { runtime: { ports }, history: { records }, fetchLists, previous }: RefreshContext,
): Promise<InventoryRow> {
  if (row.reading === undefined) return row;
  const nowMs = ports.clock.now();
  const isRecent = ({ available, checkedAtMs }: Application): boolean =>
    !fetchLists ||
    (available.state === 'unknown' && available.failingSinceMs !== undefined && Math.abs(nowMs - checkedAtMs) < retryAfterMs);
  const context = { hostShell: { shell: ports.shell, host }, records, previous: previous?.applications ?? [], isRecent, nowMs };
  try {
    const found = (await readApplications(machine, { ...context, occasion: 'scheduled' })).applications;
    const applications = machine.settings.upgrade === 'none' ? found.map((one) => ({ ...one, isManaged: false })) : found;
    const { hasUpdateCommand: _hasCommand, ...withoutCommand } = row;
    const hasCommand = machine.settings.upgrade === 'command' || applications.some(({ kind }) => kind === 'command');
    return { ...(hasCommand ? row : withoutCommand), ...(applications.length === 0 ? {} : { applications }) };
  } catch (error) {
    if (!(error instanceof ShellError)) throw error;
    const available = { state: 'unknown', why: `its machine did not answer: ${error.detail}` } as const;
    return previous?.applications === undefined
      ? row
      : { ...row, applications: previous.applications.map((one) => ({ ...one, available })) };
  }
}
