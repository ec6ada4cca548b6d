/** Determines which findings the administrator has accepted with `--accept` when a run starts or resumes. */
import { decideAcceptances, listAcceptableFindings } from '../../gates/admission/acceptable-findings.ts';
import type { ClusterState } from '../../model/cluster/cluster-state.ts';
import { listAcceptedIds, type AcceptedFinding } from '../../model/run/acceptance.ts';
import type { Finding } from '../../model/run/finding.ts';
import type { RunState } from '../journal/run-state.ts';
import type { RunOptions } from '../run-execution/execute-run.ts';
import type { Runtime } from '../context/runtime.ts';

/** Returns the findings accepted with `--accept`, to be recorded in the `run.began` event, or `undefined` if there are none. */
export function collectAcceptancesAtStart(
  { ports }: Runtime,
  { trigger, by }: RunOptions,
  findings: readonly Finding[],
): readonly AcceptedFinding[] | undefined {
  const reported = listAcceptableFindings(findings);
  // Stryker disable next-line ArrayDeclaration: an id that no finding has changes nothing.
  const { granted } = decideAcceptances({ trigger, reported, acceptedIds: [], by, atMs: ports.clock.now() });
  return granted.length === 0 ? undefined : granted;
}

/**
 * Returns all findings that have been accepted in this run, to be recorded in the `run.resumed` event, or `undefined` if `--accept` adds
 * none. The user may accept a finding that caused the pause, or a finding that `proxroll check` reports now.
 */
export function collectAcceptancesAtResume(
  { ports, stages, config }: Runtime,
  { trigger, by }: RunOptions,
  state: RunState,
  cluster: ClusterState,
): readonly AcceptedFinding[] | undefined {
  const { run, temporaryChanges, phase, paused, accepted = [] } = state;
  const request = { trigger, acceptedIds: listAcceptedIds(state), by, atMs: ports.clock.now() };
  // Stryker disable next-line ArrayDeclaration: an entry without an id matches no request.
  const causes = (phase === 'paused' ? paused?.acceptable : undefined) ?? [];
  let decision = decideAcceptances({ ...request, reported: causes });
  if (decision.unmatched.length > 0) {
    const current = listAcceptableFindings(stages.nodes.check(cluster, config, { run, temporaryChanges, only: [] }));
    decision = decideAcceptances({ ...request, reported: [...causes, ...current] });
  }
  return decision.granted.length === 0 ? undefined : [...accepted, ...decision.granted];
}
