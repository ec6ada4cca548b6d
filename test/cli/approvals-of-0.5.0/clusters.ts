/**
 * Clusters whose nodes release 0.5.0 planned differently. Copy this file into a checkout of that release and run
 * `node --import tsx test/cli/approvals-of-0.5.0/clusters.ts` there to write the approvals beside it.
 */
import { writeFileSync } from 'node:fs';
import { pathToFileURL } from 'node:url';
import { packageSets, threeNodeWorld } from '../../../sim/world/presets.ts';
import type { NodeSpec, WorldSpec } from '../../../sim/world/spec.ts';
import { SimulatedProgram } from '../simulated-program.ts';

const GiB = 2 ** 30;
const manager = { name: 'pve-manager', to: '9.1.2' };
const corosync = { name: 'corosync', from: '3.1.9-pve2', to: '3.1.10-pve1' };
const newKernel = '7.0.14-30-pve';
const old: NodeSpec = { pending: packageSets['release-9.3'] ?? [], newKernel };

function buildHaWorld(node: NodeSpec): Partial<WorldSpec> {
  return {
    nodes: { pve1: { ...node, files: { '/root/hook': '#!/bin/sh' } }, pve2: node, pve3: node },
    guests: {
      101: { kind: 'qemu', name: 'erp', on: 'pve2', memoryBytes: 2 * GiB, ha: { state: 'started' } },
      102: { kind: 'qemu', name: 'files', on: 'pve3', memoryBytes: 8 * GiB },
      110: { kind: 'lxc', name: 'web', on: 'pve2', memoryBytes: GiB },
      111: { kind: 'lxc', name: 'wiki', on: 'pve3', memoryBytes: GiB },
    },
  };
}

export const hookConfig = 'hooks: { notify: { for: guests, before: [/root/hook] }, monitor: { for: nodes, before: [/root/hook] } }';

const clusters = {
  'ha-services': { world: buildHaWorld({ pending: [manager] }), config: hookConfig },
  'drain-always': { world: buildHaWorld({ pending: [manager] }), config: 'drain: always' },
  corosync: { world: buildHaWorld({ pending: [manager, corosync] }), config: '' },
  'mixed-versions': {
    world: { nodes: { pve1: old, pve2: old, pve3: { installed: { 'pve-manager': '9.3.1', 'pve-qemu-kvm': '11.1.3-1' }, newKernel } } },
    config: '',
  },
} as const satisfies Record<string, { world: Partial<WorldSpec>; config: string }>;

export type ClusterName = keyof typeof clusters;

export function createCluster(name: ClusterName, config: string = clusters[name].config): Promise<SimulatedProgram> {
  const world = { ...threeNodeWorld, ...clusters[name].world };
  return SimulatedProgram.make({ world, ownNode: 'pve1', config: `timer: approved-plans\n${config}\n` });
}

if (import.meta.url === pathToFileURL(process.argv[1] ?? '').href)
  for (const name of Object.keys(clusters) as ClusterName[]) {
    const program = await createCluster(name);
    const { exit, out, err } = await program.calls(['approve', '--yes']);
    if (exit !== 0) throw new Error(`${name} was not approved: ${out}${err}`);
    const files = [...program.disk.files].filter(([path]) => /^(approved\.json|plans\/)/.test(path)).sort();
    writeFileSync(new URL(`${name}.json`, import.meta.url), `${JSON.stringify(Object.fromEntries(files), null, 2)}\n`);
  }
