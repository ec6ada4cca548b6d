/** Compares the addresses that a VM's guest agent reports with those from before its restart. Nothing runs inside the VM for that. */
import type { HostShell } from '../../clients/core/command.ts';
import { tryQuery } from '../../clients/core/query.ts';
import { guestAgentAddressesQuery } from '../../clients/proxmox/guests/agent-addresses.ts';
import { compareAgentAddresses } from '../../gates/machine-health/addresses.ts';
import type { AgentAddress } from '../../model/health/interface-address.ts';
import { unknownValue, type QueryResult } from '../../model/query-result.ts';
import { formatShortList } from '../../model/text/format.ts';
import type { RunContext } from '../context/run-context.ts';

declare module '../context/per-run-state.ts' {
  interface PerRunState {
    /** What the recovery gate last saw of each VM, by its title. */
    replacedAddresses?: Map<string, readonly string[]>;
  }
}

export async function readAgentAddresses({ shell, host: { through } }: HostShell): Promise<QueryResult<readonly AgentAddress[]>> {
  if (through === undefined) return unknownValue('it is no guest');
  return tryQuery({ shell, host: through.node }, guestAgentAddressesQuery(through.vmid));
}

export function listAddressRegressions(
  title: string,
  before: readonly AgentAddress[],
  now: QueryResult<readonly AgentAddress[]>,
  context: RunContext,
): readonly string[] {
  if (!now.known) return [`its addresses can no longer be read (${now.why})`];
  const { lost, replaced } = compareAgentAddresses(before, now.value);
  (context.perRun.replacedAddresses ??= new Map()).set(title, replaced);
  return lost;
}

export async function warnOfChangedAddresses(context: RunContext): Promise<void> {
  for (const [subject, replaced] of context.perRun.replacedAddresses ?? []) {
    const headline = `since its restart, it has the address ${formatShortList(replaced)}`;
    const advice = 'if it should have a fixed address, check its network settings';
    if (replaced.length > 0) await context.record({ type: 'warned', subject, headline, advice });
  }
}
