import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isDnsProbe, listDnsProbes, listProbesPassingAtBaseline, probeServices } from '../../../src/engine/health/service-probes.ts';
import { parseServiceChecks } from '../../../src/model/network/service-check.ts';
import type { NetworkProbe } from '../../../src/ports/net.ts';
import { EngineHarness } from '../harness.ts';

const dnsProbes = ['DNS over UDP', 'DNS over TCP'];

for (const socket of ['0.0.0.0:53', '10.127.0.5:53', '[::]:53', '[fd00::1]:53'])
  test(`probes DNS on a machine that listens on ${socket}`, () => assert.deepEqual(listDnsProbes(['0.0.0.0:22', socket]), dnsProbes));

for (const socket of ['127.0.0.53:53', '[::1]:53', '::1:53', '0.0.0.0:5353'])
  test(`does not probe DNS on a machine that listens only on ${socket}`, () => assert.deepEqual(listDnsProbes([socket]), []));

for (const [working, results] of [
  ['udp', [{ name: 'DNS over UDP' }, { name: 'DNS over TCP', failure: 'no valid response from 192.0.2.53' }]],
  ['tcp', [{ name: 'DNS over UDP', failure: 'no valid response from 192.0.2.53' }, { name: 'DNS over TCP' }]],
] as const)
  test(`tells the transports apart if a DNS server answers only over ${working}`, async () => {
    const { ports } = (await EngineHarness.create()).runtime;
    const net: NetworkProbe = {
      ...ports.net,
      lookUp: ({ transport }) => Promise.resolve({ code: transport === working ? 'NOERROR' : 'REFUSED', records: 0 }),
    };
    assert.deepEqual(await probeServices(['its shell', ...dnsProbes], [], '192.0.2.53', { ...ports, net }), results);
  });

test('tells the DNS probes from a configured check', () =>
  assert.deepEqual(['DNS over UDP', 'dns:///example.org'].map(isDnsProbe), [true, false]));

test('requests the query of a configured check, which the name of its probe leaves out', async () => {
  const { ports } = (await EngineHarness.create()).runtime;
  const urls: string[] = [];
  const send: typeof ports.http.send = ({ url }) => {
    urls.push(url);
    return Promise.resolve({ status: 200, headers: {}, body: '' });
  };
  const checks = parseServiceChecks(['http://:81/other', 'http://:80/health?key=abc']);
  await probeServices([checks[1]?.name ?? ''], checks, '192.0.2.80', { ...ports, http: { send } });
  assert.deepEqual(urls, ['http://192.0.2.80:80/health?key=abc']);
});

test('repeats only the failing probes of a baseline, and gives up after three attempts', async () => {
  const harness = await EngineHarness.create();
  const attempts: (readonly string[])[] = [];
  const listPassing = (probes: readonly string[]): Promise<readonly string[]> => {
    attempts.push(probes);
    return Promise.resolve(attempts.length === 1 ? ['quick'] : ['slow']);
  };
  const passing = await harness.drive(listProbesPassingAtBaseline(['slow', 'quick', 'dead'], listPassing, harness.context));
  assert.deepEqual(passing, ['slow', 'quick']);
  assert.deepEqual(attempts, [['slow', 'quick', 'dead'], ['slow', 'dead'], ['dead']]);
});

test('names the failing probes if the run is stopped while it waits for them', async () => {
  const harness = await EngineHarness.create();
  harness.stop();
  const { reason } = await harness.driveToPause(listProbesPassingAtBaseline(dnsProbes, () => Promise.resolve([]), harness.context));
  assert.equal(reason.evidence, 'the run was waiting for a health probe to pass: DNS over UDP, DNS over TCP');
});
