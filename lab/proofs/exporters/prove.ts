/**
 * The `exporters` proof installs Debian's node exporter on a node and a file server, and scrapes both with a real Prometheus.
 * Another program occupies the port on a third machine, and proxroll is killed during the run. Afterwards a second run must
 * have nothing to do, and the exporter must recover if it starts before its address is configured.
 */
import { cp, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { LabCluster } from '../../cluster/lab-cluster.ts';
import type { LabHost } from '../../hosts/lab-host.ts';
import { installProxroll } from '../../operator/install.ts';
import { grantProxrollSshAccess } from '../../operator/grant-access.ts';
import type { LabRun } from '../../isolation/lab-run.ts';
import { getHostAddress } from '../../hosts/network.ts';
import { getFirstNodeAddress, runAsOperator, runAsOperatorOrThrow, captureAsOperator } from '../../operator/terminal.ts';
import { killServiceRepeatedly } from '../patching/prove.ts';
import { buildMachineLayers, createStandaloneHost } from '../patching/systems.ts';
import { printHeading, printSection, formatSeconds, formatVerdicts } from '../../verification/report.ts';
import type { LabRequest } from '../../cli/request.ts';
import { prepareBaseFileSystem } from '../../rootfs.ts';
import { runServiceToEnd, waitForServiceEnd } from '../../operator/service.ts';
import { pollUntil } from '../../hosts/ssh.ts';
import { prepareTools } from '../../tools.ts';
import { findMissingText, createVerdict, type Verdict } from '../../verification/verdict.ts';
import { attachSimulatedCluster, buildDefaultGuests } from '../../cluster/simulated-cluster.ts';
import { downloadMonitoringPackages } from './packages.ts';

/** The `monitor` host runs Prometheus and another program that occupies the exporter's port. */
const hostIndexes = { nas: 41, monitor: 42 } as const;
type Name = keyof typeof hostIndexes;
const getMachineAddress = (name: Name): string => getHostAddress(hostIndexes[name]);
const unit = 'prometheus-node-exporter';

/** Runs the proof. The single-node variant kills proxroll only once. */
export async function proveExporters(labRun: LabRun, { deb, suite, nodes }: LabRequest): Promise<readonly Verdict[]> {
  printHeading(`exporters, ${suite}, ${nodes} nodes`);
  const { exporter, prometheus } = await downloadMonitoringPackages(suite);
  const cluster = await LabCluster.make({ suite, nodes, firmwareMs: 2_000 }, labRun);
  await cluster.start();
  await attachSimulatedCluster(cluster, buildDefaultGuests(nodes));
  const layers = await buildMachineLayers(await prepareBaseFileSystem(suite, await prepareTools()), cluster, labRun);
  const runOn = (name: Name, script: string): Promise<string> => cluster.ssh.run(getMachineAddress(name), script);
  const boot = async (name: Name): Promise<LabHost> => {
    const host = await createStandaloneHost({ name, index: hostIndexes[name], layers, binds: [] }, labRun);
    host.powerOn();
    await cluster.ssh.booted(name, getMachineAddress(name));
    return host;
  };
  const [, monitor] = await Promise.all([boot('nas'), boot('monitor')]);
  await cluster.repository.take(exporter);
  const ownNode = cluster.node('pve1');
  const scraped = [getMachineAddress('nas'), ownNode.address].map((address) => `${address}:9100`);
  const jobs = `[{ job_name: node, static_configs: [{ targets: ${JSON.stringify(scraped)} }] }]`;
  await cp(prometheus, join(monitor.root, 'usr/local/bin/prometheus'));
  await writeFile(join(monitor.root, 'etc/prometheus.yml'), `global: { scrape_interval: 2s }\nscrape_configs: ${jobs}\n`);
  const prometheusArgs = '--config.file=/etc/prometheus.yml --storage.tsdb.path=/var/lib/prometheus';
  await runOn('monitor', `systemd-run --quiet --unit=prometheus /usr/local/bin/prometheus ${prometheusArgs}`);
  await runOn('monitor', `systemd-run --quiet --unit=cadvisor node -e 'require("http").createServer((_, a) => a.end("ok")).listen(9100)'`);

  await installProxroll(cluster, { deb });
  const network = `${getMachineAddress('nas').replace(/\.\d+$/, '.0')}/24`;
  const config = `guests: { policy: { all: shutdown } }
machines:
  nas: { kind: linux, host: ${getMachineAddress('nas')} }
  monitor: { kind: linux, host: ${getMachineAddress('monitor')} }
exporters:
  node: { on: [nas, monitor, pve1], listen: ${network} }
prometheus: http://${getMachineAddress('monitor')}:9090
`;
  await writeFile(join(ownNode.host.root, 'etc/proxroll/config.yaml'), config);
  await runAsOperatorOrThrow(cluster, 'proxroll config check');
  for (const name of ['nas', 'monitor'] as const) await grantProxrollSshAccess(cluster, { name, address: getMachineAddress(name) });
  const planned = collapseWhitespace((await captureAsOperator(cluster, 'proxroll plan --stage exporters')).stdout);

  printHeading('one start of the service');
  const startedMs = Date.now();
  await runAsOperator(cluster, 'systemctl start proxroll.service');
  const wanted = nodes === 1 ? 1 : 3;
  const { killed } = await killServiceRepeatedly(cluster, wanted);
  const ended = await waitForServiceEnd(cluster);
  const tookMs = Date.now() - startedMs;
  await runAsOperator(cluster, 'proxroll report --verbose');
  const up = JSON.parse(await runOn('monitor', 'curl -s "http://localhost:9090/api/v1/query?query=up"')) as UpAnswer;
  const seenUp = up.data.result.flatMap(({ metric, value }) => (value[1] === '1' ? [metric.instance] : []));
  const listens = await runOn('nas', "ss -H -ltnp 'sport = :9100'");
  const untouched = await cluster.ssh.try(getMachineAddress('monitor'), `dpkg-query -W ${unit}`);

  printHeading('a second run');
  const probe = `systemctl show -p InvocationID ${unit}; stat -c %Z /etc/default/${unit}`;
  const before = [await runOn('nas', probe), await cluster.ssh.run(getFirstNodeAddress(cluster), probe)];
  const secondRun = await runServiceToEnd(cluster);
  const after = [await runOn('nas', probe), await cluster.ssh.run(getFirstNodeAddress(cluster), probe)];

  printHeading('its service starts before its address is there');
  const device = (await runOn('nas', `ip -o -4 address show to ${getMachineAddress('nas')}`)).split(/\s+/)[1] ?? '';
  const address = `${getMachineAddress('nas')}/24 dev ${device}`;
  const late = `ip address del ${address}; systemctl restart ${unit}; sleep 4; ip address add ${address}`;
  await runOn('nas', `systemd-run --quiet --collect sh -c 'sleep 1; ${late}'; sleep 0.2`);
  const lateMs = Date.now();
  const returned = await pollUntil('the exporter on its late address', 30_000, async () => {
    if (Date.now() - lateMs < 5_000) return undefined;
    const { exitCode } = await cluster.ssh.try(
      getMachineAddress('nas'),
      `systemctl is-active ${unit} && ss -H -ltn 'sport = :9100' | grep -q .`,
    );
    return exitCode === 0 ? true : undefined;
  }).catch(() => false);

  const verdicts = [
    createVerdict(
      'a port conflict is reported before anything is installed',
      /node exporter on monitor \S+:9100 is already in use by node on/.test(planned) && untouched.exitCode !== 0 ? [] : [planned],
    ),
    createVerdict(`proxroll was killed ${wanted} times`, killed === wanted ? [] : [`${killed} times; the run was over before`]),
    createVerdict('the run finished', ended.phase === 'finished' ? [] : [`it is ${ended.phase}`]),
    createVerdict(
      'a real Prometheus sees both exporters up',
      scraped.filter((one) => !seenUp.includes(one)),
    ),
    createVerdict(
      'the exporter listens only on the configured address',
      findMissingText(listens, new RegExp(`^LISTEN.* ${getMachineAddress('nas')}:9100 .*\n?$`)),
    ),
    createVerdict('a second run changes nothing', [
      ...(secondRun.phase === 'finished' ? [] : [`it is ${secondRun.phase}`]),
      ...(before.join() === after.join() ? [] : [`before: ${before.join(' ')}; after: ${after.join(' ')}`]),
    ]),
    createVerdict('an exporter that starts before its address exists ends up running', returned === true ? [] : ['it does not listen']),
  ];
  printSection(
    'journalctl -u proxroll',
    await cluster.ssh.run(getFirstNodeAddress(cluster), 'journalctl -u proxroll -u proxroll-resume --no-pager --output=short'),
  );
  printSection('figures', `  ${killed} kills, 2 exporters: ${formatSeconds(tookMs)}`);
  printSection('obligations', formatVerdicts(verdicts));
  return verdicts;
}

interface UpAnswer {
  readonly data: {
    readonly result: readonly { readonly metric: { readonly instance: string }; readonly value: readonly [number, string] }[];
  };
}

function collapseWhitespace(text: string): string {
  return text.replaceAll(/\s+/g, ' ');
}
