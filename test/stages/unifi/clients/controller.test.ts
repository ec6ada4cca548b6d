import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { parse } from 'yaml';
import { readTrustedCertFingerprint, createMachineKeyStore } from '../../../../src/adapters/ssh/machine-keys.ts';
import { createHttpClient } from '../../../../src/adapters/network/http-client.ts';
import { createSystemClock } from '../../../../src/adapters/process/system-clock.ts';
import { WebServiceError } from '../../../../src/clients/core/web-service.ts';
import { UnifiController } from '../../../../src/stages/unifi/clients/controller.ts';
import {
  assertUnifiSiteWritable,
  fetchUnifiDevices,
  fetchLastControllerBackupTimeMs,
  createControllerBackup,
  requestDeviceRestart,
  fetchWiredClients,
} from '../../../../src/stages/unifi/clients/site-api.ts';
import type { PasswordCredentials, ApiKeyCredentials } from '../../../../src/model/network/credentials.ts';
import type { HttpResponse } from '../../../../src/ports/http.ts';
import { formatDeviceUpdateTable } from '../../../../src/report/plan/pending-updates.ts';
import { simulatedUnifiAccount, simulatedUnifiKey } from '../../../../sim/services/unifi-controller.ts';
import { SeededRandom } from '../../../../sim/runtime/random.ts';
import type { UnifiControllerSpec } from '../../../../sim/world/spec.ts';
import { startFakeUnifiServer, type UnifiServer } from '../../../servers/unifi-server.ts';

const mac = '74:ac:b9:00:00:02';
const spec: UnifiControllerSpec = {
  devices: { [mac]: { type: 'usw', name: 'core', newer: '7.2.120.16300' }, '74:ac:b9:00:00:03': { type: 'uap', uplink: mac } },
  cables: { pve1: [mac] },
  backupAgeMs: 30 * 3_600_000,
};
let folder: string;
before(async () => void (folder = await mkdtemp(join(tmpdir(), 'proxroll-unifi-'))));
after(() => rm(folder, { recursive: true }));

/** Starts a test server and opens a session that trusts its certificate. */
async function session(
  login: ApiKeyCredentials | PasswordCredentials,
  act: (controller: UnifiController, server: UnifiServer) => Promise<void>,
  {
    special = spec,
    answers = {},
    isTrusted = true,
  }: { special?: UnifiControllerSpec; answers?: Record<string, HttpResponse>; isTrusted?: boolean } = {},
): Promise<void> {
  const server = await startFakeUnifiServer(special, answers);
  try {
    const keys = createMachineKeyStore(folder);
    if (isTrusted) await keys.trustCertificate(server.origin, (await keys.scanCertificate(server.origin)).shown);
    const http = createHttpClient((origin) => readTrustedCertFingerprint(folder, origin));
    const place = { name: 'network', host: '127.0.0.1', port: server.port, site: 'default' };
    await act(new UnifiController(place, login, http, createSystemClock()), server);
  } finally {
    await server.close();
  }
}

async function refusal(act: Promise<unknown>): Promise<WebServiceError> {
  const error = await act.then(
    () => undefined,
    (thrown: unknown) => thrown,
  );
  assert.ok(error instanceof WebServiceError, String(error));
  return error;
}

test('logs in once over real HTTPS, and again when the session expires', async () => {
  await session(simulatedUnifiAccount, async (controller, { asked, forget }) => {
    const [devices, wired] = await Promise.all([fetchUnifiDevices(controller), fetchWiredClients(controller)]);
    assert.deepEqual(
      devices.map(({ name, kind, newer, uplink }) => ({ name, kind, newer, uplink })),
      [
        { name: 'core', kind: 'switch', newer: '7.2.120.16300', uplink: undefined },
        { name: 'U7PG2', kind: 'access point', newer: undefined, uplink: mac },
      ],
    );
    assert.equal(wired[0]?.at, mac);
    assert.ok(Date.now() - ((await fetchLastControllerBackupTimeMs(controller)) ?? 0) > 29 * 3_600_000);
    await createControllerBackup(controller);
    assert.ok(Date.now() - ((await fetchLastControllerBackupTimeMs(controller)) ?? 0) > 29 * 3_600_000, 'one made on order is in no list');
    await requestDeviceRestart(controller, { mac, kind: 'switch' });
    assert.equal(asked.get('/api/auth/login'), 1);
    forget();
    assert.equal((await fetchUnifiDevices(controller)).length, 2);
    assert.equal(asked.get('/api/auth/login'), 2);
  });
});

test('works with the classic Network application', async () => {
  await session(
    simulatedUnifiAccount,
    async (controller, { asked }) => {
      await assertUnifiSiteWritable(controller);
      assert.equal((await fetchUnifiDevices(controller)).length, 2);
      await requestDeviceRestart(controller, { mac, kind: 'switch' });
      assert.equal(asked.get('/api/login'), 1);
      assert.equal(asked.get('/api/s/default/cmd/devmgr'), 1);
    },
    { special: { ...spec, classic: true } },
  );
});

