/** Implements `proxroll rollback GUEST`, which takes a guest's last update back. The web UI shares its two halves. */
import type { CliSession } from '../session.ts';
import type { CliActions } from '../interfaces.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import { presentSingleNodePlan } from '../output/single-node-plan.ts';
import { formatZonedDateTime } from '../../model/time/time-zone.ts';
import { computePlanDigest } from '../../model/plan/plan-digest.ts';
import { showRunProgressUntilEnd } from '../output/watch-run.ts';
import type { GuestRollbackRequest } from '../../model/run/guest-rollback.ts';
import type { PlannedGuestRollback } from '../../engine/start-and-resume/begin-guest-rollback.ts';
import { refuseIfBlocked, findBlockingRun } from '../unfinished-run.ts';
import { notStartedOutput } from '../json/status.ts';
import { CommandRefusedError } from '../errors/errors.ts';
import { Exit } from '../errors/exit-codes.ts';

export interface GuestRollbackOptions {
  readonly snapshot?: string;
  /** It is false with `--no-save`. */
  readonly save?: boolean;
  readonly accept?: readonly string[];
  readonly reason?: string;
  readonly dryRun?: true;
  readonly yes?: true;
  readonly json?: true;
}

export function parseGuestRollbackRequest(
  guest: string,
  { snapshot, save }: { readonly snapshot?: string | undefined; readonly save?: boolean | undefined },
): GuestRollbackRequest {
  return { guest, ...omitUndefined({ snapshot }), ...(save === false ? { skipsSave: true } : {}) };
}

export async function rollBackGuest(session: CliSession, actions: CliActions, guest: string, options: GuestRollbackOptions): Promise<void> {
  const { accept, reason, dryRun, yes, json, ...selection } = options;
  const planned = await prepareGuestRollback(session, actions, parseGuestRollbackRequest(guest, selection), json === true);
  if ((await presentSingleNodePlan(session, actions, planned, { accept, dryRun, json })) === 'ended') return;
  const { rollback, plan } = planned;
  const saves = (plan.machines ?? []).flatMap(({ steps }) => steps.flatMap(({ save }) => save ?? []));
  const isFinal = rollback.skipsSave === true;
  if (!yes && saves.some(({ kind }) => kind === 'backup'))
    session.printNotice('If you need nothing from its present state, --no-save spares the time of that backup.');
  const loss = `${isFinal ? 'permanently lose' : 'undo its'} changes since ${formatZonedDateTime(rollback.snapshotAtMs)}`;
  const question =
    rollback.resumes === undefined ? `Roll back ${rollback.title}, and ${loss}?` : `Finish the restore of ${rollback.title}?`;
  if (!yes && !(await session.confirm(question))) {
    session.printNotice('Nothing was started.');
    return;
  }
  // Even with --yes, the service must not go on without a save that the plan has announced.
  const { snapshot, skipsSave } = rollback;
  const digest = computePlanDigest(plan);
  await startGuestRollback(session, actions, { vmid: rollback.guest.vmid, snapshot, skipsSave, digest, reason }, json === true);
  session.exit = await showRunProgressUntilEnd(session, actions, session.environment.err, json === true);
  if (rollback.resumes === undefined || session.exit === Exit.ok || json) return;
  // The guest has ended with its present disks, so the rollback that the person wants is still to be done.
  const request = { ...selection, snapshot: selection.snapshot ?? snapshot };
  const next = await actions.planGuestRollback(parseGuestRollbackRequest(guest, request));
  if ('check' in next || next.rollback.resumes !== undefined) return;
  session.exit = Exit.ok;
  await rollBackGuest(session, actions, guest, { ...options, ...request });
}

/** @throws CommandRefusedError if a run is in the way, or the guest cannot be rolled back. */
export async function prepareGuestRollback(
  session: CliSession,
  actions: CliActions,
  request: GuestRollbackRequest,
  json = false,
): Promise<PlannedGuestRollback> {
  refuseIfBlocked(session, await findBlockingRun(actions, undefined, 'guest-rollback'), json);
  const planned = await actions.planGuestRollback(request);
  if (!('check' in planned)) return planned;
  if (json) session.printJson(notStartedOutput, { outcome: 'blocked', findings: [planned] });
  throw new CommandRefusedError(planned.headline, planned.evidence, planned.advice, Exit.blocked);
}

interface ConfirmedRollback {
  readonly vmid: number;
  readonly snapshot: string;
  readonly skipsSave?: true | undefined;
  readonly digest?: string | undefined;
  readonly reason?: string | undefined;
}

/** @throws CommandRefusedError if a run has begun since the plan was made. */
export async function startGuestRollback(
  session: CliSession,
  actions: CliActions,
  { vmid, snapshot, skipsSave, digest, reason }: ConfirmedRollback,
  json = false,
): Promise<void> {
  refuseIfBlocked(session, await findBlockingRun(actions, undefined, 'guest-rollback'), json);
  await actions.startService({
    nodes: [],
    guestRollback: { guest: `${vmid}`, snapshot, ...omitUndefined({ skipsSave }) },
    ...omitUndefined({ plan: digest, reason }),
  });
}
