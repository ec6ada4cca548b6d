/** Implements `proxroll drain` and `proxroll undrain`, which take a node out of service for manual maintenance and bring it back. */
import type { Command } from 'commander';
import { findDrainedNode } from '../../engine/journal/drained-node.ts';
import type { RunState } from '../../engine/journal/run-state.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import { computePlanDigest } from '../../model/plan/plan-digest.ts';
import { listAcceptedIds } from '../../model/run/acceptance.ts';
import { describeAcceptancesOrThrow } from '../options/acceptances.ts';
import { CommandRefusedError } from '../errors/errors.ts';
import { Exit } from '../errors/exit-codes.ts';
import { addAcceptOption, addReasonOption } from '../options/options.ts';
import type { CliSession } from '../session.ts';
import { presentSingleNodePlan } from '../output/single-node-plan.ts';
import { findBlockingRun, findCurrentRun, listUnfinished, readRunToResume, refuseIfBlocked, type BlockingRun } from '../unfinished-run.ts';
import { showRunProgressUntilEnd } from '../output/watch-run.ts';
import { listProblemsIgnoredAfterResume } from './resume.ts';
import { findOrphanedDrain, releaseOrphanedDrain } from '../orphaned-drain.ts';
import { notStartedOutput, runStatusOutput } from '../json/status.ts';
import { isNodeExcluded } from '../../config/node-settings.ts';
import { findReasonNotInService, findReasonNotStillDrained } from '../../gates/drain/repeated-drain.ts';
import { buildRunStatusJson } from '../../report/status/status.ts';
import type { CliActions } from '../interfaces.ts';
import { cmd, rich } from '../../model/text/rich-text.ts';
import { spellNodeName } from '../options/machine-argument.ts';

interface UndrainOptions {
  readonly accept?: readonly string[];
  readonly ifNeeded?: true;
  readonly json?: true;
}

interface DrainOptions extends UndrainOptions {
  readonly reason?: string;
  readonly dryRun?: true;
  readonly yes?: true;
}

export function addDrainCommands(program: Command, session: CliSession): void {
  addReasonOption(
    addAcceptOption(
      program.command('drain <node>').description('put a node into maintenance mode, by migrating or shutting down its guests'),
    ),
  )
    .option('--if-needed', 'succeed without a change if the node is already drained, and still empty')
    .option('--dry-run', 'show the plan without changing anything')
    .option('-y, --yes', 'do not ask for confirmation')
    .option('--json', 'print the outcome as JSON')
    .action(async (node: string, options: DrainOptions) => drain(session, await spellNodeName(session, node), options));
  addAcceptOption(program.command('undrain <node>').description('verify a drained node, and bring its guests back'))
    .option('--if-needed', 'succeed without a change if the node is not drained')
    .option('--json', 'print the outcome as JSON')
    .action(async (node: string, options: UndrainOptions) => undrain(session, await spellNodeName(session, node), options));
}

async function drain(session: CliSession, node: string, { accept, reason, ifNeeded, dryRun, yes, json }: DrainOptions): Promise<void> {
  session.setRunScope(omitUndefined({ accept }));
  session.setNodeToDrain(node);
  const actions = await session.connect();
  const blockingRun = await findBlockingRun(actions, undefined, 'drain');
  if (ifNeeded && hasDrained(blockingRun, node) && !(await actions.isServiceActive()))
    return confirmStillDrained(session, actions, node, blockingRun.state, json === true);
  refuseIfRunIsUnfinished(session, node, blockingRun, json === true);
  const planned = await actions.plan({ nodes: [node] });
  if ((await presentSingleNodePlan(session, actions, planned, { accept, dryRun, json })) === 'ended') return;
  // A caller may power the node off if this command succeeds, so declining must not count as success.
  const asks = yes !== true && session.environment.interactive;
  if (asks && !(await session.confirm(`Drain ${node}?`)))
    throw new CommandRefusedError(
      `${node} was not drained`,
      '',
      rich`to drain it without confirmation: ${cmd`proxroll drain ${node} --yes`}`,
    );
  // Starting the service would resume a run that has paused while the prompt was open.
  refuseIfRunIsUnfinished(session, node, await findBlockingRun(actions, undefined, 'drain'), json === true);
  await actions.startService({ nodes: [], ...omitUndefined({ reason }), ...(asks ? { plan: computePlanDigest(planned.plan) } : {}) });
  session.exit = await showRunProgressUntilEnd(session, actions, session.environment.err, json === true, true);
  // Watching also ends without an error after Ctrl-C or a cancellation, and neither makes the node safe to work on.
  if (session.exit === Exit.ok) assertDrained(node, await findDrainRun(actions));
}

/** Another run may be working or paused beside the drain. */
async function findDrainRun(actions: CliActions): Promise<RunState | undefined> {
  const current = await findCurrentRun(actions);
  return current?.pausedRuns === undefined
    ? current
    : listUnfinished(await actions.readRuns()).find(({ manualNode }) => manualNode !== undefined);
}

function hasDrained(run: BlockingRun | undefined, node: string): run is BlockingRun & { readonly state: RunState } {
  return run?.state !== undefined && run.state.cancelling === undefined && findDrainedNode(run.state)?.node === node;
}