test('reports a missing site or a read-only account before sending any command', async () => {
  const failureMessage = async (special: UnifiControllerSpec): Promise<string> => {
    let error: WebServiceError | undefined;
    await session({ key: simulatedUnifiKey }, async (controller) => void (error = await refusal(assertUnifiSiteWritable(controller))), {
      special,
    });
    return `${error?.message ?? ''}; ${error?.advice ?? ''}`;
  };
  assert.match(await failureMessage({ ...spec, site: 'home' }), /no site named default; available sites: home; .*machines\.network\.site/);
  assert.match(await failureMessage({ ...spec, readOnly: true }), /has read-only access; give the account a role/);
});

test('refuses an untrusted or changed certificate before sending anything', async () => {
  await session(
    { key: simulatedUnifiKey },
    async (controller, { asked, origin }) => {
      const first = await refusal(fetchUnifiDevices(controller));
      assert.match(first.message, /^its certificate ([0-9A-F]{2}:){31}[0-9A-F]{2} is not trusted yet/);
      assert.equal(String(first.advice), 'proxroll trust network');
      await createMachineKeyStore(folder).trustCertificate(origin, 'AA:BB');
      assert.match((await refusal(fetchUnifiDevices(controller))).message, / differs from the trusted one, AA:BB;/);
      assert.equal(asked.size, 0);
    },
    { isTrusted: false },
  );
});

const html: HttpResponse = { status: 502, headers: {}, body: '<html>starting</html>' };
const refusals: readonly (readonly [
  what: string,
  login: ApiKeyCredentials | PasswordCredentials,
  options: Parameters<typeof session>[2],
  kind: string,
  failureMessage: RegExp,
  next: RegExp,
])[] = [
  ['a wrong key', { key: 'x' }, {}, 'refused', /rejected the API key/, /machines\.network\.key/],
  ['a wrong password', { user: 'proxroll', password: 'x' }, {}, 'refused', /login failed for proxroll/, /machines\.network\.login/],
  [
    'an account with two factors',
    simulatedUnifiAccount,
    { special: { ...spec, secondFactor: true } },
    'refused',
    /two-factor authentication/,
    /API key/,
  ],
  [
    'another site',
    { key: simulatedUnifiKey },
    { special: { ...spec, site: 'home' } },
    'refused',
    /has no site named default/,
    /machines\.network\.site/,
  ],
  ['a console that starts', simulatedUnifiAccount, { answers: { '/': html } }, 'silent', /is still starting/, /^$/],
  [
    'an application that starts',
    { key: simulatedUnifiKey },
    { answers: { '/proxy/network/api/s/default/stat/device': html } },
    'silent',
    /502/,
    /^$/,
  ],
];
for (const [headline, login, options, kind, failureMessage, advice] of refusals)
  test(`identifies ${headline}`, async () => {
    await session(
      login,
      async (controller) => {
        const error = await refusal(fetchUnifiDevices(controller));
        assert.equal(error.kind, kind);
        assert.match(error.message, failureMessage);
        assert.match(String(error.advice), advice);
        for (const secret of Object.values(login))
          if (secret !== 'proxroll' && secret.length > 1) assert.ok(!error.message.includes(secret));
      },
      options,
    );
  });

test('reports missing permissions when a read-only account restarts a device', async () => {
  await session(
    { key: simulatedUnifiKey },
    async (controller) =>
      assert.match((await refusal(requestDeviceRestart(controller, { mac, kind: 'switch' }))).message, /lacks permission/),
    { special: { ...spec, readOnly: true } },
  );
});

test('does not report a command with a lost response as refused', async () => {
  await session(
    { key: simulatedUnifiKey },
    async (controller) => assert.equal((await refusal(requestDeviceRestart(controller, { mac, kind: 'switch' }))).kind, 'lost'),
    {
      special: { ...spec, devices: { [mac]: { type: 'usw', losesAnswers: 1 } } },
    },
  );
});

/** Returns a controller that gives these responses without any network. */
function answering(body: string): UnifiController {
  const http = { send: () => Promise.resolve({ status: 200, headers: {}, body }) };
  return new UnifiController({ name: 'network', host: 'x', port: 443, site: 'default' }, { key: 'x' }, http, createSystemClock());
}

test('classifies devices correctly and keeps the uplink of an offline device', async () => {
  const row = (last: string, more: object) => ({
    mac: `00:11:22:00:00:${last}`,
    adopted: true,
    state: 1,
    version: '6.7.10.15625',
    ...more,
  });
  const data = [
    row('01', { type: 'udm', model: 'UDMPRO', version: '4.3.9.20000', uplink: { type: 'wire', ip: '203.0.113.7' } }),
    row('10', {
      type: 'usw',
      uplink: { type: 'wire', uplink_mac: '00:11:22:00:00:01' },
      upgradable: true,
      upgrade_to_firmware: '6.7.9.15000',
    }),
    row('20', { type: 'uap', state: 0, uplink: {}, last_uplink: { type: 'wireless', uplink_mac: '00:11:22:00:00:10' } }),
    row('30', { type: 'usw', model: 'USPPDUP', outlet_table: [{ index: 1 }] }),
    row('40', { type: 'uap', adopted: false }),
  ];
  const devices = await fetchUnifiDevices(answering(JSON.stringify({ meta: { rc: 'ok' }, data })));
  assert.deepEqual(
    devices.map(({ name, kind, condition, newer, uplink }) => [name, kind, condition.is, newer, uplink]),
    [
      ['UDMPRO', 'console', 'up', undefined, undefined],
      // An older firmware version does not count as an update.
      ['00:11:22:00:00:10', 'switch', 'up', undefined, '00:11:22:00:00:01'],
      ['00:11:22:00:00:20', 'access point', 'away', undefined, '00:11:22:00:00:10'],
      ['USPPDUP', 'power outlet', 'up', undefined, undefined],
      ['00:11:22:00:00:40', 'access point', 'out', undefined, undefined],
    ],
  );
});

