/** Keeps the run that works the newest one, although a paused run lets others pass. */
import type { Ports } from '../../ports/ports.ts';
import type { StateStore } from '../../ports/store.ts';
import { formatOrderMarker, listOrderMarkers, listRunFolders } from './counter.ts';

export async function moveRunToEnd({ store, clock }: Pick<Ports, 'store' | 'clock'>, run: string): Promise<void> {
  const newest = (await listRunFolders(store)).at(-1);
  if (newest === undefined || newest.run === run) return;
  const counter = Math.floor(Math.max(clock.now(), newest.counter + 1));
  await store.write(`runs/${formatOrderMarker({ run, counter })}`, '');
  await deleteOrderMarkers(store, run, counter);
}

export async function deleteOrderMarkers(store: StateStore, run: string, belowCounter = Infinity): Promise<void> {
  for (const marker of listOrderMarkers(await store.list('runs')))
    if (marker.run === run && marker.counter < belowCounter) await store.remove(`runs/${formatOrderMarker(marker)}`);
}
