/** Implements the CLI actions that set, read and remove holds. */
import type { HostShell } from '../../clients/core/command.ts';
import { holdFilesQuery, removeHoldFile, writeHoldFile } from '../../clients/linux/host.ts';
import { readClusterMembers } from '../../clients/proxmox/cluster/pmxcfs.ts';
import { runQuery } from '../../clients/core/query.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import { clusterHoldPath, formatHoldFile, nodeHoldPath } from '../../model/cluster/hold.ts';
import { readClusterHold } from '../../engine/safety/cluster-hold.ts';
import { readLatestAndUnfinishedRuns } from '../../engine/journal/stored-runs.ts';
import type { Runtime } from '../../engine/runtime.ts';
import { readCurrentHolds } from '../../stages/pve/discovery/holds.ts';
import type { CliActions } from '../interfaces.ts';
import { createUnknownNodeError } from '../errors.ts';

export function createHoldActions(
  runtime: Runtime,
  localShell: HostShell,
  caller: string | undefined,
): Pick<CliActions, 'hold' | 'readHoldFiles' | 'unhold' | 'readClusterHold' | 'holds'> {
  const { shell, clock, store } = runtime.ports;
  return {
    hold: async (node, request) => {
      const text = formatHoldFile({ ...request, ...omitUndefined({ by: caller }) });
      await (node === undefined
        ? writeHoldFile(localShell, clusterHoldPath, text)
        : writeHoldFile(await getNodeShell(node), nodeHoldPath, text));
    },
    readHoldFiles: async (node) =>
      node === undefined
        ? runQuery(localShell, holdFilesQuery([clusterHoldPath]))
        : runQuery(await getNodeShell(node), holdFilesQuery(runtime.config.hold_paths)),
    unhold: async (node) =>
      node === undefined ? removeHoldFile(localShell, clusterHoldPath) : removeHoldFile(await getNodeShell(node), nodeHoldPath),
    readClusterHold: (atMs = clock.now()) => readClusterHold(localShell, { now: () => atMs }),
    holds: async () => {
      const holds = await readCurrentHolds(localShell, runtime);
      const rebooting = holds.every(({ known }) => known) ? [] : await listRebootingNodes();
      return holds.filter(({ known, node }) => known || !rebooting.some((name) => name === node));
    },
  };

  /** A node that the run is rebooting cannot answer, and the run's status already says so. */
  async function listRebootingNodes(): Promise<readonly string[]> {
    return (await readLatestAndUnfinishedRuns(store))
      .flatMap((run) => (run.readable && run.state.phase === 'running' ? [...run.state.steps.values()] : []))
      .flatMap(({ step, status }) => (status === 'in-flight' && step.kind === 'reboot' ? [step.node] : []));
  }

  async function getNodeShell(name: string): Promise<HostShell> {
    const members = await readClusterMembers(localShell);
    const nodes = members.kind === 'lone' ? [{ name: members.ownNode, address: undefined }] : members.nodes;
    const node = nodes.find((candidate) => candidate.name === name);
    if (node === undefined)
      throw createUnknownNodeError(
        [name],
        nodes.map((candidate) => candidate.name),
      );
    return { shell, host: { name, own: name === members.ownNode, ...omitUndefined({ address: node.address }) } };
  }
}