test('either parses or rejects any device data, and never reports a device as up by accident', async () => {
  const random = new SeededRandom(1).stream('rows');
  const values = [undefined, null, 0, 1, 4, 11, 99, -1, '', '1', 'x', true, false, [], {}, 1e12];
  const keys = [
    'name',
    'model',
    'type',
    'state',
    'adopted',
    'version',
    'upgradable',
    'upgrade_to_firmware',
    'uptime',
    'last_seen',
    'uplink',
    'outlet_table',
  ];
  for (let round = 0; round < 500; round++) {
    const row = { mac, ...Object.fromEntries(keys.map((key) => [key, values[random.int(values.length)]])) } as Record<string, unknown>;
    try {
      const [device] = await fetchUnifiDevices(answering(JSON.stringify({ meta: { rc: 'ok' }, data: [row] })));
      if (device?.condition.is === 'up') assert.ok(Number(row['state']) === 1 && row['adopted'] === true, JSON.stringify(row));
    } catch (error) {
      assert.ok(error instanceof WebServiceError && /unexpected response/.test(error.message), `${String(error)}: ${JSON.stringify(row)}`);
    }
  }
});

test('limits device names from a controller to one short line, including in suggested configuration', async () => {
  const own = { mac: '00:11:22:00:00:01', type: 'usw', adopted: true, state: 1, next_interval: 1e9 };
  const names = ['hall\nssh_user: root\u001b[2J', '\u202ehall', `'"}`, 'x'.repeat(5_000_000), '\u200b', 'no'];
  for (const name of names) {
    const [device] = await fetchUnifiDevices(answering(JSON.stringify({ meta: { rc: 'ok' }, data: [{ ...own, name, model: 'USW\n24' }] })));
    assert.ok(device !== undefined && device.name.length <= 100 && device.name !== '' && device.everyS <= 120);
    assert.doesNotMatch(`${device.name}${device.model}`, /[\p{Cc}\p{Cf}]/u);
    const text = formatDeviceUpdateTable(
      [{ mac: device.mac, name: device.name, model: device.model, kind: device.kind, controller: 'network' }],
      [],
      { width: 100, colour: false },
    );
    const pasted: unknown = parse(text.slice(text.indexOf('machines:')));
    const called = Object.entries((pasted as { machines: { network: { devices: object } } }).machines.network.devices);
    assert.deepEqual([Object.keys(pasted as object), called.map(([of, as]) => [of, typeof as])], [['machines'], [[own.mac, 'string']]]);
  }
});

test('accepts only MD5 and SHA256 host key fingerprints', async () => {
  const fingerprints = ['9B:5e:00:12:34:56:78:9a:bc:de:f0:12:34:56:78:9a', `SHA256:${'aB3+/'.repeat(8)}xyz`];
  const data = [...fingerprints, 'SHA256:short', ''].map((fingerprint, index) => {
    return { mac: `00:11:22:00:00:0${index}`, type: 'usw', adopted: true, state: 1, x_ssh_hostkey_fingerprint: fingerprint };
  });
  const devices = await fetchUnifiDevices(answering(JSON.stringify({ meta: { rc: 'ok' }, data })));
  assert.deepEqual(
    devices.map(({ hostKey }) => hostKey),
    [...fingerprints, undefined, undefined],
  );
});

test('rejects an invalid MAC address or version, and names the field', async () => {
  const own = { mac: '00:11:22:00:00:01', type: 'usw', adopted: true, state: 1, version: '7.0.1', upgradable: true };
  for (const odd of [{ mac: "x': {}" }, { version: '7\n8' }, { upgrade_to_firmware: '--x' }, { uplink: { uplink_mac: 'x' } }]) {
    const error = await refusal(fetchUnifiDevices(answering(JSON.stringify({ meta: { rc: 'ok' }, data: [{ ...own, ...odd }] }))));
    assert.match(error.message, new RegExp(`the controller sent an unexpected response: ${Object.keys(odd)[0] ?? ''}`));
  }
  const silent = { ...own, uplink: { uplink_mac: '' }, upgrade_to_firmware: '' };
  assert.equal((await fetchUnifiDevices(answering(JSON.stringify({ meta: { rc: 'ok' }, data: [silent] })))).length, 1);
});
