/** This file sets up a Ceph cluster from Debian's packages on the lab's three nodes, with Ceph's own systemd units and timeouts. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { z } from 'zod';
import { LabCluster } from '../../cluster/lab-cluster.ts';
import { pollUntil } from '../../hosts/ssh.ts';
import { cephPackages } from './packages.ts';
import type { LabRun } from '../../isolation/lab-run.ts';

interface CephDaemon {
  readonly type: 'mon' | 'mgr' | 'osd' | 'mds';
  readonly id: string;
  readonly node: string;
}

const osdNodes = ['pve1', 'pve2', 'pve3', 'pve3'];

export const cephDaemons: readonly CephDaemon[] = [
  ...['pve1', 'pve2', 'pve3'].map((node) => ({ type: 'mon' as const, id: node, node })),
  ...['pve2', 'pve3'].map((node) => ({ type: 'mgr' as const, id: node, node })),
  ...osdNodes.map((node, id) => ({ type: 'osd' as const, id: String(id), node })),
  ...['pve2', 'pve3'].map((node) => ({ type: 'mds' as const, id: node, node })),
];

export function getDaemonUnit({ type, id }: CephDaemon): string {
  return `ceph-${type}@${id}.service`;
}

const fsid = '5e1f0c3a-7b2d-4c6e-9a10-0123456789ab';
export const adminKeyringPath = '/etc/pve/priv/ceph.client.admin.keyring';

/** A host that returned sooner would be back before the monitors have noticed that it was gone. */
const firmwareMs = 20_000;

/** Boots three nodes and returns when Ceph is healthy, with the pool `guests` and a CephFS that has a standby. */
export async function startCephCluster(labRun: LabRun): Promise<LabCluster> {
  const cluster = await LabCluster.make({ suite: 'trixie', nodes: 3, firmwareMs, extraPackages: cephPackages }, labRun);
  await cluster.start();
  await Promise.all(cluster.nodes.map(({ name }) => configureNode(cluster, name)));
  await runScript(cluster, 'pve1', formatBootstrapScript(cluster));
  const createDaemons = (daemons: readonly CephDaemon[]) =>
    Promise.all(daemons.map((daemon) => runScript(cluster, daemon.node, formatCreateDaemonScript(daemon))));
  await createDaemons(cephDaemons.filter(({ type }) => type === 'mon'));
  await runScript(cluster, 'pve1', createManagerPoolScript);
  await createDaemons(cephDaemons.filter(({ type }) => type !== 'mon'));
  await runScript(cluster, 'pve1', createPoolsScript);
  await waitForHealthyCeph(cluster);
  return cluster;
}

const statusSchema = z.object({
  health: z.object({ status: z.string() }),
  quorum_names: z.array(z.string()),
  osdmap: z.object({ num_up_osds: z.number() }),
  pgmap: z.object({ num_pgs: z.number(), pgs_by_state: z.array(z.object({ state_name: z.string(), count: z.number() })) }),
  mgrmap: z.object({ available: z.boolean(), num_standbys: z.number() }),
  fsmap: z.object({ by_rank: z.array(z.object({ status: z.string() })), 'up:standby': z.number() }),
});

/** Waits until all daemons have joined, every placement group is clean, and Ceph reports HEALTH_OK. */
export async function waitForHealthyCeph(cluster: LabCluster): Promise<void> {
  const isHealthy = async () => {
    const { exitCode, stdout } = await cluster.ssh.try(cluster.node('pve1').address, 'ceph status --format json', 20_000);
    if (exitCode !== 0) return undefined;
    const { health, quorum_names: quorum, osdmap, pgmap, mgrmap, fsmap } = statusSchema.parse(JSON.parse(stdout));
    const conditions = [
      health.status === 'HEALTH_OK',
      quorum.length === cluster.nodes.length,
      osdmap.num_up_osds === osdNodes.length,
      pgmap.num_pgs > 0 && pgmap.pgs_by_state.every(({ state_name: state }) => state.startsWith('active+clean')),
      mgrmap.available && mgrmap.num_standbys === 1,
      fsmap.by_rank[0]?.status === 'up:active' && fsmap['up:standby'] === 1,
    ];
    return conditions.every(Boolean) ? true : undefined;
  };
  try {
    await pollUntil('a healthy Ceph cluster', 300_000, isHealthy, 2_000);
  } catch (error) {
    console.log(
      (
        await cluster.ssh.try(
          cluster.node('pve1').address,
          'ceph status; ceph health detail; ceph tell mds.cephfs:0 dump_blocked_ops',
          20_000,
        )
      ).stdout,
    );
    throw error;
  }
}

