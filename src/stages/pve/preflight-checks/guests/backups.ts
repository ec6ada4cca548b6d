/** Checks that running guests have a recent backup before they or their nodes are patched. */
import { isGuestConfiguredForPatching, getMaxBackupAgeMs } from '../../../../config/machine-settings.ts';
import {
  createBackupChecker,
  formatBackupAdvice,
  getMaxBackupAgeOrDefaultMs,
  mayBeBackingUp,
  type BackupVerdict,
} from '../../../../gates/backups/recent-backup.ts';
import { pluralize, formatDuration } from '../../../../model/text/format.ts';
import { formatGuestTitle, type GuestFacts } from '../../../../model/guests/guest.ts';
import { buildNodePlan } from '../../plan/plan.ts';
import { buildReadFailureFinding, type PreflightCheck, type PreflightContext, type FindingWithoutCheckName } from '../check-context.ts';
import type { RichText } from '../../../../model/text/rich-text.ts';

interface GuestWithoutBackup {
  readonly guest: GuestFacts;
  readonly kind: Exclude<BackupVerdict['kind'], 'ok'>;
  readonly why: string;
}

/** Backups are checked only at the start, so that a backup that passes its age limit during a long run does not stop that run. */
export const checkBackups: PreflightCheck = (context) => {
  const { cluster, config, scope, checkedNodes } = context;
  if (scope.when !== 'start' || !cluster.guests.known) return [];
  // No node was asked for its backups.
  if (cluster.nodes.every(({ host }) => !host.answered || host.facts.backups === undefined)) return [];
  const nodes = new Set(checkedNodes.map(({ name }) => name));
  const judge = createBackupChecker(cluster, config);
  const withoutBackup = cluster.guests.value
    .filter((guest) => nodes.has(guest.node) || isGuestConfiguredForPatching(config, guest))
    .flatMap((guest) => {
      const verdict = judge(guest);
      return verdict.kind === 'ok' ? [] : [{ guest, ...verdict }];
    });
  if (getMaxBackupAgeMs(config) === undefined) return warnAboutBackups(withoutBackup, context);
  return [...nodes].flatMap((node) =>
    checkNodeBackups(
      node,
      withoutBackup.filter(({ guest }) => guest.node === node),
      context,
    ),
  );
};

function checkNodeBackups(
  node: string,
  withoutBackup: readonly GuestWithoutBackup[],
  context: PreflightContext,
): readonly FindingWithoutCheckName[] {
  if (withoutBackup.length === 0) return [];
  const { cluster, config } = context;
  const isPatched = context.willEvacuate(node) || buildNodePlan(node, cluster, config).kind === 'planned';
  const severity = isPatched ? 'blocker' : 'warning';
  const isBackingUp = withoutBackup.some(({ guest }) => mayBeBackingUp(guest, cluster.tasks));
  const advise = (kind: GuestWithoutBackup['kind']): RichText => formatAdvice(kind, filterByKind(kind, withoutBackup), context);
  return [
    ...describeMissingBackups(filterByKind('missing', withoutBackup), node, severity, context),
    ...describeMissingBackups(filterByKind('running', withoutBackup), node, severity, context).map((finding): FindingWithoutCheckName => {
      return { ...finding, advice: advise('running'), ...(isBackingUp ? { passes: true } : {}) };
    }),
    ...describeUnknownBackups(filterByKind('unknown', withoutBackup), node, isPatched).map((finding) => {
      return { ...finding, advice: advise('unknown') };
    }),
  ];
}

function formatAdvice(
  kind: GuestWithoutBackup['kind'],
  entries: readonly GuestWithoutBackup[],
  { cluster }: Pick<PreflightContext, 'cluster'>,
): RichText {
  const guests = entries.map(({ guest }) => guest);
  return formatBackupAdvice(kind, guests, cluster);
}

function warnAboutBackups(withoutBackup: readonly GuestWithoutBackup[], context: PreflightContext): readonly FindingWithoutCheckName[] {
  const { nodes } = context.cluster;
  const missing = filterByKind('missing', withoutBackup);
  const hasNoLogs = nodes.every(({ host }) => host.answered && host.facts.backups?.known === true && host.facts.backups.value.length === 0);
  if (hasNoLogs && missing.length > 0)
    return [{ severity: 'info', subject: 'cluster', headline: 'Proxmox VE has never backed up any guest', evidence: '', advice: '' }];
  // Unreachable nodes are reported by another check.
  const unknown = nodes.every(({ host }) => host.answered) ? filterByKind('unknown', withoutBackup) : [];
  return [...describeMissingBackups(missing, 'cluster', 'warning', context), ...describeUnknownBackups(unknown, 'cluster', false)];
}

function filterByKind(kind: GuestWithoutBackup['kind'], withoutBackup: readonly GuestWithoutBackup[]): readonly GuestWithoutBackup[] {
  return withoutBackup.filter((entry) => entry.kind === kind);
}

function describeMissingBackups(
  withoutBackup: readonly GuestWithoutBackup[],
  subject: string,
  severity: 'blocker' | 'warning',
  { cluster, config }: PreflightContext,
): readonly FindingWithoutCheckName[] {
  if (withoutBackup.length === 0) return [];
  const titles = withoutBackup.map(({ guest }) => formatGuestTitle(guest));
  const reasons = withoutBackup.map(({ guest, why }) => (titles.length === 1 ? why : `${formatGuestTitle(guest)}: ${why}`));
  const subjectPhrase =
    titles.length === 1
      ? `${titles[0] ?? ''} has`
      : `${pluralize(titles.length, 'guest')}${subject === 'cluster' ? '' : ` on ${subject}`} have`;
  return [
    {
      severity,
      subject,
      headline: `${subjectPhrase} no backup from the last ${formatDuration(getMaxBackupAgeOrDefaultMs(config))}`,
      evidence: [...reasons.slice(0, 10), ...(reasons.length > 10 ? [`${reasons.length - 10} more`] : [])].join('; '),
      advice: formatAdvice('missing', withoutBackup, { cluster }),
      ...(titles.length === 1 ? {} : { guests: titles }),
      ...(severity === 'blocker' ? { key: { kind: 'backup', names: withoutBackup.map(({ guest }) => `${guest.vmid}`) } } : {}),
    },
  ];
}

function describeUnknownBackups(
  unverified: readonly GuestWithoutBackup[],
  subject: string,
  isRequired: boolean,
): readonly FindingWithoutCheckName[] {
  const [first] = unverified;
  if (first === undefined) return [];
  const what = `cannot tell whether ${unverified.length === 1 ? `${formatGuestTitle(first.guest)} has` : `${pluralize(unverified.length, 'guest')} have`} a backup`;
  return [buildReadFailureFinding(subject, what, first.why, isRequired ? 'unknown' : 'warning')];
}
