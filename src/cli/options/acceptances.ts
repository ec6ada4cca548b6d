/** Checks the ids given with `--accept` before the service is started, so that a mistake is reported at once. */
import { decideAcceptances, listAcceptableFindings } from '../../gates/admission/acceptable-findings.ts';
import type { AcceptableFinding } from '../../model/run/acceptance.ts';
import { formatList } from '../../model/text/format.ts';
import { CommandRefusedError } from '../errors/errors.ts';
import { isBlockingFinding, type Finding } from '../../model/run/finding.ts';

/**
 * Checks the ids for a preview of a run. As with the run itself, findings that block it come first, because they may hide others.
 *
 * @throws CommandRefusedError if an id matches none of the findings.
 */
export function assertAcceptedIdsExist(accept: readonly string[] | undefined, findings: readonly Finding[]): void {
  if (!findings.some(isBlockingFinding)) describeAcceptancesOrThrow(accept ?? [], listAcceptableFindings(findings));
}

/**
 * Returns a message for each finding that the user newly accepts with `--accept`.
 *
 * @param acceptedIds - The ids that were accepted earlier in the run. Passing such an id again is harmless.
 * @throws CommandRefusedError if an id matches none of the reported findings.
 */
export function describeAcceptancesOrThrow(
  accept: readonly string[],
  reported: readonly AcceptableFinding[],
  acceptedIds: readonly string[] = [],
): readonly string[] {
  const { granted, unmatched } = decideAcceptances({
    trigger: { kind: 'operator', accept },
    reported,
    acceptedIds,
    by: undefined,
    atMs: 0,
  });
  if (unmatched.length === 0) return granted.map(({ id, headline }) => `Accepting ${id} for this run: ${headline}`);
  const ids = [...new Set(reported.map(({ id }) => id))].filter((id) => !acceptedIds.includes(id));
  throw new CommandRefusedError(
    `cannot accept ${formatList(unmatched)}: no current finding has ${unmatched.length === 1 ? 'this id' : 'these ids'}`,
    ids.length === 0 ? 'there is currently no problem that --accept can override' : `these can be accepted now: ${formatList(ids)}`,
    'correct the id, or omit it if the problem is solved; a problem that is printed without an id cannot be overridden',
  );
}
