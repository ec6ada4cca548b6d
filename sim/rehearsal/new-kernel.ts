/** Implements `proxroll rehearse --new-kernel`, so that a cluster with nothing pending can try its reboots. */
import { findNewestProxmoxKernel } from '../../src/model/kernels/kernel-waits.ts';
import { omitUndefined } from '../../src/model/omit-undefined.ts';
import { buildKernelPackageSpec, getKernelOfPackage } from '../packages/apt-state.ts';
import type { NodeSpec } from '../world/spec.ts';
import { planSimulatedCluster } from './compare-plans.ts';
import type { RehearsalSetup } from './rehearse.ts';

/** The copy has been compared with the real cluster before this change, so the invented kernel is no difference. */
export async function assumeNewKernel(setup: RehearsalSetup): Promise<RehearsalSetup> {
  const { world } = setup.scenario;
  const nodes = Object.fromEntries(Object.entries(world.nodes).map(([name, node]) => [name, offerNextKernel(node)]));
  const scenario = { ...setup.scenario, world: { ...world, nodes } };
  const start = omitUndefined({ startMs: setup.real?.cluster.takenAtMs });
  const { cluster, findings, plan } = await planSimulatedCluster({ ...scenario, ...start }, setup.config);
  const assumption = 'the real next kernel; a node that has none pending gets an invented one of its series';
  return { ...setup, scenario, cluster, findings, plan, missing: [...setup.missing, assumption] };
}

function offerNextKernel(node: NodeSpec): NodeSpec {
  const { kernel = '', kernels = [], pending = [], installed = {} } = node;
  const newest = findNewestProxmoxKernel([kernel, ...kernels]);
  if (newest === undefined || pending.some(({ name }) => getKernelOfPackage(name) !== undefined)) return node;
  const next = newest.replace(/-(\d+)-/, (_, build: string) => `-${Number(build) + 1}-`);
  const image = buildKernelPackageSpec(next);
  // Without its headers, DKMS could not build the node's drivers for it.
  const headers = `proxmox-headers-${newest}` in installed ? [{ name: `proxmox-headers-${next}`, to: image.to }] : [];
  return { ...node, pending: [...pending, image, ...headers] };
}
