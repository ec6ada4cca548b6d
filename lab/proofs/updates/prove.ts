/**
 * The `updates` proof follows CVEs from real package archives through two runs: from pending, to installed, to running. Only pve1 is
 * patched. pve2 is on hold and later unreachable, and pve3 is excluded; neither may ever look up to date.
 */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { LabRequest } from '../../cli/request.ts';
import { LabCluster } from '../../cluster/lab-cluster.ts';
import { attachSimulatedCluster } from '../../cluster/simulated-cluster.ts';
import { pollUntil } from '../../hosts/ssh.ts';
import type { LabRun } from '../../isolation/lab-run.ts';
import { installProxroll } from '../../operator/install.ts';
import { runServiceToEnd } from '../../operator/service.ts';
import { captureAsOperator, getFirstNodeAddress, runAsOperatorOrThrow } from '../../operator/terminal.ts';
import { installFakePvedaemon } from '../page/fake-pvedaemon.ts';
import { createPageVisitor } from '../page/visitor.ts';
import { formatVerdicts, printHeading, printSection } from '../../verification/report.ts';
import { createVerdict, type Verdict } from '../../verification/verdict.ts';
import { buildProxmoxPackage, cveIds, daemonPath, listApplicationPackages, listKernelPackages } from './packages.ts';
import { verifyCodeCache, verifyShortWaits } from './short-waits.ts';

export async function proveUpdates(labRun: LabRun, { deb, suite }: LabRequest): Promise<readonly Verdict[]> {
  printHeading(`updates, ${suite}`);
  const cluster = await LabCluster.make({ suite, nodes: 3, firmwareMs: 2_000 }, labRun);
  await cluster.start();
  await attachSimulatedCluster(cluster, {});
  await installProxroll(cluster, { deb });
  await cluster.repository.add([buildProxmoxPackage('1.0-1')]);
  await cluster.repository.addToDebian(await listApplicationPackages('1.0-1'));
  const install = `apt-get -q update && apt-get -q -y install lab-daemon lab-tool lab-malformed pve-lab && systemd-run ${daemonPath} infinity`;
  await Promise.all(cluster.nodes.map(({ address }) => cluster.ssh.run(address, install)));
  // The nodes' package lists are not refreshed here, because the service must do that.
  await cluster.repository.add([buildProxmoxPackage('1.0-2'), ...listKernelPackages(suite)]);
  await cluster.repository.addToDebian(await listApplicationPackages('1.0-2'));
  const { root } = cluster.node('pve1').host;
  const configure = (reboot: string) =>
    writeFile(join(root, 'etc/proxroll/config.yaml'), `upgrade: security\nnodes: { pve3: { patch: false } }\nreboot: ${reboot}\n`);
  await configure('never');
  await installFakePvedaemon(cluster, root);
  await runAsOperatorOrThrow(cluster, 'proxroll hold pve2 && proxroll web on');

  const verdicts = [...(await verifyPending(cluster)), ...(await verifyShortWaits(cluster)), ...(await verifyInstalled(cluster))];
  await configure('when-needed');
  verdicts.push(...(await verifyRunning(cluster)), ...(await verifyUnreachable(cluster)), ...(await verifyCodeCache(cluster)));
  printSection('obligations', formatVerdicts(verdicts));
  return verdicts;
}

const refreshScript = 'systemctl start proxroll-updates.service';

async function verifyPending(cluster: LabCluster): Promise<readonly Verdict[]> {
  await runAsOperatorOrThrow(cluster, refreshScript);
  const details = await read(cluster, 'proxroll updates pve1');
  const states = await readFixStates(cluster);
  const views = await readViews(cluster);
  return [
    createVerdict(
      'the sandboxed service finds the pending CVEs, and no old one',
      findMissing(states, /^kernel pending, daemon pending, tool pending, old none$/),
    ),
    createVerdict(
      'a malformed changelog is unknown',
      findMissing(details, /lab-malformed: unknown: the changelog is not in Debian format/),
    ),
    createVerdict(
      'no download is left on the node',
      findMissing(await read(cluster, "find /var/cache/apt -name 'proxroll-*' -o -name '*1.0-2*'"), /^$/),
    ),
    createVerdict(
      'the held node shows its security updates and the hold',
      findWrongViews(views, 'pve2', 'security-updates', '4', /held by|it is on hold/),
    ),
    createVerdict('the excluded node shows its security updates and the exclusion', [
      ...findWrongViews(views, 'pve3', 'security-updates', '4', /[Ee]xcluded/),
      ...findMissing(views.terminal, /^pve3 +excluded +\d+ +4 /m),
    ]),
  ];
}