/** A caller may power the node off if this succeeds, and the drain may be days old, so the cluster is read again. */
async function confirmStillDrained(session: CliSession, actions: CliActions, node: string, state: RunState, json: boolean): Promise<void> {
  const [{ cluster }, config] = [await actions.check(), await session.config()];
  const why = findReasonNotStillDrained(node, cluster, state.temporaryChanges, (name) => isNodeExcluded(config, name));
  if (why !== undefined)
    throw new CommandRefusedError(
      `${node} is drained, but no longer safe to work on`,
      why,
      rich`repair that, or end the maintenance: ${cmd`proxroll undrain ${node}`}`,
      Exit.blocked,
    );
  if (json) session.printJson(runStatusOutput, { ...buildRunStatusJson(state), changed: false }, state);
  else session.print(`${node} is already drained, so nothing was changed. When the work is done: proxroll undrain ${node}`);
}

function assertDrained(node: string, state: RunState | undefined): void {
  if (state === undefined)
    throw new CommandRefusedError(`${node} was not drained`, '', rich`to try again: ${cmd`proxroll drain ${node}`}`, Exit.blocked);
  if (findDrainedNode(state)?.node !== node)
    throw new CommandRefusedError(
      `${node} is not drained yet`,
      '',
      rich`before you work on it, wait for: ${cmd`proxroll status --follow`}`,
      Exit.busy,
    );
}

/**
 * Refuses to drain a node while a run is unfinished. This includes a node that is already drained, because a caller may power the node off
 * if the command succeeds, and the last safety checks may be days old.
 *
 * @throws CommandRefusedError
 */
function refuseIfRunIsUnfinished(session: CliSession, node: string, blockingRun: BlockingRun | undefined, json: boolean): void {
  if (!hasDrained(blockingRun, node)) return refuseIfBlocked(session, blockingRun, json);
  const { finding, exit } = blockingRun;
  if (json) session.printJson(notStartedOutput, { outcome: 'blocked', findings: [finding] });
  throw new CommandRefusedError(
    `${node} is already drained, so nothing was checked again`,
    'since the drain, guests may have started on it, or another node may have failed',
    rich`before you power it off, make sure that no guest runs on it and that the other nodes are healthy; ${finding.advice}`,
    exit,
  );
}

async function undrain(session: CliSession, node: string, { accept, ifNeeded, json }: UndrainOptions): Promise<void> {
  session.setRunScope(omitUndefined({ accept }));
  const actions = await session.connect();
  const lost = await findOrphanedDrain(session, actions);
  if (lost?.node === node) return releaseOrphanedDrain(session, actions, lost, { command: 'undrain', accept, json: json === true });
  if (ifNeeded && (await findDrainRun(actions))?.manualNode !== node) return confirmInService(session, actions, node, json === true);
  if (lost !== undefined) throw createWrongNodeError(node, lost.node);
  const readDrainRun = async () => requireDrainRun(node, await findDrainRun(actions));
  const { isServiceActive, state } = await readRunToResume(session, actions, readDrainRun);
  if (!isServiceActive) {
    const offered = (state.phase === 'paused' ? state.paused?.acceptable : undefined) ?? [];
    const accepting = describeAcceptancesOrThrow(accept ?? [], offered, listAcceptedIds(state));
    for (const text of [...listProblemsIgnoredAfterResume(state), ...accepting]) session.printNotice(text);
    await actions.startService({ nodes: [], undrain: node, run: state.run });
  } else if (accept !== undefined)
    session.printNotice('The run is in progress, so --accept has no effect. If it pauses, repeat this command.');
  session.exit = await showRunProgressUntilEnd(session, actions, session.environment.err, json === true);
  // A caller may go on to the next node if this command succeeds, so Ctrl-C and a cancellation must not count as success.
  if (session.exit === Exit.ok) assertUndrained(node, (await actions.readRun(state.run)).state);
}

async function confirmInService(session: CliSession, actions: CliActions, node: string, json: boolean): Promise<void> {
  const why = findReasonNotInService(node, (await actions.check()).cluster);
  if (why !== undefined)
    throw new CommandRefusedError(
      `cannot confirm that ${node} is in service`,
      why,
      rich`for the next steps, run: ${cmd`proxroll check`}`,
      Exit.blocked,
    );
  if (json) session.printJson(notStartedOutput, { outcome: 'nothing-to-do' });
  else session.print(`${node} is not drained, so nothing was changed.`);
}

function assertUndrained(node: string, { phase }: RunState): void {
  if (phase === 'finished') return;
  if (phase === 'abandoned')
    throw new CommandRefusedError(
      `the maintenance of ${node} was cancelled, so the node may not have been verified`,
      '',
      rich`check the cluster: ${cmd`proxroll check`}`,
      Exit.blocked,
    );
  throw new CommandRefusedError(
    `${node} is not back in service yet`,
    '',
    rich`to see its progress: ${cmd`proxroll status --follow`}`,
    Exit.busy,
  );
}

/**
 * Returns the unfinished run if it has drained this node.
 *
 * @throws CommandRefusedError otherwise.
 */
function requireDrainRun(node: string, state: RunState | undefined): RunState {
  const what = `${node} is not drained`;
  if (state?.manualNode === undefined)
    throw new CommandRefusedError(
      what,
      'proxroll on this node has not drained any node',
      'if you ran proxroll drain on another node, run proxroll undrain there; proxroll check names that node',
    );
  const { manualNode, drainedAtMs } = state;
  if (drainedAtMs === undefined)
    throw new CommandRefusedError(
      what,
      `the drain of ${manualNode} has not finished`,
      rich`see why: ${cmd`proxroll status`}; or undo it: ${cmd`proxroll cancel`}`,
    );
  if (manualNode !== node) throw createWrongNodeError(node, manualNode);
  return state;
}

function createWrongNodeError(node: string, drainedNode: string): CommandRefusedError {
  return new CommandRefusedError(`${node} is not drained`, `the drained node is ${drainedNode}`, cmd`proxroll undrain ${drainedNode}`);
}
