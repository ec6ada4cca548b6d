import assert from 'node:assert/strict';
import { test } from 'node:test';
import { aptSettingsQuery } from '../../../src/clients/apt/unattended-upgrades.ts';
import { runInlineScenario } from '../../engine/harness.ts';
import { parsed } from '../command-results.ts';

test('reads proxies and their detection scripts in any letter case', () => {
  const dump = [
    'Acquire::http::proxy "http://a:3142";',
    'Acquire::http::proxy::deb.debian.org "http://c:1";',
    'Acquire::http::proxy::x.org "DIRECT";',
    'Acquire::HTTPS::Proxy "http://b:3142";',
    'Acquire::http::Proxy-Auto-Detect "/usr/local/bin/apt-proxy-detect.sh";',
    'Acquire::http::ProxyAutoDetect "/x";',
    'APT::periodic::unattended-upgrade "1";',
  ];
  assert.deepEqual(parsed(aptSettingsQuery, `${dump.join('\n')}\n`), {
    proxies: ['http://a:3142', 'http://c:1', 'http://b:3142'],
    proxyDetectors: ['/usr/local/bin/apt-proxy-detect.sh', '/x'],
    unattended: true,
  });
});

test('patches the proxy that a detection script names before its clients', async () => {
  const { log } = await runInlineScenario(`
intent: An apt cache must be patched first although only a script names it
world: three-nodes
due: []
guests:
  110:
    kind: lxc
    name: wiki
    on: pve1
    inside:
      pending: &pending [{ name: curl, from: 8.14.1-1, to: 8.14.1-2 }]
      files:
        /etc/apt/apt.conf.d/proxy: 'Acquire::http::Proxy-Auto-Detect "/usr/local/bin/find-proxy";'
        /usr/local/bin/find-proxy: |
          #!/bin/sh
          # Before: http://10.98.0.111:3142
          nc -z 10.98.0.112 3142 && echo "http://10.98.0.112:3142" || echo DIRECT
  111: { kind: lxc, name: former, on: pve2, inside: { pending: *pending } }
  112: { kind: lxc, name: cache, on: pve3, inside: { pending: *pending } }
config: { guests: { patch: { 110: wiki, 111: former, 112: cache } } }
expect: { run: finished }
`);
  assert.match(log.join('\n'), /plan: ct 112 \(cache\), then ct 110 \(wiki\)/);
});