async function verifyInstalled(cluster: LabCluster): Promise<readonly Verdict[]> {
  const { phase } = await runServiceToEnd(cluster);
  const summary = await read(cluster, 'proxroll status --verbose');
  return [
    createVerdict("upgrade: security installs the fixes and Proxmox's packages, and says what it fixed and skipped", [
      ...findMissing(phase, /^finished$/),
      ...findMissing(
        summary,
        new RegExp(`1 CVE fixed on pve1: ${cveIds.tool} 2 CVEs still wait for a restart of pve1: ${cveIds.daemon}, ${cveIds.kernel}`),
      ),
      ...findMissing(summary, /1 update skipped by upgrade: security; .* lab-malformed could not be read/),
      ...findMissing(await read(cluster, 'dpkg-query -W lab-malformed pve-lab'), /^lab-malformed 1\.0-1 pve-lab 1\.0-2$/),
    ]),
    createVerdict(
      'without a restart, only the fix that no process uses is running',
      findMissing(await readFixStates(cluster), /^kernel installed, daemon installed, tool running, old none$/),
    ),
  ];
}

async function verifyRunning(cluster: LabCluster): Promise<readonly Verdict[]> {
  const { phase } = await runServiceToEnd(cluster);
  const report = await read(cluster, 'proxroll report --verbose');
  return [
    createVerdict('the run that reboots reports the CVEs as fixed', [
      ...findMissing(phase, /^finished$/),
      ...findMissing(report, new RegExp(`pve1 fixed;? ${cveIds.daemon}, ${cveIds.kernel}`)),
    ]),
    createVerdict(
      'after the reboot, every fix is running',
      findMissing(await readFixStates(cluster), /^kernel running, daemon running, tool running, old none$/),
    ),
  ];
}

async function verifyUnreachable(cluster: LabCluster): Promise<readonly Verdict[]> {
  // Stopping the service leaves open sessions alone, so this command still returns.
  await cluster.ssh.run(cluster.node('pve2').address, 'systemctl stop ssh.socket ssh.service');
  await runAsOperatorOrThrow(cluster, refreshScript);
  const views = await readViews(cluster);
  return [
    createVerdict(
      'the unreachable node is unknown, and has no count',
      findWrongViews(views, 'pve2', 'unknown', undefined, /does not answer|last seen: 4/),
    ),
  ];
}

/** Returns the output of a command on pve1 as one line. */
async function read(cluster: LabCluster, script: string): Promise<string> {
  return (await captureAsOperator(cluster, script)).stdout.replaceAll(/\s+/g, ' ').trim();
}

/** Returns the state of each CVE on pve1, as in `kernel pending, daemon installed`. */
async function readFixStates(cluster: LabCluster): Promise<string> {
  const states: string[] = [];
  for (const [name, id] of Object.entries(cveIds))
    states.push(`${name} ${/pve1 (pending|installed|running)/.exec(await read(cluster, `proxroll updates --cve ${id}`))?.[1] ?? 'none'}`);
  return states.join(', ');
}

interface Views {
  readonly terminal: string;
  readonly page: string;
  readonly metrics: string;
}

async function readViews(cluster: LabCluster): Promise<Views> {
  const visitor = createPageVisitor(getFirstNodeAddress(cluster), 'anna@pam');
  return {
    terminal: (await captureAsOperator(cluster, 'proxroll updates')).stdout,
    page: await pollUntil('the web page', 60_000, () => visitor.open('/')),
    metrics: (await captureAsOperator(cluster, "proxroll metrics | grep '^proxroll_update'")).stdout,
  };
}

/** @param security - The expected number of security updates in the metrics, or `undefined` if there must be no such sample. */
function findWrongViews(views: Views, node: string, status: string, security: string | undefined, reason: RegExp): readonly string[] {
  const words = node === 'pve3' ? ['excluded'] : status.split('-');
  // The terminal wraps long cells and notes, so only the first word of the status is on the node's line.
  const [terminalRow = ''] = new RegExp(`^${node} .*`, 'm').exec(views.terminal) ?? [];
  const [note = ''] = new RegExp(`^  ${node}: .*(\\n {3}.*)*`, 'm').exec(views.terminal) ?? [];
  const [, cells = ''] = new RegExp(`href="/machines/node/${node}"([^]*?)</tr>`).exec(views.page) ?? [];
  const row = cells.replaceAll(/<[^>]*>/g, ' ');
  const samples = views.metrics
    .split('\n')
    .filter((line) => line.includes(`machine="${node}"`))
    .join('\n');
  const count = /^proxroll_updates_security\{.*\} (\d+)$/m.exec(samples)?.[1];
  return [
    ...findMissing(terminalRow, new RegExp(`^${node} +${words[0] ?? ''}`)),
    ...findMissing(row, new RegExp(words.join(' '), 'i')),
    ...[note.replaceAll(/\s+/g, ' '), row].flatMap((text) => findMissing(text, reason)),
    ...findMissing(samples, new RegExp(`^proxroll_update_status\\{.*status="${status}"`, 'm')),
    ...(count === security ? [] : [`the metrics count ${count ?? 'no'} security updates`]),
  ];
}

function findMissing(text: string, expected: RegExp): readonly string[] {
  return expected.test(text) ? [] : [`${expected.source} is not in: ${text}`];
}
