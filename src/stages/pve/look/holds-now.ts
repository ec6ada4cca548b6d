/** Which nodes are on hold now: one file a node, without waiting for nodes that do not answer at once. */
import { nodeHost, type At } from '../../../clients/at.ts';
import { holdQuery } from '../../../clients/host.ts';
import { askMembers } from '../../../clients/pmxcfs.ts';
import { ask } from '../../../clients/query.ts';
import { holdOf, type HoldNow } from '../../../model/hold.ts';
import type { Host } from '../../../ports/shell.ts';
import { clusterHold } from '../../../run/cluster-hold.ts';
import { isPassing } from '../../../run/errors-that-pass.ts';
import type { Site } from '../../../run/site.ts';

/** `proxroll status` must not hang. */
const patienceMs = 5000;

/** @returns nodes that are on hold, or did not answer, and the whole cluster if it is; no nodes where not even the members are known */
export async function holdsNow(own: At, site: Pick<Site, 'ports' | 'config'>): Promise<readonly HoldNow[]> {
  const hosts = await membersNow(own);
  const holds = await Promise.all([clusterHold(own, site.ports.clock), ...hosts.map((host) => holdOn(host, site))]);
  return holds.flatMap((hold) => hold ?? []);
}

async function membersNow(own: At): Promise<readonly Host[]> {
  try {
    const members = await askMembers(own);
    if (members.kind === 'lone') return [{ name: members.ownNode, own: true }];
    return members.nodes.filter(({ online }) => online).map((node) => nodeHost(node, members.ownNode));
  } catch (error) {
    if (!isPassing(error)) throw error;
    return [];
  }
}

async function holdOn(host: Host, { ports, config }: Pick<Site, 'ports' | 'config'>): Promise<HoldNow | undefined> {
  const answered = new AbortController();
  const asked = ask({ shell: ports.shell, host }, holdQuery(config.hold_paths)).then(
    (files): HoldNow | undefined => {
      const hold = holdOf(files, ports.clock.now());
      return hold === 'none' ? undefined : { node: host.name, known: true, ...hold };
    },
    (error: unknown): HoldNow => {
      if (!isPassing(error)) throw error;
      return { node: host.name, known: false, why: error.message };
    },
  );
  const late = ports.clock
    .sleep(patienceMs, answered.signal)
    .then((): HoldNow => ({ node: host.name, known: false, why: `${host.name} does not answer` }));
  try {
    return await Promise.race([asked, late]);
  } finally {
    answered.abort();
  }
}
