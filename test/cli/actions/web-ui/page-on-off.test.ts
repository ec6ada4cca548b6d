/** Tests that `proxroll web on` leaves the page on only if it answers, and prints what others need to reach it. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { SimHttpService } from '../../../../sim/runtime/http.ts';
import { presetWorlds } from '../../../../sim/world/presets.ts';
import { SimulatedProgram } from '../../simulated-program.ts';

const page: SimHttpService = () => ({ status: 401, headers: {}, body: '' });

/** @param refusal The error with which systemd refuses to start the sockets. */
async function node(
  services: Readonly<Record<string, SimHttpService>>,
  { firewall = 'disabled', refusal = '', config = '{}', ipsets = '[]', localnet = '' } = {},
) {
  let isOn = false;
  const typed: string[] = [];
  const service = await SimulatedProgram.make({
    world: presetWorlds['three-nodes'] ?? { nodes: {} },
    ownNode: 'pve1',
    config,
    services,
    hooks: [
      {
        before: ({ commands: [{ argv } = { argv: [] }] }) => {
          const line = argv.join(' ');
          const answer = (stdout: string, stderr = '') =>
            ({ do: 'answer', answers: [{ exitCode: stderr === '' ? 0 : 1, stdout, stderr }] }) as const;
          if (line.startsWith('systemctl show proxroll-page.socket'))
            return answer(`ActiveState=${isOn ? 'active' : 'inactive'}\nUnitFileState=${isOn ? 'enabled' : 'disabled'}\n`);
          if (line === 'pve-firewall status') return answer(`Status: ${firewall}/running\n`);
          if (line === 'pve-firewall localnet') return answer(`local hostname: pve1\nnetwork auto detect: 10.0.0.0/24\n${localnet}\n`);
          if (line.startsWith('pvesh get /cluster/firewall/ipset')) return answer(ipsets);
          if (!/proxroll-page/.test(line)) return undefined;
          typed.push(line.split(' ').slice(0, 2).join(' '));
          if (line.startsWith('systemctl enable')) isOn = refusal === '';
          if (line.startsWith('systemctl disable')) isOn = false;
          return answer('', line.startsWith('systemctl enable') ? refusal : '');
        },
      },
    ],
  });
  return { typed, calls: async (...argv: readonly string[]) => service.calls(['web', ...argv]) };
}

const here = 'https://127.0.0.1:8016';

test('enables the page with its address, Notes line and firewall rule, and disables it again', async () => {
  const { calls } = await node(
    { [here]: page, 'https://pve.example.org:8016': page },
    {
      firewall: 'enabled',
      config: 'web_address: https://pve.example.org:8006\n',
    },
  );
  assert.match((await calls()).out, /is off\. Turn it on with: proxroll web on/);
  const { out, exit } = await calls('on');
  assert.equal(exit, 0);
  assert.match(out, /^The web UI is on: https:\/\/pve\.example\.org:8016$/m);
  assert.match(out, /\[Updates of this cluster\]\(https:\/\/pve\.example\.org:8016\)/);
  assert.match(out, /pvesh create \/nodes\/pve1\/firewall\/rules .*--dport 8016/);
  assert.doesNotMatch(out, /cannot reach|web_address/);
  assert.deepEqual(JSON.parse((await calls('--json')).out), { on: true, address: 'https://pve.example.org:8016' });
  await calls('off');
  assert.deepEqual(JSON.parse((await calls('--json')).out), { on: false });
});

test('restarts a running server, so that it serves the current certificate', async () => {
  const { calls, typed } = await node({ [here]: page });
  await calls('on');
  await calls('on');
  assert.deepEqual(typed.slice(2), ['systemctl stop', 'systemctl enable']);
});

for (const [source, ipsets, localnet] of [
  ['10.0.0.0/24', '[{"name":"backup"}]', 'using detected local_network: 10.0.0.0/24'],
  ['2001:db8::/64', '[]', 'using user defined local_network: 2001:db8::/64'],
  ['+management', '[{"name":"management","digest":"0a"}]', 'using detected local_network: 10.0.0.0/24'],
  ['YOUR_NETWORK', 'not JSON', 'using detected local_network: 10.0.0.0/24; reboot'],
] as const)
  test(`limits the suggested firewall rule to the source ${source}`, async () => {
    const { calls } = await node({ [here]: page }, { firewall: 'enabled', ipsets, localnet });
    assert.equal(
      (JSON.parse((await calls('on', '--json')).out) as { firewallCommand: string }).firewallCommand,
      `pvesh create /nodes/pve1/firewall/rules --type in --action ACCEPT --source ${source} --proto tcp --dport 8016 --enable 1`,
    );
  });

test('reports an address that does not respond, and keeps the page enabled', async () => {
  const { out } = await (await node({ [here]: page }, { config: 'web_address: https://pve.example.org\n' })).calls('on');
  assert.match(out, /The web UI is on[^]*cannot reach the web UI at that address[^]*set web_address/);
});

for (const [what, services, refusal, output] of [
  ['a port that is taken', { [here]: page }, 'Job failed.', /could not be enabled[^]*Job failed[^]*port 8016/],
  ['a page that does not start', {}, '', /did not respond, so it was disabled again[^]*journalctl/],
] as const)
  test(`reports ${what} and leaves nothing enabled`, async () => {
    const { calls, typed } = await node(services, { refusal });
    const { err, exit } = await calls('on');
    assert.equal(exit, 2);
    assert.match(err, output);
    assert.deepEqual(typed, ['systemctl stop', 'systemctl enable', 'systemctl disable', 'systemctl stop', 'find /var/lib/proxroll']);
  });
