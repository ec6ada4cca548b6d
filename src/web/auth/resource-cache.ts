/** Caches the list of nodes and guests, because each read starts a new process of the privileged helper. */
import type { ClusterResources } from '../../model/cluster/cluster-resources.ts';
import type { Clock } from '../../ports/clock.ts';
import type { ClusterResourceLoader } from './login.ts';
import type { WebUiActionResult, WebUiActionRequest } from '../page-actions.ts';

const ttlMs = 60_000;

export function createCachingResourceLoader(
  clock: Pick<Clock, 'elapsed'>,
  sendAction: (request: WebUiActionRequest) => Promise<WebUiActionResult>,
): (ticket: string, clientAddress: string) => ReturnType<ClusterResourceLoader> {
  let cached: { readonly atMs: number; readonly resources: ClusterResources } | undefined;
  let pending: ReturnType<ClusterResourceLoader> | undefined;

  async function load(ticket: string, from: string): ReturnType<ClusterResourceLoader> {
    const atMs = clock.elapsed();
    const result = await sendAction({ ticket, from, wish: { wish: 'resources' } });
    if (!('resources' in result)) return { unavailable: 'refused' in result ? `${result.refused}; ${result.advice}` : 'unexpected answer' };
    cached = { atMs, resources: result.resources };
    return result.resources;
  }

  return (ticket, clientAddress) => {
    if (cached !== undefined && clock.elapsed() - cached.atMs < ttlMs) return Promise.resolve(cached.resources);
    return (pending ??= load(ticket, clientAddress).finally(() => (pending = undefined)));
  };
}
