import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runScenario } from '../../../sim/scenario/runner.ts';
import { parseScenario } from '../../../sim/scenario/scenario.ts';
import { runProxrollAgent } from '../../sim/scenario-agent.ts';

const sites = ['shop', 'wiki', 'blog'];
const files = (site: string) => `certificate: /etc/nginx/${site}.crt, key: /etc/nginx/${site}.key`;

const scenario = `intent: A reload for one certificate must not read another one while that is being written
world: three-nodes
due: []
guests:
  '201': { kind: lxc, name: ca, on: pve2, inside: { authority: {} } }
  '202': { kind: lxc, name: web, on: pve3, inside: { services: [nginx.service], tls: { ${files('shop')}, names: [shop.home.arpa], left: 24h } } }
config:
  certificates:
${sites.map((site) => `    ${site}: { names: [${site}.home.arpa], ca: 201, files: { on: 202, ${files(site)}, reload: [systemctl, reload, nginx] } }`).join('\n')}
expect: { run: finished }
`;

test('certificates are replaced one after another, because they may share a server', async () => {
  const { history } = await runScenario(parseScenario(scenario, 'test'), runProxrollAgent);
  const started = history.journal.flatMap(({ event }) =>
    event.type === 'step.started' ? [event.step.replace('certificates/certificate ', '')] : [],
  );
  assert.deepEqual(
    started.filter((step) => !step.startsWith('pve/')),
    sites.flatMap((site) => ['issue', 'deploy', 'prove', 'tidy'].map((step) => `${site}/${step}`)),
  );
});
