/**
 * The `alertmanager` proof reboots three nodes that a real Prometheus watches, and records what a real Alertmanager sends. One node stays
 * off until the run has paused.
 */
import { cp, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { LabRequest } from '../../cli/request.ts';
import { restoreNodePower, setRebootDelay, stayOffAfterReboot } from '../../cluster/faults.ts';
import type { LabCluster } from '../../cluster/lab-cluster.ts';
import { getHostAddress } from '../../hosts/network.ts';
import { pollUntil } from '../../hosts/ssh.ts';
import type { LabRun } from '../../isolation/lab-run.ts';
import { readProxrollStatus, resumeAndAcceptSuspectKernel, resumeUntilFinished, skipRepair } from '../../operator/resume.ts';
import { runServiceToEnd } from '../../operator/service.ts';
import { captureAsOperator, runAsOperator } from '../../operator/terminal.ts';
import { buildMachineLayers, createStandaloneHost } from '../patching/systems.ts';
import { prepareBaseFileSystem } from '../../rootfs.ts';
import { prepareTools } from '../../tools.ts';
import { createClusterFixture, runOnOwnNode, writeProxrollConfig } from '../trouble/fixture.ts';
import { formatVerdicts, printHeading, printSection } from '../../verification/report.ts';
import { createVerdict, findMissingText, type Verdict } from '../../verification/verdict.ts';
import { unpackAlertingPackages } from './programs.ts';

const monitorIndex = 42;
const monitorAddress = getHostAddress(monitorIndex);

const exporterUnit = `[Service]
ExecStart=/usr/bin/node -e "require('http').createServer((_, response) => response.setHeader('content-type', 'text/plain').end()).listen(9100)"
[Install]
WantedBy=multi-user.target
`;

/** The second rule is named like one of proxroll's own, so it shows what would have been sent without the silences. */
const rules = `groups: [{ name: nodes, rules: [{ alert: NodeDown, expr: up == 0 }, { alert: ProxrollNodeDown, expr: up == 0 }] }]\n`;

const alertmanagerConfig = `route: { receiver: log, group_by: ['...'], group_wait: 1s, group_interval: 1s }
receivers: [{ name: log, webhook_configs: [{ url: 'http://127.0.0.1:9000', send_resolved: false }] }]
`;

const receiverScript = `const { appendFileSync } = require('fs');
appendFileSync('/run/notifications', '');
require('http').createServer(async (request, response) => {
  const { alerts } = await require('stream/consumers').json(request);
  for (const { labels } of alerts) appendFileSync('/run/notifications', [Date.now(), labels.alertname, labels.instance].join(' ') + '\\n');
  response.end();
}).listen(9000, '127.0.0.1');
`;

interface SilenceRow {
  readonly comment: string;
  readonly startsAt: string;
  readonly endsAt: string;
  readonly status: { readonly state: string };
}

export async function proveAlertmanager(labRun: LabRun, { deb, seed }: LabRequest): Promise<readonly Verdict[]> {
  printHeading('alertmanager');
  const fixture = await createClusterFixture({ labRun, deb, seed });
  const { cluster } = fixture;
  await startMonitoring(cluster, labRun);
  const runOnMonitor = (script: string) => cluster.ssh.run(monitorAddress, script);
  const readSilences = async () => JSON.parse(await runOnMonitor('curl -s localhost:9093/api/v2/silences')) as readonly SilenceRow[];
  const readNotifications = async (alertname: string) =>
    (await runOnMonitor('cat /run/notifications'))
      .split('\n')
      .map((line) => line.split(' '))
      .filter(([, name]) => name === alertname)
      .map(([atMs, , instance]) => ({
        atMs: Number(atMs),
        node: cluster.nodes.find(({ address }) => instance === `${address}:9100`)?.name,
      }));
  const server = `http://${monitorAddress}:9093`;
  await writeProxrollConfig(fixture, [`alertmanager: ${server}`, 'deadlines: { reboot: 2 }']);
  await runAsOperator(cluster, 'proxroll run --dry-run');
  const afterDryRun = await readSilences();

  printHeading('pve2 stays off after its reboot');
  const lost = cluster.node('pve2');
  stayOffAfterReboot(lost);
  await runServiceToEnd(cluster);
  const { paused } = await readProxrollStatus(cluster);
  const outage = await pollUntil('the alert for pve2', 30_000, async () =>
    (await readNotifications('NodeDown')).find(({ node }) => node === 'pve2'),
  );
  const atPause = await readSilences();
  const silencesOfLost = atPause.filter(({ comment }) => comment.endsWith('pve2 is being patched'));

  printHeading('pve2 is back, and the run continues');
  setRebootDelay(lost, 2_000);
  restoreNodePower(lost);
  await cluster.whole(lost, 120_000);
  await resumeAndAcceptSuspectKernel(cluster);
  const { phase } = await resumeUntilFinished(fixture, skipRepair);
  const [atEnd, sent, ownSent] = [await readSilences(), await readNotifications('NodeDown'), await readNotifications('ProxrollNodeDown')];

  printHeading('an alert in wait_for fires');
  await writeProxrollConfig(fixture, [`alertmanager: { server: "${server}", wait_for: [DiskFailing] }`, 'reboot: always']);
  await runOnMonitor(`curl -s --json '[{"labels":{"alertname":"DiskFailing","instance":"nas"}}]' localhost:9093/api/v2/alerts`);
  const whileFiring = await captureAsOperator(cluster, 'proxroll check');
  await runOnMonitor('systemctl stop alertmanager');
  const whileStopped = await captureAsOperator(cluster, 'proxroll check');

  const listActive = (silences: readonly SilenceRow[]) =>
    silences.filter(({ status }) => status.state !== 'expired').map(({ comment }) => comment);
  const verdicts = [
    createVerdict(
      'a dry run creates no silence',
      afterDryRun.map(({ comment }) => comment),
    ),
    createVerdict(
      'the run paused for pve2, and then finished',
      paused?.code === 'reboot.deadline' && phase === 'finished' ? [] : [`${paused?.code}, then ${phase}`],
    ),
    createVerdict(
      'nobody is notified of the planned reboots',
      sent.filter(({ node }) => node !== 'pve2').map(({ node }) => `${node}`),
    ),
    createVerdict(
      "proxroll's own alerts are sent for every node",
      cluster.nodes.map(({ name }) => name).filter((name) => !ownSent.some(({ node }) => node === name)),
    ),
    createVerdict('a renewed silence keeps its id', silencesOfLost.length === 1 ? [] : [`pve2 had ${silencesOfLost.length} silences`]),
    createVerdict(
      'the node that stays down alerts once the run has paused',
      silencesOfLost.filter(({ endsAt }) => outage.atMs < Date.parse(endsAt)).map(({ endsAt }) => `it alerted before ${endsAt}`),
    ),
    createVerdict('no silence is left at the pause or after the run', [...listActive(atPause), ...listActive(atEnd)]),
    createVerdict(
      'a firing alert blocks',
      whileFiring.exitCode === 0 ? ['check passed'] : findMissingText(whileFiring.stdout, /firing: DiskFailing \(nas\)/),
    ),
    createVerdict(
      'a stopped Alertmanager blocks',
      whileStopped.exitCode === 0 ? ['check passed'] : findMissingText(whileStopped.stdout, /Alertmanager cannot be queried/),
    ),
  ];
  printSection(
    'journalctl -u proxroll',
    await runOnOwnNode(fixture, 'journalctl -u proxroll -u proxroll-resume --no-pager --output=short'),
  );
  printSection('silences', atEnd.map(({ comment, startsAt, endsAt }) => `  ${startsAt} to ${endsAt}  ${comment}`).join('\n'));
  printSection('notifications', await runOnMonitor('cat /run/notifications'));
  printSection('obligations', formatVerdicts(verdicts));
  return verdicts;
}

/** Gives every node something to scrape, and starts Prometheus, Alertmanager and a webhook receiver on a separate host. */
async function startMonitoring(cluster: LabCluster, labRun: LabRun): Promise<void> {
  for (const { host, address } of cluster.nodes) {
    await writeFile(join(host.root, 'etc/systemd/system/exporter.service'), exporterUnit);
    await cluster.ssh.run(
      address,
      'systemctl enable --now exporter && curl -s --retry 30 --retry-delay 1 --retry-connrefused localhost:9100',
      60_000,
    );
  }
  const layers = await buildMachineLayers(await prepareBaseFileSystem('trixie', await prepareTools()), cluster, labRun);
  const monitor = await createStandaloneHost({ name: 'monitor', index: monitorIndex, layers, binds: [] }, labRun);
  monitor.powerOn();
  await cluster.ssh.booted('monitor', monitorAddress);
  const unpacked = await unpackAlertingPackages('trixie');
  for (const path of ['usr/bin/prometheus', 'usr/bin/prometheus-alertmanager', 'usr/share/prometheus/alertmanager'])
    await cp(join(unpacked, path), join(monitor.root, path), { recursive: true });
  const targets = JSON.stringify(cluster.nodes.map(({ address }) => `${address}:9100`));
  const files = {
    'prometheus.yml': `global: { scrape_interval: 2s, evaluation_interval: 1s }
rule_files: [/etc/rules.yml]
alerting: { alertmanagers: [{ static_configs: [{ targets: ['127.0.0.1:9093'] }] }] }
scrape_configs: [{ job_name: node, static_configs: [{ targets: ${targets} }] }]
`,
    'rules.yml': rules,
    'alertmanager.yml': alertmanagerConfig,
    'receiver.cjs': receiverScript,
  };
  for (const [name, text] of Object.entries(files)) await writeFile(join(monitor.root, 'etc', name), text);
  await cluster.ssh.run(
    monitorAddress,
    `set -e
systemd-run --quiet --unit=receiver node /etc/receiver.cjs
systemd-run --quiet --unit=alertmanager prometheus-alertmanager --config.file=/etc/alertmanager.yml --storage.path=/var/lib/alertmanager --cluster.listen-address=
systemd-run --quiet --unit=prometheus prometheus --config.file=/etc/prometheus.yml --storage.tsdb.path=/var/lib/prometheus
for port in 9093 9090; do curl -sSf --retry 40 --retry-delay 1 --retry-connrefused localhost:$port/-/ready; done`,
    120_000,
  );
}