/** Returns ceph.conf. Apart from sizes that suit one small machine, it has what `pveceph init` writes. */
export function formatCephConf({ nodes }: LabCluster): string {
  return `[global]
\tauth_client_required = cephx
\tauth_cluster_required = cephx
\tauth_service_required = cephx
\tcluster_network = 10.99.0.0/24
\tfsid = ${fsid}
\tmon_host = ${nodes.map(({ address }) => address).join(' ')}
\tms_bind_ipv4 = true
\tms_bind_ipv6 = false
\tosd_pool_default_min_size = 2
\tosd_pool_default_size = 3
\tpublic_network = 10.99.0.0/24

[client]
\tkeyring = /etc/pve/priv/$cluster.$name.keyring

[mon]
\tauth_allow_insecure_global_id_reclaim = false
\tmon_data_avail_warn = 6
\tmgr_initial_modules = iostat

[osd]
\tbluestore_block_size = 4294967296
\tosd_mclock_skip_benchmark = true
\tosd_memory_target = 939524096

[mds]
\tkeyring = /var/lib/ceph/mds/ceph-$id/keyring
`;
}

async function configureNode(cluster: LabCluster, node: string): Promise<void> {
  // Each host needs its own copy, because the top level of /etc/pve is not shared in the lab.
  await runScript(
    cluster,
    node,
    `cat >/etc/pve/ceph.conf <<'END'\n${formatCephConf(cluster)}END\nln -s /etc/pve/ceph.conf /etc/ceph/ceph.conf`,
  );
  // Debian 13's bcrypt cannot be imported by the manager's sub-interpreters, which breaks every module. Only the dashboard uses it.
  await writeFile(join(cluster.node(node).host.root, 'usr/lib/python3/dist-packages/bcrypt/__init__.py'), '');
  // This unit of nvme-cli needs a kernel module, so it fails in a container.
  await runScript(cluster, node, 'systemctl mask nvmf-autoconnect.service; systemctl reset-failed');
}

/** Returns a script that creates the first keys and the monitor map in /etc/pve/priv, which all nodes share. */
function formatBootstrapScript({ nodes }: LabCluster): string {
  const monitors = nodes.map(({ name, address }) => `--addv ${name} '[v2:${address}:3300,v1:${address}:6789]'`);
  return `cd /etc/pve/priv
ceph-authtool --create-keyring ${adminKeyringPath} --gen-key -n client.admin --cap mon 'allow *' --cap osd 'allow *' --cap mds 'allow *' --cap mgr 'allow *'
ceph-authtool --create-keyring ceph.mon.keyring --gen-key -n mon. --cap mon 'allow *'
ceph-authtool ceph.mon.keyring --import-keyring ${adminKeyringPath}
monmaptool --create --fsid ${fsid} ${monitors.join(' ')} ceph.monmap`;
}

/** Returns a script that creates the daemon's key and data folder, and then enables and starts its unit. */
function formatCreateDaemonScript(daemon: CephDaemon): string {
  const { type, id } = daemon;
  const folder = `/var/lib/ceph/${type}/ceph-${id}`;
  const initialize = {
    mon: `ceph-mon --mkfs -i ${id} --monmap /etc/pve/priv/ceph.monmap --keyring /etc/pve/priv/ceph.mon.keyring`,
    mgr: `ceph auth get-or-create mgr.${id} mon 'allow profile mgr' osd 'allow *' mds 'allow *' -o ${folder}/keyring`,
    mds: `ceph auth get-or-create mds.${id} mon 'allow profile mds' mgr 'allow profile mds' osd 'allow rwx' mds 'allow *' -o ${folder}/keyring`,
    osd: `uuid=$(uuidgen) key=$(ceph-authtool --gen-print-key)
printf '{"cephx_secret": "%s"}' "$key" | ceph osd new "$uuid" ${id} -i -
printf '[osd.${id}]\\nkey = %s\\n' "$key" >${folder}/keyring
ceph-osd --mkfs -i ${id} --osd-uuid "$uuid"`,
  }[type];
  return `mkdir -p ${folder}
${initialize}
chown -R ceph: ${folder} /var/log/ceph
systemctl enable --now ceph-${type}.target ${getDaemonUnit(daemon)}`;
}

/** A new manager creates this pool itself, but it may restart halfway through and leave a permanent health warning. */
const createManagerPoolScript = `ceph osd pool create .mgr 1 --autoscale-mode off --yes-i-really-mean-it
ceph osd pool application enable .mgr mgr`;

/** The autoscaler is off, because it would move data at random moments of a measurement. */
const createPoolsScript = `for pool in guests cephfs_data cephfs_metadata; do ceph osd pool create $pool 16 --autoscale-mode off; done
ceph osd pool application enable guests rbd
ceph fs new cephfs cephfs_metadata cephfs_data`;

function runScript(cluster: LabCluster, node: string, script: string): Promise<string> {
  return cluster.ssh.run(cluster.node(node).address, `set -e\n${script}`, 300_000);
}
