/** Implements `proxroll rollback`, which returns a node to its previous kernel or to the previous version of a package. Guests have their own file. */
import type { Command } from 'commander';
import { findDrainedNode } from '../../engine/journal/drained-node.ts';
import { isRunOver } from '../../engine/journal/run-state.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import { computePlanDigest } from '../../model/plan/plan-digest.ts';
import { formatRollbackCommand, type RollbackRequest } from '../../model/run/rollback.ts';
import { toSingleLine } from '../../model/text/untrusted-text.ts';
import { CommandRefusedError } from '../errors/errors.ts';
import { Exit } from '../errors/exit-codes.ts';
import type { CliActions } from '../interfaces.ts';
import { addAcceptOption, addReasonOption } from '../options/options.ts';
import type { CliSession } from '../session.ts';
import { presentSingleNodePlan } from '../output/single-node-plan.ts';
import { findBlockingRun, refuseIfBlocked } from '../unfinished-run.ts';
import { showRunProgressUntilEnd } from '../output/watch-run.ts';
import { notStartedOutput } from '../json/status.ts';
import { cmd, rich } from '../../model/text/rich-text.ts';
import { type GuestRollbackOptions, parseGuestRollbackRequest, rollBackGuest } from './rollback-guest.ts';
import { copyNamePattern } from '../../model/records/rollback-snapshots.ts';
import { formatGuestRollbackCommand } from '../../model/run/guest-rollback.ts';
import { resolveMachineName } from '../../engine/targets/machine-names.ts';

interface RollbackOptions extends GuestRollbackOptions {
  readonly package?: string;
}

export function addRollbackCommand(program: Command, session: CliSession): void {
  const command = program
    .command('rollback <machine>')
    .description("roll back a guest's last update, or a node's kernel or package")
    .option('--snapshot <name>', "for a guest: an older one of proxroll's snapshots or backups")
    .option('--no-save', 'for a guest: discard its present state without saving it first')
    .option('--package <name>', 'for a node: the bad package, which returns to its version from before the last run, or the bad kernel');
  addReasonOption(addAcceptOption(command))
    .option('--dry-run', 'show the plan without changing anything')
    .option('-y, --yes', 'do not ask for confirmation')
    .option('--json', 'print the outcome as JSON; needs --yes or --dry-run')
    .action((node: string, options: RollbackOptions) => rollBack(session, node, options));
}

async function rollBack(session: CliSession, word: string, options: RollbackOptions): Promise<void> {
  const { package: name, snapshot, save, accept, reason, dryRun, yes, json } = options;
  if (snapshot !== undefined && !copyNamePattern.test(snapshot))
    throw new CommandRefusedError(
      `${toSingleLine(snapshot, 100)} is not the name of a snapshot or backup`,
      '',
      'give the name that Proxmox VE shows',
    );
  if (name !== undefined && !/^[a-z0-9][a-z0-9+.-]{1,199}$/.test(name))
    throw new CommandRefusedError(
      `${toSingleLine(name, 100)} is not the name of a package`,
      '',
      'give one name, without a version or pattern',
    );
  const toRequest = (node: string): RollbackRequest => ({ node, ...omitUndefined({ package: name }) });
  const hasGuestOptions = snapshot !== undefined || save === false;
  const confirmedCommand = cmd`${hasGuestOptions ? formatGuestRollbackCommand(parseGuestRollbackRequest(word, options)) : formatRollbackCommand(toRequest(word))} --yes`;
  if (!yes && !dryRun && (json || !session.environment.interactive))
    throw new CommandRefusedError(
      `not started: ${json ? '--json cannot ask for confirmation' : 'confirmation requires an interactive terminal'}`,
      '',
      rich`to roll back without confirmation: ${confirmedCommand}`,
    );
  session.setRunScope(omitUndefined({ accept }));
  const actions = await session.connect();
  // The plan of a guest's rollback reports a name that cannot be used.
  const named = /^\d+$/.test(word) ? undefined : resolveMachineName(word, await actions.listMachines());
  const isNode = named !== undefined && 'kind' in named && named.kind === 'node';
  const node = isNode ? named.name : word;
  const request = toRequest(node);
  if (isNode && hasGuestOptions)
    throw new CommandRefusedError(
      `${node} is a node, and has no snapshots`,
      '',
      `omit ${snapshot === undefined ? '--no-save' : '--snapshot'}`,
    );
  if (!isNode && name !== undefined)
    throw new CommandRefusedError(
      `there is no node ${toSingleLine(node, 100)}, and a guest can only go back as a whole`,
      '',
      'give the name of a node, or omit --package',
      Exit.blocked,
    );
  if (!isNode) return rollBackGuest(session, actions, node, options);
  const replaces = await findRunToReplace(session, actions, json === true);
  const planned = await actions.planRollback(request);
  if ('check' in planned) {
    if (json) session.printJson(notStartedOutput, { outcome: 'blocked', findings: [planned] });
    throw new CommandRefusedError(planned.headline, planned.evidence, planned.advice, Exit.blocked);
  }
  if ((await presentSingleNodePlan(session, actions, planned, { accept, dryRun, json })) === 'ended') return;
  if (!yes && !(await session.confirm(`Roll back ${node}?`))) {
    session.printNotice('Nothing was started.');
    return;
  }
  if ((await findRunToReplace(session, actions, json === true)) !== replaces)
    throw new CommandRefusedError(
      'another run has begun or ended meanwhile, so nothing was started',
      '',
      formatRollbackCommand(request),
      Exit.busy,
    );
  const rollback = { ...request, ...omitUndefined({ replaces }) };
  await actions.startService({
    nodes: [],
    rollback,
    ...omitUndefined({ reason }),
    ...(yes ? {} : { plan: computePlanDigest(planned.plan) }),
  });
  session.exit = await showRunProgressUntilEnd(session, actions, session.environment.err, json === true);
}

/**
 * Returns the id of the paused or interrupted run, if there is one.
 *
 * @throws CommandRefusedError if a run is in progress or being cancelled, has a damaged journal, has drained a node for maintenance,
 *   or has ended for another rollback that is still to begin.
 */
async function findRunToReplace(session: CliSession, actions: CliActions, json: boolean): Promise<string | undefined> {
  const blocking = await findBlockingRun(actions);
  if (blocking === undefined) return undefined;
  const { state, exit, finding } = blocking;
  const isReplaceable = state !== undefined && !isRunOver(state) && state.cancelling === undefined && findDrainedNode(state) === undefined;
  if (exit === Exit.paused && isReplaceable) return state.run;
  const advice = exit === Exit.busy ? rich`pause it first: ${cmd`proxroll pause`}` : finding.advice;
  refuseIfBlocked(session, { ...blocking, finding: { ...finding, advice } }, json);
  return undefined;
}
