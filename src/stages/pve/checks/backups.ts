/** Running guests have a recent backup before they or their nodes are patched. */
import { isNamedGuest, newestBackupMs } from '../../../config/patched-machines.ts';
import { createBackupJudge, maxBackupAgeMs, type BackupVerdict } from '../../../gates/backups.ts';
import { counted, durationText } from '../../../model/amounts.ts';
import { guestTitle, type GuestFacts } from '../../../model/guest.ts';
import type { Snapshot } from '../../../model/snapshot.ts';
import { planTrack } from '../plan/plan.ts';
import { notKnown, type Check, type CheckContext, type Said } from './scope.ts';

interface Lacking {
  readonly guest: GuestFacts;
  readonly kind: BackupVerdict['kind'];
  readonly why: string;
}

/** This is checked only before a run, because a run may take longer than a backup stays recent. */
export const checkBackups: Check = (context) => {
  const { snapshot, config, scope, inQuestion } = context;
  if (scope.when !== 'start' || !snapshot.guests.known) return [];
  // Snapshots saved by 0.2.0 and earlier have no facts about backups.
  if (snapshot.nodes.every(({ host }) => !host.answered || host.facts.backups === undefined)) return [];
  const nodes = new Set(inQuestion.map(({ name }) => name));
  const judge = createBackupJudge(snapshot, config);
  const lacking = snapshot.guests.value
    .filter((guest) => nodes.has(guest.node) || isNamedGuest(config, guest))
    .flatMap((guest) => {
      const verdict = judge(guest);
      return verdict.kind === 'ok' ? [] : [{ guest, ...verdict }];
    });
  if (newestBackupMs(config) === undefined) return warnForCluster(lacking, context);
  return [...nodes].flatMap((node) =>
    refuseForNode(
      node,
      lacking.filter(({ guest }) => guest.node === node),
      context,
    ),
  );
};

function refuseForNode(node: string, lacking: readonly Lacking[], context: CheckContext): readonly Said[] {
  if (lacking.length === 0) return [];
  const { snapshot, config } = context;
  const isPatched = context.leaves(node) || planTrack(node, snapshot, config).kind === 'track';
  const severity = isPatched ? 'blocker' : 'warning';
  const unknown = only('unknown', lacking);
  return [
    ...namedBy(only('missing', lacking), node, severity, context),
    ...namedBy(only('running', lacking), node, severity, context).map((finding): Said => {
      return { ...finding, next: 'wait until the backup has finished', passes: true };
    }),
    ...notSure(unknown, node, isPatched).map((finding) => {
      return { ...finding, next: `make that storage available, or make a new backup ${backupText(unknown, snapshot)}` };
    }),
  ];
}

function warnForCluster(lacking: readonly Lacking[], context: CheckContext): readonly Said[] {
  const { nodes } = context.snapshot;
  const missing = only('missing', lacking);
  const hasNoLogs = nodes.every(({ host }) => host.answered && host.facts.backups?.known === true && host.facts.backups.value.length === 0);
  if (hasNoLogs && missing.length > 0)
    return [{ severity: 'info', subject: 'cluster', what: 'Proxmox VE has not made a backup of any guest', seen: '', next: '' }];
  // Another check names nodes that do not answer.
  const unknown = nodes.every(({ host }) => host.answered) ? only('unknown', lacking) : [];
  return [...namedBy(missing, 'cluster', 'warning', context), ...notSure(unknown, 'cluster', false)];
}

function only(kind: Lacking['kind'], lacking: readonly Lacking[]): readonly Lacking[] {
  return lacking.filter((one) => one.kind === kind);
}

function namedBy(
  lacking: readonly Lacking[],
  subject: string,
  severity: 'blocker' | 'warning',
  { snapshot, config }: CheckContext,
): readonly Said[] {
  if (lacking.length === 0) return [];
  const titles = lacking.map(({ guest }) => guestTitle(guest));
  const reasons = lacking.map(({ guest, why }) => (titles.length === 1 ? why : `${guestTitle(guest)}: ${why}`));
  const who =
    titles.length === 1
      ? `${titles[0] ?? ''} has`
      : `${counted(titles.length, 'guest')}${subject === 'cluster' ? '' : ` on ${subject}`} have`;
  return [
    {
      severity,
      subject,
      what: `${who} no backup of the last ${durationText(maxBackupAgeMs(config))}`,
      seen: [...reasons.slice(0, 10), ...(reasons.length > 10 ? [`${reasons.length - 10} more`] : [])].join('; '),
      next: backupText(lacking, snapshot),
      ...(titles.length === 1 ? {} : { guests: titles }),
    },
  ];
}

function notSure(unsure: readonly Lacking[], subject: string, isWanted: boolean): readonly Said[] {
  const [first] = unsure;
  if (first === undefined) return [];
  const what = `whether ${unsure.length === 1 ? `${guestTitle(first.guest)} has` : `${counted(unsure.length, 'guest')} have`} a backup is not known`;
  return [notKnown(subject, what, first.why, isWanted ? 'unknown' : 'warning')];
}

/** The commands that make them, each on the node of its guests. */
function backupText(lacking: readonly Lacking[], { storages }: Pick<Snapshot, 'storages'>): string {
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
