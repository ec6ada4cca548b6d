/**
 * Checks the permissions for web UI actions. This code runs as root, and does not trust the web server process that forwards the requests.
 */
import { formatShortList } from '../../../model/text/format.ts';
import { LoginRejectedError, PveApiUnavailableError } from '../../../web/auth/access-api.ts';
import type { RollbackRights } from '../../../web/auth/rollback-rights.ts';
import type { WebAccount } from '../../../web/auth/login.ts';
import {
  findMissingPrivileges,
  formatMissingPrivileges,
  getClusterVisibility,
  type AccountPermissions,
  type MissingPrivileges,
} from '../../../web/auth/permissions.ts';
import { getPlanPermissionScope, getRunPermissionScope, getTargetPermissionScope, type PermissionScope } from '../../../web/auth/scope.ts';
import type { WebUiAction, WebUiActionResult, WebUiActionRequest } from '../../../web/page-actions.ts';
import type { WebUiProcessDependencies } from '../../interfaces.ts';
import { explainError } from '../../errors/error-messages.ts';
import type { CliSession } from '../../session.ts';
import { findCurrentRun } from '../../unfinished-run.ts';
import { cmd, rich } from '../../../model/text/rich-text.ts';

/** Its message says what the account lacks. */
class PermissionDeniedError extends Error {
  override readonly name = 'PermissionDeniedError';
}

/** Verifies the Proxmox VE login ticket, and calls `perform` on behalf of that user if the user has the required privileges. */
export async function performWebUiActionIfAuthorized(
  session: CliSession,
  { ticket, from, wish }: WebUiActionRequest,
  verifyLogin: WebUiProcessDependencies['login'],
  perform: (account: WebAccount) => Promise<WebUiActionResult>,
): Promise<WebUiActionResult> {
  const login = await verifyLogin(ticket, from, async () => {
    try {
      return await (await session.connectForControl()).listResources();
    } catch (error) {
      return { unavailable: toRefusal(error).refused };
    }
  });
  if (login.kind === 'silent') return refuseUnchecked(login.why);
  if (login.kind !== 'person') return { refused: 'Proxmox VE did not accept your login', advice: 'log in to Proxmox VE again' };
  const { name, permissions } = login.account;
  session.globals = { ...session.globals, caller: name };
  let answer: WebUiActionResult;
  try {
    // If the user has the privileges on the whole cluster, the affected nodes and guests are not looked up. An administrator can therefore
    // act even if the plan or the journal cannot be read.
    const missingOnCluster = findMissingPrivileges(permissions, wish.wish, 'cluster');
    const missing =
      missingOnCluster.length === 0 ? [] : findMissingPrivileges(permissions, wish.wish, await loadScope(session, wish, permissions));
    if (missing.length > 0) throw new PermissionDeniedError(formatMissingPrivileges(missing));
    if (wish.wish === 'resume' && wish.accept !== undefined && getClusterVisibility(permissions) !== 'full')
      throw new PermissionDeniedError('Sys.Audit on every node and VM.Audit on every guest, to read what it accepts');
    answer = await perform(login.account);
  } catch (error) {
    if (error instanceof PermissionDeniedError)
      return {
        refused: `${name} does not have permission for this action`,
        evidence: `the action requires ${error.message}`,
        advice: 'ask an administrator',
      };
    if (error instanceof PveApiUnavailableError || error instanceof LoginRejectedError) return refuseUnchecked(error.message);
    answer = toRefusal(error);
  }
  return redactAnswer(session, answer, wish, login.account);
}

function refuseUnchecked(why: string): WebUiActionResult {
  return { refused: 'your permissions could not be checked with Proxmox VE', evidence: why, advice: 'try again in a minute' };
}

/** Refuses the action in progress unless the account has these rights. root@pam has all, whatever the ACLs say. */
export async function assertRollbackRights({ name, readPrivileges }: WebAccount, { rights, rootOnlyKeys }: RollbackRights): Promise<void> {
  if (name === 'root@pam') return;
  if (rootOnlyKeys.length > 0)
    throw new PermissionDeniedError(
      `root@pam, because the backup's configuration reaches into the node with ${formatShortList(rootOnlyKeys)}`,
    );
  const missing: MissingPrivileges[] = [];
  for (const on of new Set(rights.map(({ path }) => path))) {
    const held = (await readPrivileges?.(on)) ?? [];
    const lacking = rights.flatMap(({ path, privilege }) => (path === on && !held.includes(privilege) ? privilege : []));
    if (lacking.length > 0) missing.push({ on, privileges: [...new Set(lacking)] });
  }
  if (missing.length > 0) throw new PermissionDeniedError(formatMissingPrivileges(missing));
}

async function loadScope(session: CliSession, wish: WebUiAction, permissions: AccountPermissions): Promise<PermissionScope> {
  // A rollback also names a plan, but it acts on its target.
  if ('target' in wish) return getTargetPermissionScope(wish.target, permissions);
  if ('plan' in wish) return getPlanPermissionScope(await (await session.connectForControl()).readSavedPlan(wish.plan));
  if (!('run' in wish)) return 'cluster';
  const state = await findCurrentRun(await session.connectForControl());
  return getRunPermissionScope(state?.run === wish.run ? state : undefined);
}

function toRefusal(error: unknown): Extract<WebUiActionResult, { refused: string }> {
  const { headline, evidence, advice } = explainError(error);
  return { refused: headline, ...(evidence === '' ? {} : { evidence }), advice };
}

/**
 * Removes the details from an action's result if the user may not audit the whole cluster, because those details can name any node or
 * guest. If the action was refused, the reason is logged instead.
 */
function redactAnswer(
  session: CliSession,
  answer: WebUiActionResult,
  { wish }: WebUiAction,
  { name, permissions }: WebAccount,
): WebUiActionResult {
  if (getClusterVisibility(permissions) === 'full') return answer;
  if (!('refused' in answer)) return wish === 'resume' ? { said: 'The run continues' } : answer;
  session.printNotice(`Refused "${wish}" for ${name}: ${[answer.refused, answer.evidence, answer.advice].filter(Boolean).join('; ')}`);
  return {
    refused: 'proxroll refused the request',
    evidence: 'the reason is hidden, because it may name nodes or guests that you have no permission to view',
    advice: rich`reload the page, or ask an administrator to read: ${cmd`journalctl -u "proxroll-page-act@*"`}`,
  };
}
