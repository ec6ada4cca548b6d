/** Decides whether a patched node reboots. */
import { formatGuestTitle } from '../../../../model/guests/guest.ts';
import type { PackageSet } from '../../../../model/packages/package-set.ts';
import { fallbackPolicyLine, getEffectiveGuestPolicy, getGuestPolicySelector } from '../../../../model/guest-policies/evacuation-method.ts';
import type { HostFacts } from '../../../../model/cluster/node.ts';
import { getNodeOrThrow, type ClusterState } from '../../../../model/cluster/cluster-state.ts';
import { predictFixRebootReasons, listRebootReasonsAfterUpgrade } from './reboot-reasons.ts';
import { applyRebootAlways, listRequiredRebootReasons } from './required-reboot.ts';
import { getHostFacts, listActiveGuests } from '../../discovery/nodes/node-selectors.ts';
import { describeKernelPin, findOutdatedKernelPin } from '../../../../model/kernels/kernel-pin.ts';
import { formatNodeRebootCommand } from '../../../../model/restart-facts/restart-need.ts';
import { rebootsNodeForFixes } from '../../../../config/fix-restarts.ts';
import { getNodeSettingKey, isNodeNeverRebooted, isRebootHeldBack } from '../../../../config/node-settings.ts';
import { formatList } from '../../../../model/text/format.ts';
import { listPinnedGuests } from '../pinned-guests.ts';
import { listSchedules } from '../../../../config/schedules.ts';
import { resolveScheduleScope } from '../../../../engine/schedules/schedule-scope.ts';
import { describeObstacle, findNodeLimit } from '../../../../model/run/node-limit.ts';
import { toRemark, type Cause } from '../../../../model/run/cause.ts';
import { omitUndefined } from '../../../../model/omit-undefined.ts';
import { getPurpose } from '../../../../model/run/run-spec.ts';
import type { RunConfig } from '../../../../config/run-config.ts';
import { rich, type RichText } from '../../../../model/text/rich-text.ts';

/**
 * Checks that all facts are known that are needed to decide whether a patched node reboots and which guests must leave or return.
 *
 * @returns The reason why the first unknown fact could not be read, or `undefined` if all facts are known.
 */
export function findMissingDataForRebootDecision(name: string, cluster: ClusterState): string | undefined {
  const { membership } = cluster;
  if (membership.kind === 'cluster' && membership.noContactReason !== undefined) return membership.noContactReason;
  const { host } = getNodeOrThrow(cluster, name);
  if (!host.answered) return host.why;
  const { bootId, kernel, rebootRequired } = host.facts;
  for (const result of [bootId, kernel, rebootRequired, cluster.guests, cluster.ha, cluster.ceph]) if (!result.known) return result.why;
  return undefined;
}

export interface RebootDecision {
  readonly reasons: readonly string[];
  readonly left?: Cause;
  /** True if the settings want the reboot of a single server, but do not let its guests be shut down. */
  readonly lacksShutdownPolicy?: true;
}

/**
 * Decides whether the node reboots, using facts read after its upgrade. If a reboot is needed but not allowed, `reasons` is empty and
 * `left` explains why. `left` also says if a pin keeps the node on an old kernel.
 *
 * @param fixReasons Why security fixes make the node reboot, if nothing else does.
 */
export function decideReboot(
  name: string,
  cluster: ClusterState,
  config: RunConfig,
  installed: PackageSet,
  fixReasons: readonly string[],
): RebootDecision {
  const facts = getHostFacts(cluster, name);
  const required = applyRebootAlways(name, listRebootReasonsAfterUpgrade(facts, installed), installed, config);
  const reasons = required.length > 0 ? required : fixReasons;
  const pin = getPurpose(config).kind === 'node-rollback' ? undefined : findOutdatedKernelPin(facts);
  const blocker = reasons.length === 0 ? undefined : findRebootBlocker(name, cluster, config);
  return blocker === undefined
    ? { reasons, ...(pin === undefined ? {} : { left: toRemark(describeKernelPin(pin)) }) }
    : {
        reasons: [],
        left: describeSkippedReboot(`a reboot is due (${reasons.join('; ')}) but was skipped, because ${blocker}`, name, cluster, config),
        ...(isNodeNeverRebooted(config, name) ? {} : { lacksShutdownPolicy: true }),
      };
}

/** Says how to perform a reboot that `reboot: never` has prevented. Any other blocker gives its own advice. */
export function findRebootRemedy(name: string, cluster: ClusterState, config: RunConfig): RichText | undefined {
  if (!isNodeNeverRebooted(config, name)) return undefined;
  const limit = findNodeLimit(config, name);
  if (limit !== undefined) return limit.advice;
  const schedule = findRebootingSchedule(name, cluster, config);
  if (schedule !== undefined) return `wait for schedule ${schedule}, which reboots it`;
  const pinned = listPinnedGuests(name, cluster, config);
  return rich`${pinned.length === 0 ? '' : `stop ${formatList(pinned)}, then: `}${formatNodeRebootCommand(name)}`;
}

/** Returns another schedule that will do the reboot which these settings forbid. */
export function findRebootingSchedule(name: string, cluster: ClusterState, config: RunConfig): string | undefined {
  if (!isNodeNeverRebooted(config, name) || isRebootHeldBack(config, name)) return undefined;
  // The current schedule's setting hides the top-level one. If that is `never` too, the other schedule reports the reboot.
  const inherited = config.spec?.schedule?.reboot === undefined ? config.reboot : undefined;
  return listSchedules(config).find(
    (schedule) => (schedule.settings?.reboot ?? inherited) !== 'never' && resolveScheduleScope(schedule, cluster).nodes.includes(name),
  )?.name;
}

export function describeSkippedReboot(headline: string, name: string, cluster: ClusterState, config: RunConfig): Cause {
  return { code: 'restart.due', headline, ...omitUndefined({ advice: findRebootRemedy(name, cluster, config) }) };
}

/** Returns why the node will need a reboot after `set` is installed, even if its guests prevent one. */
export function listPlannedRebootReasons(name: string, facts: HostFacts, set: PackageSet, config: RunConfig): readonly string[] {
  const required = listRequiredRebootReasons(name, facts, set, config);
  return required.length > 0 || !rebootsNodeForFixes(config, name) ? required : predictFixRebootReasons(facts, set);
}

/** Returns why the configuration does not let proxroll reboot this node. All other obstacles are reported by the checks. */
export function findRebootBlocker(name: string, cluster: ClusterState, config: RunConfig): string | undefined {
  if (isNodeNeverRebooted(config, name)) return describeRebootNever(name, config);
  if (cluster.membership.kind === 'cluster') return undefined;
  const staying = listActiveGuests(cluster, name).filter(
    (guest) => !['shutdown', 'leave'].includes(getEffectiveGuestPolicy(guest, cluster, config)),
  );
  if (staying.length === 0) return undefined;
  const selectors = new Set(staying.map((guest) => getGuestPolicySelector(guest, config)));
  const settings = [...selectors].map((selector) => (selector === 'all' ? fallbackPolicyLine : `guests.policy.${selector}: shutdown`));
  return `${staying.map(formatGuestTitle).join(', ')} cannot move to another node and may not be shut down (to allow that, set ${formatList(settings)})`;
}

export function describeRebootNever(name: string, config: RunConfig): string {
  const limit = findNodeLimit(config, name);
  if (limit !== undefined) return describeObstacle(limit);
  if (config.spec?.overrides?.reboot === 'never') return 'you have chosen --no-reboot';
  return `${getNodeSettingKey(config, name, 'reboot')} is set to never`;
}
