/** This file sets up the cluster for a fault proof: three booted nodes with guests, proxroll on pve1, and pending upgrades. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { LabCluster } from '../../cluster/lab-cluster.ts';
import { installProxroll, publishUpgrade } from '../../operator/install.ts';
import { getFirstNodeAddress } from '../../operator/terminal.ts';
import { attachSimulatedCluster, buildDefaultGuests } from '../../cluster/simulated-cluster.ts';
import type { GuestSpec } from '../../../sim/world/spec.ts';
import type { World } from '../../../sim/world/world.ts';
import type { LabNode } from '../../cluster/lab-cluster.ts';
import type { LabRun } from '../../isolation/lab-run.ts';

export interface FaultProofOptions {
  readonly labRun: LabRun;
  /** The path of the proxroll package. */
  readonly deb: string;
  /** The seed that chooses the random moments at which faults are injected. */
  readonly seed: number;
}

export interface ClusterFixture {
  readonly cluster: LabCluster;
  readonly world: World;
  /** The time at which the cluster was fully up, before the proof changed anything. */
  readonly beganMs: number;
  /** The node that runs proxroll. */
  readonly carrier: LabNode;
}

export interface ClusterFixtureOptions {
  /** The lines of /etc/proxroll/config.yaml. By default the file is not written. */
  readonly config?: readonly string[];
  /** Whether the nodes have pending upgrades from the start. */
  readonly upgrade?: boolean;
  /** The guests by VMID. By default every node has some. */
  readonly guests?: Readonly<Record<number, GuestSpec>>;
}

export async function createClusterFixture(
  plan: FaultProofOptions,
  { config, upgrade = true, guests = buildDefaultGuests(3) }: ClusterFixtureOptions = {},
): Promise<ClusterFixture> {
  const cluster = await LabCluster.make({ suite: 'trixie', nodes: 3, firmwareMs: 2_000 }, plan.labRun);
  await cluster.start();
  const world = await attachSimulatedCluster(cluster, guests);
  const beganMs = Date.now();
  await installProxroll(cluster, { deb: plan.deb });
  if (upgrade) await publishUpgrade(cluster);
  const fixture = { cluster, world, beganMs, carrier: cluster.node('pve1') };
  if (config !== undefined) await writeProxrollConfig(fixture, config);
  return fixture;
}

export async function writeProxrollConfig({ cluster }: ClusterFixture, lines: readonly string[], node = 'pve1'): Promise<void> {
  await writeFile(join(cluster.node(node).host.root, 'etc/proxroll/config.yaml'), lines.map((line) => `${line}\n`).join(''));
  console.log(`\n/etc/proxroll/config.yaml on ${node}:\n${lines.map((line) => `  ${line}`).join('\n')}`);
}

/**
 * Runs a shell command on the node that runs proxroll and returns its stdout.
 *
 * @throws Error if the command fails.
 */
export function runOnOwnNode({ cluster }: ClusterFixture, script: string): Promise<string> {
  return cluster.ssh.run(getFirstNodeAddress(cluster), script, 60_000);
}

/** Prints a line about what the lab is doing, with the time since the cluster came up. */
export function logWithElapsedTime({ beganMs }: Pick<ClusterFixture, 'beganMs'>, text: string): void {
  console.log(`  ! ${((Date.now() - beganMs) / 1000).toFixed(1).padStart(6)} s  ${text}`);
}
