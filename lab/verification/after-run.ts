/** These checks query the live hosts after a run, instead of reading their logs. */
import { readPackageChanges } from './evidence.ts';
import { getFirstNodeAddress } from '../operator/terminal.ts';
import { runServiceToEnd } from '../operator/service.ts';
import { createVerdict } from './verdict.ts';
import type { World } from '../../sim/world/world.ts';
import type { LabCluster } from '../cluster/lab-cluster.ts';
import type { RunEvidence, Verdict } from './verdict.ts';

/** Verifies that the cluster lock is released and that no node is left in HA maintenance. */
export async function verifyTemporaryChangesReverted(cluster: LabCluster): Promise<readonly Verdict[]> {
  const lock = await cluster.ssh.run(getFirstNodeAddress(cluster), 'ls /etc/pve/priv/lock');
  const verdicts = [
    createVerdict(
      'the cluster lock was released',
      lock.split('\n').filter((name) => name === 'proxroll'),
    ),
  ];
  if (cluster.nodes.length === 1) return verdicts;
  const manager = await cluster.ssh.run(getFirstNodeAddress(cluster), 'pvesh get /cluster/ha/status/manager_status --output-format json');
  return [...verdicts, createVerdict('no node is left in HA maintenance', manager.match(/"pve\d":"maintenance"/g) ?? [])];
}

/** Verifies that a second run changes nothing, and gives this reason. */
export async function verifySecondRunIsIdle(
  cluster: LabCluster,
  world: World,
  evidence: RunEvidence,
  reason = 'nothing to do',
): Promise<readonly Verdict[]> {
  const factsBefore = world.log.entries.length;
  await runServiceToEnd(cluster);
  const output = await cluster.ssh.run(getFirstNodeAddress(cluster), 'journalctl -u proxroll --no-pager --output=cat --lines=20');
  const changes = await readPackageChanges(cluster);
  const boots = cluster.nodes.filter(({ name }) => cluster.record.boots(name).length !== evidence.boots.get(name)?.length);
  const facts = world.log.entries.slice(factsBefore).filter(({ isPrinted }) => isPrinted);
  return [
    createVerdict(`a second run says "${reason}"`, output.includes(reason) ? [] : [output]),
    createVerdict('a second run touches nothing', [
      ...changes.slice(evidence.changes.length).map(({ host, name }) => `${name} on ${host}`),
      ...boots.map(({ name }) => `${name} rebooted`),
      ...facts.map(({ subject, text }) => `${subject} ${text}`),
    ]),
  ];
}

/** Verifies that root cannot log in to the peers, which proves that the run really used the configured ssh user. */
export async function verifyRootLoginRefused(cluster: LabCluster): Promise<Verdict> {
  const result = await Promise.all(
    cluster.nodes
      .slice(1)
      .map(({ name }) => cluster.ssh.try(getFirstNodeAddress(cluster), `ssh -o BatchMode=yes -o HostKeyAlias=${name} root@${name} true`)),
  );
  return createVerdict(
    'root cannot log in to the other nodes',
    result.filter(({ stderr }) => !stderr.includes('Permission denied')).map(({ stderr }) => stderr),
  );
}
