/** This file runs a machine outside the cluster that writes to a Ceph pool and to CephFS several times a second. */
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { getHostAddress } from '../../hosts/network.ts';
import { pollUntil } from '../../hosts/ssh.ts';
import { buildMachineLayers, createStandaloneHost } from '../patching/systems.ts';
import { prepareBaseFileSystem } from '../../rootfs.ts';
import { prepareTools } from '../../tools.ts';
import { createVerdict, type Verdict } from '../../verification/verdict.ts';
import { adminKeyringPath, formatCephConf } from './ceph-cluster.ts';
import { cephPackages } from './packages.ts';
import type { LabCluster } from '../../cluster/lab-cluster.ts';
import type { LabHost } from '../../hosts/lab-host.ts';
import type { LabRun } from '../../isolation/lab-run.ts';
import type { Interval } from '../../verification/evidence.ts';

const writeTargets = ['pool', 'cephfs'] as const;
export type WriteTarget = (typeof writeTargets)[number];

const hostIndex = 41;
const address = getHostAddress(hostIndex);

export class CephWritingClient {
  private constructor(
    private readonly cluster: LabCluster,
    private readonly host: LabHost,
  ) {}

  /** Boots the machine and returns when its first writes have been acknowledged. */
  static async start(cluster: LabCluster, labRun: LabRun): Promise<CephWritingClient> {
    const base = await prepareBaseFileSystem(cluster.plan.suite, await prepareTools(), cephPackages);
    const program = { path: '/usr/bin/ceph-client', text: await readFile(new URL('client.py', import.meta.url), 'utf8'), executable: true };
    const software = { name: 'ceph-client', packages: [{ name: 'ceph-client', version: '1', files: [program] }], enabled: [] };
    const layers = await buildMachineLayers(base, cluster, labRun, software);
    const host = await createStandaloneHost({ name: 'client', index: hostIndex, layers, binds: [] }, labRun);
    await writeFile(join(host.root, 'etc/ceph/ceph.conf'), formatCephConf(cluster));
    await mkdir(dirname(join(host.root, adminKeyringPath)));
    await writeFile(join(host.root, adminKeyringPath), await cluster.ssh.run(cluster.node('pve1').address, `cat ${adminKeyringPath}`));
    host.powerOn();
    await cluster.ssh.booted(host.name, address);
    for (const target of writeTargets) {
      await cluster.ssh.run(address, `touch ${getLogPath(target)} && systemd-run --unit=write-${target} ceph-client write ${target}`);
    }
    const client = new CephWritingClient(cluster, host);
    await client.waitForNewWrites();
    return client;
  }

  /** Returns the start and end of every acknowledged write. */
  async readWrites(target: WriteTarget): Promise<readonly Interval[]> {
    const lines = (await readFile(join(this.host.root, getLogPath(target)), 'utf8')).split('\n').slice(0, -1);
    return lines.map((line) => {
      const [, fromMs, toMs] = line.split(' ');
      return { fromMs: Number(fromMs), toMs: Number(toMs) };
    });
  }

  /**
   * Waits until both writers have completed a write that started after this call. A write is logged only when it ends, so call
   * this before measuring stalls.
   *
   * @throws Error if a writer has failed or is still blocked after two minutes.
   */
  async waitForNewWrites(): Promise<void> {
    const nowMs = Date.now();
    for (const target of writeTargets) {
      const findNewWrite = async () => (await this.readWrites(target)).find(({ fromMs }) => fromMs > nowMs);
      await pollUntil(`a new write of the client to ${target}`, 120_000, findNewWrite, 500).catch(async (error: unknown) => {
        console.log(await this.cluster.ssh.run(address, `journalctl --no-pager --lines=30 --unit=write-${target}`));
        throw error;
      });
    }
  }

  /** Stops writing, and reads every acknowledged write back over a new connection, so that no cache can hide a loss. */
  async stopAndVerify(): Promise<readonly Verdict[]> {
    await this.waitForNewWrites();
    const verdicts: Verdict[] = [];
    for (const target of writeTargets) {
      const output = await this.cluster.ssh.run(address, `systemctl stop write-${target} && ceph-client verify ${target}`, 600_000);
      const { length } = await this.readWrites(target);
      verdicts.push(createVerdict(`${target}: all ${length} acknowledged writes are intact`, output.split('\n').slice(0, -1)));
    }
    return verdicts;
  }
}

function getLogPath(target: WriteTarget): string {
  return `/var/log/proxroll-lab/writes-${target}.log`;
}
