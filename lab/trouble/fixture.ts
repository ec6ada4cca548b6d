/** The cluster that gets into trouble: booted, with guests, proxroll installed on its node, and an upgrade to find. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { LabCluster } from '../cluster/lab-cluster.ts';
import { installProxroll, publishUpgrade } from '../operator/install.ts';
import { getFirstNodeAddress } from '../operator/terminal.ts';
import { attachSimulatedCluster, buildDefaultGuests } from '../cluster/simulated-cluster.ts';
import type { World } from '../../sim/world/world.ts';
import type { LabNode } from '../cluster/lab-cluster.ts';
import type { LabRun } from '../isolation/lab-run.ts';

export interface FaultProofOptions {
  readonly labRun: LabRun;
  /** Path of the package. */
  readonly deb: string;
  /** Chooses the random moments. */
  readonly seed: number;
}

export interface ClusterFixture {
  readonly cluster: LabCluster;
  readonly world: World;
  /** When all of it was up, before anything began. */
  readonly beganMs: number;
  /** The node that carries proxroll. */
  readonly carrier: LabNode;
}

export interface ClusterFixtureOptions {
  /** Lines of /etc/proxroll/config.yaml; none when missing. */
  readonly config?: readonly string[];
  /** Whether the nodes have something to install from the start. */
  readonly upgrade?: boolean;
}

export async function createClusterFixture(
  plan: FaultProofOptions,
  { config, upgrade = true }: ClusterFixtureOptions = {},
): Promise<ClusterFixture> {
  const cluster = await LabCluster.make({ suite: 'trixie', nodes: 3, firmwareMs: 2_000 }, plan.labRun);
  await cluster.start();
  const world = await attachSimulatedCluster(cluster, buildDefaultGuests(3));
  const beganMs = Date.now();
  await installProxroll(cluster, { deb: plan.deb });
  if (upgrade) await publishUpgrade(cluster);
  const stage = { cluster, world, beganMs, carrier: cluster.node('pve1') };
  if (config !== undefined) await writeProxrollConfig(stage, config);
  return stage;
}

/** Writes the configuration of proxroll on a node. */
export async function writeProxrollConfig({ cluster }: ClusterFixture, lines: readonly string[], node = 'pve1'): Promise<void> {
  await writeFile(join(cluster.node(node).host.root, 'etc/proxroll/config.yaml'), lines.map((line) => `${line}\n`).join(''));
  console.log(`\n/etc/proxroll/config.yaml on ${node}:\n${lines.map((line) => `  ${line}`).join('\n')}`);
}

/** Runs a line on the node that carries proxroll. @returns its stdout @throws Error when it fails */
export function runOnOwnNode({ cluster }: ClusterFixture, script: string): Promise<string> {
  return cluster.ssh.run(getFirstNodeAddress(cluster), script, 60_000);
}

/** One line about what the lab does, with the time since everything was up. */
export function logWithElapsedTime({ beganMs }: Pick<ClusterFixture, 'beganMs'>, text: string): void {
  console.log(`  ! ${((Date.now() - beganMs) / 1000).toFixed(1).padStart(6)} s  ${text}`);
}
