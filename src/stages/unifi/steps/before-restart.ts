/** What comes before the restart of a device: a backup of its controller's settings, and an idle network. */
import { assessDisruption, type Dependency } from '../../../gates/disruption.ts';
import { defined } from '../../../model/defined.ts';
import { known, type Reading } from '../../../model/reading.ts';
import type { StageStep } from '../../../model/step.ts';
import { tooLate, type Context, type StageHandler } from '../../../run/context.ts';
import { toDisruptionPause } from '../../../run/disruption-gate.ts';
import { Unseen } from '../../../run/errors-that-pass.ts';
import { siteNow } from '../../pve/look/site-now.ts';
import { darkWithout } from '../dark.ts';
import { networkNow, type Network } from '../network.ts';
import { controllerOf, orPause } from './on-device.ts';
import { lastBackupMs, makeBackup } from '../tools/unifi-site.ts';
import { inThisProcess } from '../../../run/this-process.ts';

/** The clocks of devices may differ. */
const unsureS = 30;

/** Waits until no device is being changed, and checks that nothing important depends on the device. */
export const calm: StageHandler = {
  about: { mayTake: ['rejoin'], attempts: 'other', awaited: 'the network to be idle', usuallyS: 5, work: 'settings of the cluster' },
  pollMs: 10_000,
  run: () => Promise.resolve(),
  satisfied: async (step, _remembered, context) => {
    const { id } = controllerOf(step, context);
    const { devices } = await demandHarmless(step, context);
    const device = devices.find(({ mac }) => mac === id.mac);
    if (device === undefined) return { yes: false, seen: 'its controller does not know it' };
    for (const { name, condition } of [device, ...devices])
      if (condition.is === 'busy') return { yes: false, seen: `${name}: ${condition.what}` };
    if (id.isAway === true) return { yes: true };
    if (device.condition.is !== 'up') return { yes: false, seen: device.condition.what };
    const newestS = Math.max(...devices.map(({ seenAtS = 0 }) => seenAtS));
    const isFresh = newestS - (device.seenAtS ?? 0) <= 2 * device.everyS + unsureS;
    return isFresh ? { yes: true } : { yes: false, seen: 'nothing has been heard of it lately' };
  },
  late: tooLate('reboot.unsafe', (node) => `${node} was left as it is`, 'see what its controller says, then: proxroll run --stage unifi'),
};

/**
 * Reads the network, and what would be cut off while the device restarts.
 *
 * @throws Pause, Unseen, ServiceFailed
 */
export async function readNetworkDependency(
  step: StageStep,
  context: Context,
): Promise<{ network: Network; dependency: Reading<Dependency> }> {
  const { controller, id } = controllerOf(step, context);
  const { snapshot } = await siteNow(context);
  const network = await orPause(step, networkNow(controller, snapshot, context.site));
  const { against, mayPass } = darkWithout(id.mac, network, snapshot);
  const outage = against && { why: against.why, fix: against.lift ?? 'restart it by hand', transient: mayPass === true };
  return { network, dependency: known({ kind: 'network', ...defined({ outage }) }) };
}

/**
 * Asks the disruption gate outside of the restart's own attempts.
 *
 * @throws Pause if something important depends on the device; Unseen, ServiceFailed
 */
export async function demandHarmless(step: StageStep, context: Context): Promise<Network> {
  const { network, dependency } = await readNetworkDependency(step, context);
  const verdict = assessDisruption([dependency]);
  if (verdict.kind === 'proceed') return network;
  throw verdict.kind === 'wait' ? new Unseen(verdict.why) : toDisruptionPause(step, verdict);
}

const youngMs = 24 * 3_600_000;

/** Steps whose backup was made by this process; another process makes it again. */
const madeIn = inThisProcess(() => new Set<string>());

async function hasYoung(step: StageStep, context: Context): Promise<boolean> {
  const lastMs = await orPause(step, lastBackupMs(controllerOf(step, context).controller));
  return lastMs !== undefined && context.site.ports.clock.now() - lastMs <= youngMs;
}

/** Makes a backup of the controller's settings before a firmware changes or the controller restarts, unless one of the last day exists. */
export const backup: StageHandler = {
  about: {
    mayTake: ['maintenance'],
    attempts: 'other',
    awaited: 'a backup of its controller',
    usuallyS: 10,
    work: 'settings of the cluster',
  },
  pollMs: 5000,
  run: async (step, _remembered, context) => {
    if (await hasYoung(step, context)) return;
    await orPause(step, makeBackup(controllerOf(step, context).controller));
    madeIn(context).add(step.id);
  },
  satisfied: async (step, _remembered, context) =>
    madeIn(context).has(step.id) || (await hasYoung(step, context))
      ? { yes: true }
      : { yes: false, seen: 'its newest backup is older than a day', again: true },
  late: ({ node, device }, seen) => ({
    code: 'reboot.refused',
    reason: {
      what: `${node} was left as it is`,
      seen: `${device?.controller ?? 'its controller'}: ${seen}`,
      next: 'make a backup of its settings there',
    },
  }),
};
