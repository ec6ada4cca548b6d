/** Passes who asked for a start of the service, and why, from the command to the service. systemd itself passes on neither. */
import { omitUndefined } from '../../model/omit-undefined.ts';
import { sanitizeRunReason } from '../../model/run/audit.ts';
import type { StateStore } from '../../ports/store.ts';
import { parseUserName } from './control-requests.ts';

export const requesterPath = 'asked-by';

export interface Requester {
  readonly by?: string;
  readonly reason?: string;
}

/** The file is also written for an unknown user, because its absence means that the service was started with `systemctl start`. */
export async function saveRequester(store: StateStore, { by = '', reason = '' }: Requester): Promise<void> {
  await store.write(requesterPath, `${by}\n${reason}\n`);
}

export async function clearRequester(store: StateStore): Promise<void> {
  await store.remove(requesterPath);
}

/** Returns who asked for this start of the service. The file is then deleted, because someone else may start the service next time. */
export async function readAndClearRequester(store: StateStore): Promise<Requester | undefined> {
  const text = await store.read(requesterPath);
  await clearRequester(store);
  if (text === undefined) return undefined;
  const [by, reason] = text.split('\n');
  return omitUndefined({ by: parseUserName(by), reason: sanitizeRunReason(reason) });
}
