/** Running guests have a recent backup before they or their nodes are patched. */
import { isGuestConfiguredForPatching, getMaxBackupAgeMs } from '../../../../config/machine-settings.ts';
import { createBackupChecker, getMaxBackupAgeOrDefaultMs, type BackupVerdict } from '../../../../gates/backups.ts';
import { pluralize, formatDuration } from '../../../../model/text/format.ts';
import { formatGuestTitle, type GuestFacts } from '../../../../model/guests/guest.ts';
import type { ClusterState } from '../../../../model/cluster/cluster-state.ts';
import { buildNodePlan } from '../../plan/plan.ts';
import { unknownFinding, type PreflightCheck, type CheckContext, type FindingDraft } from '../check-context.ts';

interface GuestWithoutBackup {
  readonly guest: GuestFacts;
  readonly kind: BackupVerdict['kind'];
  readonly why: string;
}

/** This is checked only before a run, because a run may take longer than a backup stays recent. */
export const checkBackups: PreflightCheck = (context) => {
  const { snapshot, config, scope, checkedNodes: inQuestion } = context;
  if (scope.when !== 'start' || !snapshot.guests.known) return [];
  // Snapshots saved by 0.2.0 and earlier have no facts about backups.
  if (snapshot.nodes.every(({ host }) => !host.answered || host.facts.backups === undefined)) return [];
  const nodes = new Set(inQuestion.map(({ name }) => name));
  const judge = createBackupChecker(snapshot, config);
  const lacking = snapshot.guests.value
    .filter((guest) => nodes.has(guest.node) || isGuestConfiguredForPatching(config, guest))
    .flatMap((guest) => {
      const verdict = judge(guest);
      return verdict.kind === 'ok' ? [] : [{ guest, ...verdict }];
    });
  if (getMaxBackupAgeMs(config) === undefined) return warnAboutBackups(lacking, context);
  return [...nodes].flatMap((node) =>
    checkNodeBackups(
      node,
      lacking.filter(({ guest }) => guest.node === node),
      context,
    ),
  );
};

function checkNodeBackups(node: string, lacking: readonly GuestWithoutBackup[], context: CheckContext): readonly FindingDraft[] {
  if (lacking.length === 0) return [];
  const { snapshot, config } = context;
  const isPatched = context.willEvacuate(node) || buildNodePlan(node, snapshot, config).kind === 'track';
  const severity = isPatched ? 'blocker' : 'warning';
  const unknown = filterByKind('unknown', lacking);
  return [
    ...describeMissingBackups(filterByKind('missing', lacking), node, severity, context),
    ...describeMissingBackups(filterByKind('running', lacking), node, severity, context).map((finding): FindingDraft => {
      return { ...finding, next: 'wait until the backup has finished', passes: true };
    }),
    ...describeUnknownBackups(unknown, node, isPatched).map((finding) => {
      return { ...finding, next: `make that storage available, or make a new backup ${formatBackupCommands(unknown, snapshot)}` };
    }),
  ];
}

function warnAboutBackups(lacking: readonly GuestWithoutBackup[], context: CheckContext): readonly FindingDraft[] {
  const { nodes } = context.snapshot;
  const missing = filterByKind('missing', lacking);
  const hasNoLogs = nodes.every(({ host }) => host.answered && host.facts.backups?.known === true && host.facts.backups.value.length === 0);
  if (hasNoLogs && missing.length > 0)
    return [{ severity: 'info', subject: 'cluster', what: 'Proxmox VE has not made a backup of any guest', seen: '', next: '' }];
  // Another check names nodes that do not answer.
  const unknown = nodes.every(({ host }) => host.answered) ? filterByKind('unknown', lacking) : [];
  return [...describeMissingBackups(missing, 'cluster', 'warning', context), ...describeUnknownBackups(unknown, 'cluster', false)];
}

function filterByKind(kind: GuestWithoutBackup['kind'], lacking: readonly GuestWithoutBackup[]): readonly GuestWithoutBackup[] {
  return lacking.filter((one) => one.kind === kind);
}

function describeMissingBackups(
  lacking: readonly GuestWithoutBackup[],
  subject: string,
  severity: 'blocker' | 'warning',
  { snapshot, config }: CheckContext,
): readonly FindingDraft[] {
  if (lacking.length === 0) return [];
  const titles = lacking.map(({ guest }) => formatGuestTitle(guest));
  const reasons = lacking.map(({ guest, why }) => (titles.length === 1 ? why : `${formatGuestTitle(guest)}: ${why}`));
  const who =
    titles.length === 1
      ? `${titles[0] ?? ''} has`
      : `${pluralize(titles.length, 'guest')}${subject === 'cluster' ? '' : ` on ${subject}`} have`;
  return [
    {
      severity,
      subject,
      what: `${who} no backup of the last ${formatDuration(getMaxBackupAgeOrDefaultMs(config))}`,
      seen: [...reasons.slice(0, 10), ...(reasons.length > 10 ? [`${reasons.length - 10} more`] : [])].join('; '),
      next: formatBackupCommands(lacking, snapshot),
      ...(titles.length === 1 ? {} : { guests: titles }),
    },
  ];
}

function describeUnknownBackups(unsure: readonly GuestWithoutBackup[], subject: string, isWanted: boolean): readonly FindingDraft[] {
  const [first] = unsure;
  if (first === undefined) return [];
  const what = `whether ${unsure.length === 1 ? `${formatGuestTitle(first.guest)} has` : `${pluralize(unsure.length, 'guest')} have`} a backup is not known`;
  return [unknownFinding(subject, what, first.why, isWanted ? 'unknown' : 'warning')];
}

/** The commands that make them, each on the node of its guests. */
function formatBackupCommands(lacking: readonly GuestWithoutBackup[], { storages }: Pick<ClusterState, 'storages'>): string {
  const guests = lacking.map(({ guest }) => guest);
  return [...new Set(guests.map(({ node }) => node))]
    .map((node) => {
      const here = storages.known
        ? storages.value.filter((row) => row.node === node && row.available && row.content.includes('backup'))
        : [];
      const storage = (here.find(({ shared }) => shared) ?? here[0])?.storage;
      const vmids = guests.filter((guest) => guest.node === node).map(({ vmid }) => vmid);
      return `on ${node}: vzdump ${vmids.join(' ')}${storage === undefined ? '' : ` --storage ${storage}`}`;
    })
    .join('; ');
}
