/**
 * The self-check tests the lab without proxroll. It exercises hosts, ssh, apt, corosync, reboots and faults, and prints how
 * long each takes.
 */
import assert from 'node:assert/strict';
import { LabCluster } from '../cluster/lab-cluster.ts';
import { setLinkCut, setNodeFrozen, restoreNodePower, cutNodePower } from '../cluster/faults.ts';
import { getKernelRelease } from '../packages/proxmox-packages.ts';
import { pollUntil } from '../hosts/ssh.ts';
import { attachSimulatedCluster, buildDefaultGuests } from '../cluster/simulated-cluster.ts';
import type { LabNode } from '../cluster/lab-cluster.ts';
import type { LabRun } from '../isolation/lab-run.ts';
import type { Suite } from '../suite.ts';

/**
 * Runs the self-check.
 *
 * @throws Error if an assertion fails or a wait times out.
 */
export async function runLabSelfCheck(labRun: LabRun, suite: Suite, nodes: number): Promise<void> {
  const logPassed = startStopwatch();
  const cluster = await LabCluster.make({ suite, nodes, firmwareMs: 500 }, labRun);
  logPassed(`repository, layer and ${nodes} ${suite} hosts made`);
  await cluster.start();
  logPassed('booted: ssh answers, corosync has all votes on every host');
  await assertSshBetweenAllNodes(cluster);
  logPassed('ssh from every host to every host, by the known_hosts file of each node');

  const node = cluster.nodes.at(-1);
  assert(node !== undefined);
  logPassed(`upgrade published and seen by apt: ${await assertUpgradeIsOffered(cluster, node)}`);
  await cluster.ssh.run(node.address, 'DEBIAN_FRONTEND=noninteractive apt-get -q -y dist-upgrade', 120_000);
  assert.equal(await cluster.ssh.run(node.address, 'dpkg --audit'), '');
  logPassed(`${node.name} upgraded`);
  await assertRebootWorks(cluster, node);
  assert.equal((await cluster.ssh.run(node.address, 'uname -r')).trim(), getKernelRelease(suite, 'v2'));
  logPassed(`${node.name} rebooted: new boot id, new kernel, member again`);

  const world = await attachSimulatedCluster(cluster, buildDefaultGuests(nodes));
  if (nodes > 1) {
    const move = await cluster.ssh.run(node.address, `qm migrate ${100 + nodes * 10 - 9} pve1 --online 1`);
    assert.match(move, /migration finished successfully/);
    assert.equal(world.guest(100 + nodes * 10 - 9).node, 'pve1');
    logPassed(`a VM of the simulated cluster moved from ${node.name} to pve1`);
  }
  if (nodes > 2) await assertFaultsWork(cluster, node, logPassed);
  assert.equal((await cluster.ssh.run(node.address, 'systemctl is-system-running')).trim(), 'running');
  assert.equal((await cluster.ssh.run(node.address, 'timedatectl show --property=NTPSynchronized --value')).trim(), 'yes');
  logPassed('no failed unit');
}

async function assertSshBetweenAllNodes(cluster: LabCluster): Promise<void> {
  for (const from of cluster.nodes) {
    for (const to of cluster.nodes) {
      const known = `/etc/pve/nodes/${to.name}/ssh_known_hosts`;
      const options = `-o BatchMode=yes -o HostKeyAlias=${to.name} -o UserKnownHostsFile=${known} -o GlobalKnownHostsFile=none`;
      assert.equal((await cluster.ssh.run(from.address, `ssh ${options} root@${to.address} -- hostname`)).trim(), to.name);
    }
  }
}

async function assertUpgradeIsOffered(cluster: LabCluster, { address }: LabNode): Promise<string> {
  await cluster.repository.publish('v2');
  const simulated = await cluster.ssh.run(address, 'apt-get -q --error-on=any update >/dev/null && apt-get -s dist-upgrade');
  assert.match(simulated, /^Inst pve-manager \[/m);
  assert.match(simulated, /^Inst proxmox-kernel-[\d.-]+-pve-signed \(/m);
  assert.doesNotMatch(simulated, /^Remv/m);
  return /^\d+ upgraded.*$/m.exec(simulated)?.[0] ?? '';
}

async function assertRebootWorks(cluster: LabCluster, { name, address }: LabNode): Promise<void> {
  const before = cluster.record.boots(name);
  await cluster.ssh.try(address, 'systemctl reboot');
  await waitForBootCount(cluster, name, before.length + 1);
  await cluster.whole(cluster.node(name), 60_000);
  assert.notEqual(cluster.record.boots(name).at(-1)?.bootId, before.at(-1)?.bootId);
}

async function assertFaultsWork(cluster: LabCluster, node: LabNode, logPassed: (what: string) => void): Promise<void> {
  const others = cluster.nodes.length - 1;
  await setLinkCut(node, true);
  await waitForMemberCount(cluster, others);
  assert.equal((await cluster.ssh.try(node.address, 'true')).exitCode, 255);
  logPassed(`link of ${node.name} cut, noticed by the others`);
  await setLinkCut(node, false);
  await cluster.whole(node, 60_000);
  logPassed('healed, member again');

  await setNodeFrozen(node, true);
  await waitForMemberCount(cluster, others);
  logPassed(`${node.name} frozen, noticed`);
  await setNodeFrozen(node, false);
  await cluster.whole(node, 60_000);
  logPassed('thawed, member again');

  const boots = cluster.record.boots(node.name).length;
  await cutNodePower(node);
  await waitForMemberCount(cluster, others);
  logPassed(`plug of ${node.name} pulled, noticed`);
  restoreNodePower(node);
  await waitForBootCount(cluster, node.name, boots + 1);
  await cluster.whole(node, 60_000);
  logPassed('plugged in, member again');
}

async function waitForBootCount(cluster: LabCluster, host: string, times: number): Promise<void> {
  await pollUntil(`boot ${times} of ${host}`, 60_000, () => Promise.resolve(cluster.record.boots(host).length >= times ? true : undefined));
}

async function waitForMemberCount(cluster: LabCluster, members: number): Promise<void> {
  await pollUntil(`${members} members as seen by pve1`, 60_000, () =>
    Promise.resolve(cluster.record.quorumOn('pve1')?.members.length === members ? true : undefined),
  );
}

/** Returns a function that prints a message together with the time since its previous call. */
function startStopwatch(): (what: string) => void {
  let last = Date.now();
  return (what) => {
    console.log(`${((Date.now() - last) / 1000).toFixed(1).padStart(6)} s  ${what}`);
    last = Date.now();
  };
}
