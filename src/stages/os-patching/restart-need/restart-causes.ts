/** Predicts what can make a restart necessary once a guest or another machine is upgraded, so that its plan can announce that restart. */
import { addSecurityFixes, listSecurityFixes } from '../../../model/cves/security-fixes.ts';
import { stripArchitecture, type PackageSet } from '../../../model/packages/package-set.ts';
import type { RestartCause } from '../../../model/plan/plan.ts';

export interface RestartCauseFacts {
  readonly pending: PackageSet;
  /** The pending packages whose changelog could not be fetched. */
  readonly unreadChangelogs?: readonly string[];
  /** The installed packages whose script creates `/run/reboot-required` under some condition. */
  readonly rebootRequesters?: readonly string[];
}

/**
 * Only the upgrade shows whether one of these needs the restart, because many packages restart their own services.
 *
 * @param restartsForAnyUpdate - True if old code is a reason even where it lacks no security fix.
 */
export function listRestartCauses(
  { pending, unreadChangelogs = [], rebootRequesters = [] }: RestartCauseFacts,
  hasUpdateCommand: boolean,
  restartsForAnyUpdate: boolean,
): readonly RestartCause[] {
  const fixes = addSecurityFixes([], listSecurityFixes(pending.changes)).map(({ name }) => name);
  const upgrades = pending.changes.flatMap(({ name, from }) => (from === undefined ? [] : stripArchitecture(name)));
  const requesters = pending.changes.map(({ name }) => stripArchitecture(name)).filter((name) => rebootRequesters.includes(name));
  const toCause = (kind: RestartCause['kind'], names: readonly string[]): readonly RestartCause[] =>
    names.length === 0 ? [] : [{ kind, packages: [...new Set(names)] }];
  return [
    ...(restartsForAnyUpdate
      ? toCause('old-code', upgrades)
      : [...toCause('security-fix', fixes), ...toCause('unread-changelog', unreadChangelogs)]),
    ...toCause('reboot-request', requesters),
    ...(hasUpdateCommand ? [{ kind: 'update-command', packages: [] } as const] : []),
  ];
}
