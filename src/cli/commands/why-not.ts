import type { Command } from 'commander';
import { formatSkipReasons } from '../../report/plan/findings.ts';
import { listClosedWindowFindings } from '../../engine/time-budget/time-left.ts';
import type { CliSession } from '../session.ts';
import { findBlockingRun } from '../unfinished-run.ts';
import { skipReasonsOutput } from '../json/planning.ts';
import { decideGuestSelection } from '../../config/guest-patching.ts';
import { explainUnselectedGuest } from '../../config/guest-selection-text.ts';
import { findMachineConfigByVmid } from '../../config/machine-settings.ts';
import type { Config } from '../../config/schema.ts';
import { listDiscoveredMachines } from '../../engine/targets/machine-names.ts';
import { formatGuestTitle, type GuestFacts } from '../../model/guests/guest.ts';
import { valueOrDefault } from '../../model/query-result.ts';
import type { SkippedNodeOrGuestExplanation } from '../../stages/pve/plan/why-not.ts';
import { requireMachine } from '../options/machine-argument.ts';
import { identifyClusterGuests } from '../../model/guests/guest-identities.ts';

export function addExplainSkipsCliCommand(program: Command, session: CliSession): void {
  program
    .command('why-not')
    .description('explain why a node or guest is skipped, and how to fix it')
    .argument('[machine]', 'a node, a guest or another machine; if omitted, explain everything that is skipped')
    .option('--json', 'print the reasons as JSON')
    .action(async (word: string | undefined, { json }: { json?: true }) => {
      const { explainSkippedMachines, explainSkippedNodesAndGuests } = await import('../../stages/pve/plan/why-not.ts');
      const config = await session.config();
      const actions = await session.connect();
      const planned = await actions.plan({ nodes: [], about: word });
      const closedWindow = listClosedWindowFindings(await session.config(), planned.cluster.takenAtMs);
      const blockingRun = await findBlockingRun(actions);
      const findings = [...(blockingRun === undefined ? [] : [blockingRun.finding]), ...[...closedWindow, ...planned.findings]];
      const machine = word === undefined ? undefined : requireMachine(word, listDiscoveredMachines(config, planned.cluster));
      const obstacles =
        machine?.kind === 'machine'
          ? explainSkippedMachines(planned.plan).filter(({ subject }) => subject === machine.title)
          : (explainSkippedNodesAndGuests(machine && `${machine.vmid ?? machine.name}`, { ...planned, findings }, config) ?? []);
      const guest = valueOrDefault(planned.cluster.guests, []).find(({ vmid }) => vmid === machine?.vmid);
      const exclusions = guest === undefined ? [] : listExclusions(guest, config);
      const reasons = [...exclusions, ...obstacles];
      if (json)
        return session.printJson(
          skipReasonsOutput,
          { reasons: reasons.map((reason) => ({ ...reason, why: String(reason.why) })) },
          identifyClusterGuests(planned.cluster),
        );
      const goal = word === undefined ? 'a run' : `${word} from being ${guest === undefined ? 'patched' : 'migrated'}`;
      session.print(formatSkipReasons(reasons, goal, session.textOptions()));
      if (exclusions.length > 0 && obstacles.length === 0) session.print(formatSkipReasons([], goal, session.textOptions()));
    });
}

/** A plan does not mention a guest that the configuration leaves out. */
function listExclusions(guest: GuestFacts, config: Config): readonly SkippedNodeOrGuestExplanation[] {
  if (decideGuestSelection(config, guest).kind !== 'unselected' || findMachineConfigByVmid(config, guest.vmid) !== undefined) return [];
  const { why, remedy } = explainUnselectedGuest(config, guest);
  return guest.template ? [] : [{ subject: formatGuestTitle(guest), why: `it is not patched: ${why}`, remedy }];
}
