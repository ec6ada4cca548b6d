/** Tests `proxroll devices`, and trusting a UniFi controller. */
import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { readTrustedCertFingerprint, createMachineKeyStore } from '../../../src/adapters/ssh/machine-keys.ts';
import { configSchema } from '../../../src/config/schema.ts';
import { Exit } from '../../../src/cli/errors/exit-codes.ts';
import { presetWorlds } from '../../../sim/world/presets.ts';
import { startFakeUnifiServer, type UnifiServer } from '../../servers/unifi-server.ts';
import { SimulatedProgram } from '../simulated-program.ts';
import { runFakeCli, type FakeCliOptions } from '../fake-environment.ts';

const mac = '74:ac:b9:00:00:01';
const attic = '74:ac:b9:00:00:02';
const network = (devices: string) => `machines: { network: { kind: unifi, host: 192.0.2.1, key: { env: KEY }, devices: ${devices} } }`;

function service(devices: string): Promise<SimulatedProgram> {
  const controllers = {
    '192.0.2.1': {
      devices: {
        [mac]: { type: 'usw', name: 'core', newer: '7.2.120.16300' },
        [attic]: { type: 'uap', name: 'Dachböden', uplink: mac, newer: '7.2.120.16300' },
        '74:ac:b9:00:00:03': { type: 'uap', name: 'gone', state: 0 },
      },
    },
  } as const;
  const world = { ...(presetWorlds['three-nodes'] ?? { nodes: {} }), controllers };
  return SimulatedProgram.make({ world, ownNode: 'pve1', config: network(devices) });
}

test('lists devices with their firmware and ready-to-paste configuration lines', async () => {
  const { out, exit } = await (await service(`{ '${mac}': core }`)).calls(['devices']);
  assert.equal(exit, Exit.ok);
  assert.match(out, /^ *core +switch +- +7\.1\.26\.15869 +7\.2\.120\.16300 +40 d +yes$/m);
  assert.match(out, /^ *gone .*it is not connected +no$/m);
  const pasted = out.slice(out.indexOf('machines:'));
  assert.match(pasted, new RegExp(`^ {6}'${attic}': "Dachböden"$`, 'm'));
  assert.doesNotMatch(pasted, new RegExp(mac));
});

test('rejects an unknown controller and lists the known ones', async () => {
  assert.match((await (await service('{}')).calls(['devices', 'other'])).err, /no UniFi controller other[^]*known: network/);
  const none = await SimulatedProgram.make({ world: presetWorlds['three-nodes'] ?? { nodes: {} }, ownNode: 'pve1', config: '# nothing' });
  assert.match((await none.calls(['devices'])).err, /no UniFi controller in the configuration[^]*kind: unifi/);
});

test('shows pending device updates between runs and clears them after a run', async () => {
  const one = await service(`{ '${attic}': attic }`);
  const labels = '\\{stage="unifi",machine="attic",cluster="\\w+"\\}';
  assert.match((await one.calls(['metrics'])).out, new RegExp(`^proxroll_machine_packages_pending${labels} 1$`, 'm'));
  assert.equal(await one.runs(['run', '--service', '--stage', 'unifi']), Exit.ok);
  const { out } = await one.calls(['metrics']);
  assert.match(out, new RegExp(`^proxroll_machine_packages_pending${labels} 0$`, 'm'));
  assert.match(out, /^proxroll_machine_info\{stage="unifi",machine="attic",version="7\.2\.120\.16300",cluster="\w+"\} 1$/m);
});

let server: UnifiServer;
let folder: string;
before(async () => {
  server = await startFakeUnifiServer({ devices: {} });
  folder = await mkdtemp(join(tmpdir(), 'proxroll-trust-'));
});
after(async () => {
  await server.close();
  await rm(folder, { recursive: true });
});

test('trusts a controller certificate only after confirmation or by fingerprint', async () => {
  const machines = { network: { kind: 'unifi', host: '127.0.0.1', port: server.port, key: { env: 'KEY' } } };
  const config = configSchema.parse({ machines });
  const environment = { readConfig: () => Promise.resolve({ config }), machineKeys: () => Promise.resolve(createMachineKeyStore(folder)) };
  const trust = (argv: readonly string[], setting: FakeCliOptions = {}) => runFakeCli(['trust', ...argv], { ...setting, environment });
  const unseen = await trust(['network']);
  assert.equal(unseen.exit, Exit.usage);
  const [fingerprint = ''] = /([0-9A-F]{2}:){31}[0-9A-F]{2}/.exec(unseen.err.replaceAll(/\s+/g, '')) ?? [];
  assert.match((await trust(['network'], { interactive: true, answer: '' })).err, /not trusted/);
  assert.match((await trust(['network', '--fingerprint', 'AA:BB'])).err, /does not present the certificate AA:BB/);
  assert.equal(await readTrustedCertFingerprint(folder, server.origin), undefined);
  assert.match((await trust(['network', '--fingerprint', fingerprint.toLowerCase()])).out, /is trusted with the certificate/);
  assert.equal(await readTrustedCertFingerprint(folder, server.origin), fingerprint);
  assert.match((await trust(['127.0.0.1'])).out, /is trusted/, 'and nobody is asked again');
});
