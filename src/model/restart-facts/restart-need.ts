/** The one definition of "needs a restart", which plans, runs, the inventory and the metrics share, and the commands that end it. */
import { getGuestCliTool, type GuestKind } from '../guests/guest.ts';
import { stripArchitecture, type PackageChange } from '../packages/package-set.ts';
import { knownValue, mapQueryResult, type QueryResult } from '../query-result.ts';
import { formatShortList } from '../text/format.ts';
import { cmd, rich, type RichText } from '../text/rich-text.ts';

/**
 * Returns why a node, guest or machine needs a restart. The list is empty if it needs none.
 *
 * @param systemReasons - The reasons that hold whatever the updates fix: a new kernel, a core package or `/run/reboot-required`.
 * @param unusedFixes - The packages with a security fix that is installed but not in use.
 */
export function listRestartReasons(
  systemReasons: readonly string[],
  unusedFixes: QueryResult<readonly string[]> = knownValue([]),
): QueryResult<readonly string[]> {
  if (systemReasons.length > 0) return knownValue(systemReasons);
  return mapQueryResult(unusedFixes, (names) => describeUnused(names, 'security fix for', 'security fixes for'));
}

function describeUnused(names: readonly string[], singular: string, plural: string): readonly string[] {
  if (names.length === 0) return [];
  const [subject, verb] = names.length === 1 ? [singular, 'is'] : [plural, 'are'];
  return [`the ${subject} ${formatShortList(names)} ${verb} not in use`];
}

/** The packages of a guest or another machine whose new version is installed while a service still runs the old one. */
export interface OldCode {
  readonly fixes: QueryResult<readonly string[]>;
  /** These are proxroll's own updates, whether or not they fix anything. */
  readonly updates: QueryResult<readonly string[]>;
}

/** Like `listRestartReasons`, but any update that is not in use counts. A security fix is reason enough. */
export function listOldCodeReasons(systemReasons: readonly string[], { fixes, updates }: OldCode): QueryResult<readonly string[]> {
  const reasons = listRestartReasons(systemReasons, fixes);
  if (!reasons.known || reasons.value.length > 0) return reasons;
  return mapQueryResult(updates, (names) => describeUnused(names, 'update of', 'updates of'));
}

export interface OldCodePolicy {
  /** False with `restart_for_fixes: none`. */
  readonly restartsForFixes: boolean;
  /** True if a copy from before the update exists. Without one, only a security fix is worth the risk of a restart. */
  readonly hasWayBack: boolean;
}

/** Returns true if old code is the only reason for a restart, and is left to wait for the next one. */
export function isRestartDeferred(systemReasons: readonly string[], oldCode: OldCode, policy: OldCodePolicy): boolean {
  if (isRestartOnlyForFixes(systemReasons, oldCode.fixes)) return !policy.restartsForFixes;
  return isRestartOnlyForFixes(systemReasons, oldCode.updates) && !(policy.restartsForFixes && policy.hasWayBack);
}

/** Says why a restart is deferred. */
export function describeDeferral(restartsForFixes: boolean): string {
  return restartsForFixes ? 'it has no snapshot or backup to go back to' : 'restart_for_fixes is set to none';
}

export interface RestartNeed {
  /** The list is empty if the machine needs no restart. */
  readonly reasons: readonly string[];
  /** The result of `isRestartDeferred`. */
  readonly isDeferred: boolean;
}

/** Returns whether unused security fixes are the only reason for a restart. The parameters are those of `listRestartReasons`. */
export function isRestartOnlyForFixes(systemReasons: readonly string[], unusedFixes: QueryResult<readonly string[]> | undefined): boolean {
  return systemReasons.length === 0 && unusedFixes?.known === true && unusedFixes.value.length > 0;
}

/** Keeps the unused fixes that came with these packages. A fix that is left to wait is reported only by the turn that installs it. */
export function selectInstalledFixes(unusedFixes: readonly string[], installed: readonly PackageChange[]): readonly string[] {
  const names = new Set(installed.map(({ name }) => stripArchitecture(name)));
  return unusedFixes.filter((name) => names.has(name));
}

export function formatNodeRebootCommand(node: string): RichText {
  return cmd`proxroll run --reboot-only --node ${node}`;
}

/** Returns the command for a guest or machine that proxroll may restart. */
export function formatStageRestartCommand(stage: string): RichText {
  return cmd`proxroll run --reboot-only --stage ${stage}`;
}

/** The reason that plans store for a restart which nothing but the configuration asks for. */
export const rebootAlwaysReason = 'reboot: always';

/** Returns the advice for a guest or machine that proxroll may not restart. */
export function formatManualRestartAdvice(
  machine: string,
  guest: { readonly kind: GuestKind; readonly vmid: number; readonly node: string } | undefined,
): RichText {
  return guest === undefined
    ? rich`on ${machine}: ${cmd`systemctl reboot`}`
    : rich`on ${guest.node}: ${cmd`${getGuestCliTool(guest.kind)} reboot ${guest.vmid}`}`;
}
