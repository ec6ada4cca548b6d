/** What must hold on the hosts once the run is over, asked of them rather than read from their records. */
import { readPackageChanges } from './evidence.ts';
import { getFirstNodeAddress } from '../operator/terminal.ts';
import { runServiceToEnd } from '../operator/service.ts';
import { createVerdict } from './verdict.ts';
import type { World } from '../../sim/world/world.ts';
import type { LabCluster } from '../cluster/lab-cluster.ts';
import type { RunEvidence, Verdict } from './verdict.ts';

/** What was borrowed must be back. */
export async function verifyTemporaryChangesReverted(cluster: LabCluster): Promise<readonly Verdict[]> {
  const lock = await cluster.ssh.run(getFirstNodeAddress(cluster), 'ls /etc/pve/priv/lock');
  const verdicts = [
    createVerdict(
      'the lock of the cluster was given back',
      lock.split('\n').filter((name) => name === 'proxroll'),
    ),
  ];
  if (cluster.nodes.length === 1) return verdicts;
  const manager = await cluster.ssh.run(getFirstNodeAddress(cluster), 'pvesh get /cluster/ha/status/manager_status --output-format json');
  return [...verdicts, createVerdict('no node is left in HA maintenance', manager.match(/"pve\d":"maintenance"/g) ?? [])];
}

/** A second run right after must find nothing to do and touch nothing. */
export async function verifySecondRunIsIdle(cluster: LabCluster, world: World, evidence: RunEvidence): Promise<readonly Verdict[]> {
  const factsBefore = world.log.entries.length;
  await runServiceToEnd(cluster);
  const said = await cluster.ssh.run(getFirstNodeAddress(cluster), 'journalctl -u proxroll --no-pager --output=cat --lines=20');
  const changes = await readPackageChanges(cluster);
  const boots = cluster.nodes.filter(({ name }) => cluster.record.boots(name).length !== evidence.boots.get(name)?.length);
  const facts = world.log.entries.slice(factsBefore).filter(({ isPrinted }) => isPrinted);
  return [
    createVerdict('a second run says that there is nothing to do', /nothing to do/.test(said) ? [] : [said]),
    createVerdict('a second run touches nothing', [
      ...changes.slice(evidence.changes.length).map(({ host, name }) => `${name} on ${host}`),
      ...boots.map(({ name }) => `${name} rebooted`),
      ...facts.map(({ subject, text }) => `${subject} ${text}`),
    ]),
  ];
}

/** With another ssh user, root's key must open nothing: else the run could have used it. */
export async function verifyRootLoginRefused(cluster: LabCluster): Promise<Verdict> {
  const tried = await Promise.all(
    cluster.nodes
      .slice(1)
      .map(({ name }) => cluster.ssh.try(getFirstNodeAddress(cluster), `ssh -o BatchMode=yes -o HostKeyAlias=${name} root@${name} true`)),
  );
  return createVerdict(
    'root cannot log in to the other nodes',
    tried.filter(({ stderr }) => !stderr.includes('Permission denied')).map(({ stderr }) => stderr),
  );
}
