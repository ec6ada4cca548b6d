/** Plans and starts a guest's rollback for the web UI. */
import { computePlanDigest } from '../../../model/plan/plan-digest.ts';
import { sanitizeRunReason } from '../../../model/run/audit.ts';
import { isBlockingFinding } from '../../../model/run/finding.ts';
import type { RollbackPreview, WebUiAction, WebUiActionResult } from '../../../web/page-actions.ts';
import type { WebAccount } from '../../../web/auth/login.ts';
import { listRollbackRights } from '../../../web/auth/rollback-rights.ts';
import { assertRollbackRights } from './page-authorization.ts';
import { prepareGuestRollback, startGuestRollback } from '../../commands/rollback-guest.ts';
import { CommandRefusedError } from '../../errors/errors.ts';
import type { CliSession } from '../../session.ts';

/** @throws CommandRefusedError if the guest cannot be rolled back now. It also refuses an account that lacks a right for this plan. */
export async function previewRollback(session: CliSession, target: string, account: WebAccount): Promise<RollbackPreview> {
  const { rollback, plan, findings } = await prepareGuestRollback(session, await session.connect(), { guest: target });
  // The privileges were checked for a VMID, but an entry under `machines` can have a number as its name.
  if (String(rollback.guest.vmid) !== target) throw new CommandRefusedError(`there is no guest ${target}`, '', 'reload the page');
  const blocker = findings.find(isBlockingFinding);
  if (blocker !== undefined) throw new CommandRefusedError(blocker.headline, blocker.evidence, blocker.advice);
  const steps = (plan.machines ?? []).flatMap((machine) => machine.steps);
  await assertRollbackRights(account, listRollbackRights(rollback.guest.vmid, steps));
  const lines = (plan.machines ?? []).flatMap(({ plannedWork, note }) => plannedWork.concat(note ?? []));
  return {
    plan: computePlanDigest(plan),
    snapshot: rollback.snapshot,
    snapshotAtMs: rollback.snapshotAtMs,
    isSaved: steps.some(({ save }) => save !== undefined),
    lines,
  };
}

/** @throws CommandRefusedError unless the rollback is still the one that the user was shown. */
export async function startRollback(
  session: CliSession,
  { target, snapshot, plan, reason }: Extract<WebUiAction, { wish: 'rollback' }>,
  account: WebAccount,
): Promise<WebUiActionResult> {
  const current = await previewRollback(session, target, account);
  if (current.plan !== plan || current.snapshot !== snapshot)
    throw new CommandRefusedError('nothing was started: the plan of the rollback has changed', '', "plan it again on the guest's page");
  await startGuestRollback(session, await session.connect(), {
    vmid: Number(target),
    snapshot,
    digest: plan,
    reason: sanitizeRunReason(reason),
  });
  return { said: 'The rollback is starting' };
}
