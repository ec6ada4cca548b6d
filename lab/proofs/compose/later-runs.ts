/** Updates one project again and again, and at last under an engine whose program has been replaced. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { LabCluster } from '../../cluster/lab-cluster.ts';
import { captureAsOperator } from '../../operator/terminal.ts';
import { createVerdict, type Verdict } from '../../verification/verdict.ts';
import { scripts } from './cases.ts';
import type { DockerGuest } from './docker-guest.ts';

/** @param guest - Its project `second` has had its first update. */
export async function verifyLaterRuns(guest: DockerGuest, cluster: LabCluster): Promise<readonly Verdict[]> {
  const config = {
    guests: { policy: { all: 'shutdown' }, patch: { unpulled: { update: 'recipe:docker-compose /opt/second', snapshot: false } } },
  };
  await writeFile(join(cluster.node('pve1').host.root, 'etc/proxroll/config.yaml'), JSON.stringify(config));
  const run = async (): Promise<string> => {
    const { stdout, stderr } = await captureAsOperator(cluster, 'proxroll run --yes unpulled');
    return `${stdout}${stderr}`.replaceAll(/\s+/g, ' ');
  };
  const describeGuest = async (): Promise<string> => {
    const container = (await guest.listContainers()).get('second-app-1');
    return `${container?.state} ${container?.version}, untagged: ${(await guest.listUntaggedImages()).join()}, boots: ${guest.system.boots}`;
  };
  const expect = (requirement: string, found: string, wanted: string): Verdict =>
    createVerdict(requirement, found.includes(wanted) ? [] : [found]);

  await guest.run("tar -C /srv/image -c . | docker import --change 'LABEL version=foreign' -");
  for (const version of ['3', '4', '5', '6']) {
    await guest.publish('app', version, scripts.serve);
    await run();
  }
  const verdicts = [
    expect("five updates leave no old image, and keep the owner's", await describeGuest(), 'running 6, untagged: foreign, boots: 1'),
    expect('a run without a new image says so', await run(), '(unchanged)'),
  ];
  await guest.publish('app', '7', scripts.serve);
  await guest.run('cd /usr/bin && cp containerd containerd.new && mv containerd.new containerd');
  return [
    ...verdicts,
    expect('the recipe declines under a replaced engine', await run(), 'needs a restart first'),
    expect('the guest is then restarted with its old container', await describeGuest(), 'running 6, untagged: foreign, boots: 2'),
  ];
}
