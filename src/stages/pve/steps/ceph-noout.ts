/** Sets Ceph's `noout` flag for a node while it reboots, so that Ceph does not rebalance its data. */
import { readCephFacts, osdOkToStopQuery, setCephNoout } from '../../../clients/proxmox/ceph.ts';
import { runQuery } from '../../../clients/core/query.ts';
import { PauseError } from '../../../model/run/pause.ts';
import type { CephFacts } from '../../../model/cluster/cluster-state.ts';
import type { UnsetNooutStep, SetNooutStep } from '../../../model/plan/step.ts';
import { getLocalShell, type RunContext } from '../../../engine/run-context.ts';
import { pauseOnTimeout, type StepHandler } from '../../../engine/steps/step-handler.ts';
import { isTransientError, UnreadableStateError } from '../../../engine/steps/transient-errors.ts';

export const setCephNooutHandler: StepHandler<SetNooutStep, { osds: readonly string[]; wasSet: boolean }> = {
  // We remember whether the flag was already set, because someone else's flag must not be removed afterwards.
  remember: async ({ node }, context) => {
    const ceph = await readCephStatus(context);
    return { osds: (ceph.osdsByHost[node] ?? []).map(String), wasSet: ceph.nooutHosts.includes(node) };
  },
  run: async ({ node }, { osds, wasSet }, context) => {
    await assertOsdsSafeToStop(node, osds.map(Number), context);
    if (wasSet) return;
    await context.record({ type: 'loan.taken', loan: { kind: 'noout', node } });
    await setCephNoout(getLocalShell(context), node, 'set');
  },
  probe: async ({ node }, _remembered, context) =>
    (await readCephStatus(context)).nooutHosts.includes(node) ? { yes: true } : { yes: false, seen: `noout is not set for ${node}` },
  pollMs: 2000,
  onTimeout: pauseOnTimeout(
    'protect.failed',
    (node) => `could not set Ceph's noout flag for ${node}`,
    'check ceph -s, then: proxroll resume',
  ),
};

export const unsetCephNooutHandler: StepHandler<UnsetNooutStep> = {
  run: async ({ node }, _remembered, context) => {
    if (isNooutSetByRun(node, context)) await setCephNoout(getLocalShell(context), node, 'unset');
  },
  probe: async ({ node }, _remembered, context) => {
    if (!isNooutSetByRun(node, context)) return { yes: true, detail: 'noout was already set before the run, so it is kept' };
    if ((await readCephStatus(context)).nooutHosts.includes(node)) return { yes: false, seen: `noout is still set for ${node}` };
    await context.record({ type: 'loan.returned', loan: { kind: 'noout', node } });
    return { yes: true };
  },
  pollMs: 2000,
  onTimeout: pauseOnTimeout(
    'protect.failed',
    (node) => `could not remove Ceph's noout flag for ${node}`,
    (node) => `ceph osd unset-group noout ${node}, then: proxroll resume`,
  ),
};

/**
 * How long `ceph osd ok-to-stop` is retried. A refusal is often temporary, for example after an OSD or the Ceph manager has restarted.
 * Proxmox VE itself also tries four times.
 */
const okToStopTimeoutMs = 60_000;
const okToStopPollIntervalMs = 15_000;

/**
 * Waits until Ceph agrees that the OSDs may stop. This is also called before a drain, so that guests are not moved for nothing when a pool
 * has no spare replica.
 *
 * @throws PauseError if Ceph still refuses at the timeout.
 */
export async function assertOsdsSafeToStop(node: string, osds: readonly number[], context: RunContext): Promise<void> {
  const { clock } = context.runtime.ports;
  const deadlineMs = clock.elapsed() + okToStopTimeoutMs;
  for (;;) {
    const isLate = () => clock.elapsed() >= deadlineMs || context.stop.aborted;
    try {
      const safety = await runQuery(getLocalShell(context), osdOkToStopQuery(osds));
      if (safety.safe) return;
      if (isLate()) throw buildUnsafeOsdsPause(node, safety.why);
    } catch (error) {
      if (!isTransientError(error) || isLate()) throw error;
    }
    await clock.sleep(okToStopPollIntervalMs, context.stop);
  }
}

function buildUnsafeOsdsPause(node: string, why: string): PauseError {
  return new PauseError('protect.failed', {
    what: `Ceph reports that it is not safe to stop the OSDs on ${node}`,
    seen: why,
    next: 'wait until ceph -s shows all placement groups as active+clean; if it already does, check with "ceph osd pool ls detail" that every pool\'s size is greater than its min_size; then: proxroll resume',
  });
}

function isNooutSetByRun(node: string, context: RunContext): boolean {
  return context.state().loans.some((change) => change.kind === 'noout' && change.node === node);
}

/**
 * @throws UnreadableStateError if Ceph does not respond.
 * @throws PauseError if Ceph is no longer configured.
 */
async function readCephStatus(context: RunContext): Promise<Extract<CephFacts, { kind: 'present' }>> {
  const ceph = await readCephFacts(getLocalShell(context));
  if (!ceph.known) throw new UnreadableStateError(ceph.why);
  if (ceph.value.kind === 'present') return ceph.value;
  throw new PauseError('protect.failed', {
    what: 'cannot read the status of Ceph',
    seen: '/etc/pve/ceph.conf no longer exists',
    next: 'check ceph -s, then: proxroll resume',
  });
}
