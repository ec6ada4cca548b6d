/** Performs `proxroll check GUEST --release`. */
import { listTurnSteps } from '../../engine/turns/turn-progress.ts';
import type { Runtime } from '../../engine/context/runtime.ts';
import { resolveTargets } from '../../engine/targets/resolve-targets.ts';
import { listInventoryTargets } from '../../inventory/targets.ts';
import type { ClusterState } from '../../model/cluster/cluster-state.ts';
import { formatGuestReleaseCheck } from '../../model/cluster/supported-upgrade.ts';
import { formatGuestTitle, type GuestFacts } from '../../model/guests/guest.ts';
import type { Host } from '../../ports/shell.ts';
import { assessGuestRelease, type GuestReleaseAssessment } from '../../stages/guests/release-upgrade/assess.ts';
import { inspectGuestRelease } from '../../stages/guests/release-upgrade/inspect-guest.ts';
import { inspectGuestHost } from '../../stages/guests/release-upgrade/inspect-host.ts';
import { discoverCluster } from '../../stages/pve/discovery/discover.ts';
import { CommandRefusedError } from '../errors/errors.ts';
import type { BlockingRun } from '../unfinished-run.ts';
import { toReadOnlyRuntime } from './plan-cluster.ts';

/** @param configFile The path given with `--config`, which the printed commands repeat. */
export async function checkGuestReleaseUpgrade(
  fullRuntime: Runtime,
  target: string,
  unfinished: BlockingRun | undefined,
  configFile: string | undefined,
): Promise<GuestReleaseAssessment> {
  const runtime = toReadOnlyRuntime(fullRuntime);
  const cluster = await discoverCluster(runtime);
  const { guest, host } = resolveGuest(target, cluster, runtime);
  const inside = { shell: runtime.ports.shell, host };
  return assessGuestRelease({
    guest,
    cluster,
    facts: await inspectGuestRelease(inside, guest.kind),
    host: await inspectGuestHost(guest, inside, cluster, runtime),
    runFindings: unfinished !== undefined && hasOpenTurn(unfinished, formatGuestTitle(guest)) ? [unfinished.finding] : [],
    acceptedIds: runtime.previewAcceptedIds ?? [],
    globalArgs: configFile === undefined ? [] : ['--config', configFile],
  });
}

/** Such a run could restart the guest during the upgrade, or compare it with a baseline from the old release. */
function hasOpenTurn({ state }: BlockingRun, title: string): boolean {
  return state === undefined || (listTurnSteps(title, state).length > 0 && !state.nodesDone.some(({ machine }) => machine === title));
}

/** @throws CommandRefusedError unless the target means one running guest that the configuration lets proxroll enter. */
function resolveGuest(word: string, cluster: ClusterState, { config }: Runtime): { readonly guest: GuestFacts; readonly host: Host } {
  const targets = resolveTargets([word], { config, nodes: cluster.nodes.map(({ name }) => name), guests: cluster.guests, stages: [] });
  if ('headline' in targets) throw new CommandRefusedError(targets.headline, targets.evidence, targets.advice);
  const [found, ...others] = listInventoryTargets(cluster, config).filter(({ row }) =>
    targets.machines.some(({ name }) => name === row.title),
  );
  if (found?.row.kind !== 'guest' || others.length > 0)
    throw new CommandRefusedError(`${word} is not a single guest`, '', formatGuestReleaseCheck('GUEST'));
  if (found.kind === 'machine' && found.machine.guest !== undefined) return { guest: found.machine.guest, host: found.host };
  const { title, skipReason } = found.row;
  throw new CommandRefusedError(`${title} cannot be checked`, String(skipReason?.why ?? ''), skipReason?.fix ?? '');
}
