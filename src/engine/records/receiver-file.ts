/** Stores the health of the notification receivers beside the inventory, where the web UI can read it. */
import { isDeepStrictEqual } from 'node:util';
import { z } from 'zod';
import { listReceiverProblems, receiverHealthSchema, type ReceiverHealth } from '../../model/notifications/receiver-health.ts';
import type { MachineProblem } from '../../model/records/open-problems.ts';
import type { Ports } from '../../ports/ports.ts';
import { ignoreDiskFullError, type StateStore } from '../../ports/store.ts';
import { withStoreLock } from '../locks/store-lock.ts';
import { readJsonFile } from '../state-files/json-file.ts';

const path = 'inventory/receivers.json';

async function readReceiverHealth(store: StateStore): Promise<readonly ReceiverHealth[]> {
  return (await readJsonFile(store, path, z.array(receiverHealthSchema))) ?? [];
}

export async function readReceiverProblems(store: StateStore): Promise<readonly MachineProblem[]> {
  return listReceiverProblems(await readReceiverHealth(store));
}

/** Returns the result of the change. If it cannot be stored, the next delivery attempt makes up for it. */
export async function updateReceiverHealth(
  ports: Pick<Ports, 'store' | 'clock'>,
  change: (before: readonly ReceiverHealth[]) => readonly ReceiverHealth[],
): Promise<readonly ReceiverHealth[]> {
  const { store } = ports;
  const before = await readReceiverHealth(store);
  const after = change(before);
  // Most deliveries change nothing, and need no lock.
  if (isDeepStrictEqual(after, before)) return after;
  const write = async (): Promise<void> => store.write(path, `${JSON.stringify(change(await readReceiverHealth(store)))}\n`);
  await ignoreDiskFullError(withStoreLock(ports, 'receivers', write, () => undefined));
  return after;
}
