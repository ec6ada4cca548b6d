/**
 * The proof `exporters`: Debian's own exporter on a node and on a file server, asked by a real Prometheus, while another program has the port on a third
 * machine and proxroll is killed in between. Afterwards a run has nothing to do, and a start of the machine before its network is up harms nobody.
 */
import { cp, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { LabCluster } from '../cluster.ts';
import type { LabHost } from '../host.ts';
import { install } from '../install.ts';
import { letIn } from '../let-in.ts';
import type { LabRun } from '../lab-run.ts';
import { hostAddress } from '../network.ts';
import { first, tell, tellMust, told } from '../operator.ts';
import { killAgain } from '../patching/prove.ts';
import { layersOn, plainHost } from '../patching/systems.ts';
import { heading, section, seconds, verdictsText } from '../proof-text.ts';
import type { Request } from '../request.ts';
import { baseFileSystem } from '../rootfs.ts';
import { serviceRun, untilOver } from '../service.ts';
import { until } from '../ssh.ts';
import { prepareTools } from '../tools.ts';
import { verdict, type Verdict } from '../verdict.ts';
import { giveWorld, usualGuests } from '../world.ts';
import { monitoringPackages } from './packages.ts';

/** `monitor` runs Prometheus, and something else on the port of the exporter. */
const places = { nas: 41, monitor: 42 } as const;
type Name = keyof typeof places;
const addressOf = (name: Name): string => hostAddress(places[name]);
const unit = 'prometheus-node-exporter';

/** On a lone node proxroll is killed once. @returns every obligation with whether it held */
export async function proveExporters(labRun: LabRun, { deb, suite, nodes }: Request): Promise<readonly Verdict[]> {
  heading(`exporters, ${suite}, ${nodes} nodes`);
  const { exporter, prometheus } = await monitoringPackages(suite);
  const cluster = await LabCluster.make({ suite, nodes, firmwareMs: 2_000 }, labRun);
  await cluster.start();
  await giveWorld(cluster, usualGuests(nodes));
  const layers = await layersOn(await baseFileSystem(suite, await prepareTools()), cluster, labRun);
  const on = (name: Name, script: string): Promise<string> => cluster.ssh.run(addressOf(name), script);
  const boot = async (name: Name): Promise<LabHost> => {
    const host = await plainHost({ name, index: places[name], layers, binds: [] }, labRun);
    host.powerOn();
    await cluster.ssh.booted(name, addressOf(name));
    return host;
  };
  const [, monitor] = await Promise.all([boot('nas'), boot('monitor')]);
  await cluster.repository.take(exporter);
  const carrier = cluster.node('pve1');
  const scraped = [addressOf('nas'), carrier.address].map((address) => `${address}:9100`);
  const jobs = `[{ job_name: node, static_configs: [{ targets: ${JSON.stringify(scraped)} }] }]`;
  await cp(prometheus, join(monitor.root, 'usr/local/bin/prometheus'));
  await writeFile(join(monitor.root, 'etc/prometheus.yml'), `global: { scrape_interval: 2s }\nscrape_configs: ${jobs}\n`);
  const prometheusArgs = '--config.file=/etc/prometheus.yml --storage.tsdb.path=/var/lib/prometheus';
  await on('monitor', `systemd-run --quiet --unit=prometheus /usr/local/bin/prometheus ${prometheusArgs}`);
  await on('monitor', `systemd-run --quiet --unit=cadvisor node -e 'require("http").createServer((_, a) => a.end("ok")).listen(9100)'`);

  await install(cluster, { deb });
  const network = `${addressOf('nas').replace(/\.\d+$/, '.0')}/24`;
  const config = `guests: { default: shutdown }
machines:
  nas: { kind: linux, host: ${addressOf('nas')} }
  monitor: { kind: linux, host: ${addressOf('monitor')} }
exporters:
  node: { on: [nas, monitor, pve1], listen: ${network} }
prometheus: http://${addressOf('monitor')}:9090
`;
  await writeFile(join(carrier.host.root, 'etc/proxroll/config.yaml'), config);
  await tellMust(cluster, 'proxroll config check');
  for (const name of ['nas', 'monitor'] as const) await letIn(cluster, { name, address: addressOf(name) });
  const planned = flat((await told(cluster, 'proxroll plan --stage exporters')).stdout);

  heading('one start of the service');
  const startedMs = Date.now();
  await tell(cluster, 'systemctl start proxroll.service');
  const wanted = nodes === 1 ? 1 : 3;
  const { killed } = await killAgain(cluster, wanted);
  const ended = await untilOver(cluster);
  const tookMs = Date.now() - startedMs;
  await tell(cluster, 'proxroll report');
  const up = JSON.parse(await on('monitor', 'curl -s "http://localhost:9090/api/v1/query?query=up"')) as UpAnswer;
  const seenUp = up.data.result.flatMap(({ metric, value }) => (value[1] === '1' ? [metric.instance] : []));
  const listens = await on('nas', "ss -H -ltnp 'sport = :9100'");
  const untouched = await cluster.ssh.try(addressOf('monitor'), `dpkg-query -W ${unit}`);

  heading('a second run');
  const look = `systemctl show -p InvocationID ${unit}; stat -c %Z /etc/default/${unit}`;
  const before = [await on('nas', look), await cluster.ssh.run(first(cluster), look)];
  const again = await serviceRun(cluster);
  const after = [await on('nas', look), await cluster.ssh.run(first(cluster), look)];

  heading('its service starts before its address is there');
  const device = (await on('nas', `ip -o -4 address show to ${addressOf('nas')}`)).split(/\s+/)[1] ?? '';
  const address = `${addressOf('nas')}/24 dev ${device}`;
  const late = `ip address del ${address}; systemctl restart ${unit}; sleep 4; ip address add ${address}`;
  await on('nas', `systemd-run --quiet --collect sh -c 'sleep 1; ${late}'; sleep 0.2`);
  const lateMs = Date.now();
  const returned = await until('the exporter on its late address', 30_000, async () => {
    if (Date.now() - lateMs < 5_000) return undefined;
    const { exitCode } = await cluster.ssh.try(addressOf('nas'), `systemctl is-active ${unit} && ss -H -ltn 'sport = :9100' | grep -q .`);
    return exitCode === 0 ? true : undefined;
  }).catch(() => false);

  const verdicts = [
    verdict(
      'a port that another program has is named before anything is installed',
      /node exporter on monitor \S+:9100 is already in use by node on/.test(planned) && untouched.exitCode !== 0 ? [] : [planned],
    ),
    verdict(`proxroll was killed ${wanted} times`, killed === wanted ? [] : [`${killed} times; the run was over before`]),
    verdict('the run finished', ended.phase === 'finished' ? [] : [`it is ${ended.phase}`]),
    verdict(
      'a real Prometheus sees both exporters up',
      scraped.filter((one) => !seenUp.includes(one)),
    ),
    verdict(
      'the exporter listens where it was told to, and nowhere else',
      missing(listens, new RegExp(`^LISTEN.* ${addressOf('nas')}:9100 .*\n?$`)),
    ),
    verdict('a second run changes nothing', [
      ...(again.phase === 'finished' ? [] : [`it is ${again.phase}`]),
      ...(before.join() === after.join() ? [] : [`before: ${before.join(' ')}; after: ${after.join(' ')}`]),
    ]),
    verdict('a start before its address is there ends with a service that runs', returned === true ? [] : ['it does not listen']),
  ];
  section(
    'journalctl -u proxroll',
    await cluster.ssh.run(first(cluster), 'journalctl -u proxroll -u proxroll-resume --no-pager --output=short'),
  );
  section('figures', `  ${killed} kills, 2 exporters: ${seconds(tookMs)}`);
  section('obligations', verdictsText(verdicts));
  return verdicts;
}

interface UpAnswer {
  readonly data: {
    readonly result: readonly { readonly metric: { readonly instance: string }; readonly value: readonly [number, string] }[];
  };
}

function flat(text: string): string {
  return text.replaceAll(/\s+/g, ' ');
}

function missing(text: string, wanted: RegExp): readonly string[] {
  return wanted.test(text) ? [] : [text.trim()];
}
