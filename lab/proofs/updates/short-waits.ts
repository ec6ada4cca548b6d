/** Verifies in the installed package what keeps waits short: the code cache, the reused refresh, and the inventory in the background. */
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { LabCluster } from '../../cluster/lab-cluster.ts';
import { createCommandVerifier } from '../../operator/verify-command.ts';
import type { Verdict } from '../../verification/verdict.ts';

const cache = '/usr/share/proxroll/program.cache';
/** Prints `rejected: false` if V8 accepts cached code, and `rejected: undefined` if it gets none. */
const observer = `const vm = require('node:vm');
vm.Script = class extends vm.Script { constructor(...args) { super(...args); console.log('rejected:', this.cachedDataRejected); } };`;
const observeStart = 'node -r /root/observer.cjs /usr/bin/proxroll config show';
const awaitInventory = 'while systemctl list-jobs --no-legend | grep -q proxroll-inventory; do sleep 1; done';
/** The service is frozen meanwhile, so that it cannot resume the run before `status` has read it. */
const readStatusAtStart =
  'systemctl start proxroll; systemctl kill --signal=STOP proxroll; proxroll status --json; systemctl kill --signal=CONT proxroll';

/** The run pauses before it installs anything, and is then cancelled. pve1 must have security updates pending. */
export async function verifyShortWaits(cluster: LabCluster): Promise<readonly Verdict[]> {
  const verify = createCommandVerifier(cluster);
  const configFile = join(cluster.node('pve1').host.root, 'etc/proxroll/config.yaml');
  const config = await readFile(configFile, 'utf8');
  await writeFile(configFile, `${config}hooks: { veto: { for: nodes, before: /usr/bin/false } }\n`);
  const verdicts = [
    await verify('run --yes pauses for a failing hook', 'proxroll run --yes', 4, /hook veto/),
    await verify('the service does not repeat the refresh', "journalctl -u proxroll | grep -c 'refreshing package lists'", 1, /^0$/m),
    await verify('the inventory follows in its own unit', `${awaitInventory}; proxroll updates`, 0, /^pve1 +security/m),
    await verify('status shows a start', readStatusAtStart, 0, /"starting": true/),
    await verify('the run can be cancelled', 'proxroll status --follow; proxroll cancel'),
    await verify('the inventory follows a cancellation too', `${awaitInventory}; proxroll updates`, 0, /^pve1 +security/m),
    await verify(
      'no unit has failed',
      'systemctl is-failed proxroll-inventory; journalctl -u proxroll -u proxroll-inventory',
      0,
      /^inactive/,
    ),
  ];
  await writeFile(configFile, config);
  return verdicts;
}

/** This ends by purging the package. */
export async function verifyCodeCache(cluster: LabCluster): Promise<readonly Verdict[]> {
  const verify = createCommandVerifier(cluster);
  await writeFile(join(cluster.node('pve1').host.root, 'root/observer.cjs'), observer);
  return [
    await verify('only root can write the code cache', `stat -c '%U %a' ${cache}`, 0, /^root 644$/m),
    await verify('a command uses it', observeStart, 0, /rejected: false/),
    await verify('a command works with a cache of another Node.js', `touch /usr/bin/node; ${observeStart}`, 0, /rejected: undefined/),
    await verify(
      'a package that replaces Node.js renews the cache',
      `mkdir -p /root/node/DEBIAN /root/node/usr/bin && cp /usr/bin/node /root/node/usr/bin/ &&
printf 'Package: lab-node\\nVersion: 1\\nArchitecture: all\\nMaintainer: lab\\nReplaces: nodejs\\nDescription: node\\n' >/root/node/DEBIAN/control &&
dpkg-deb --build /root/node && dpkg --install /root/node.deb && ${observeStart}`,
      0,
      /triggers for proxroll[^]*rejected: false/,
    ),
    await verify('a purge leaves no file of the program', 'dpkg --purge proxroll && test ! -e /usr/share/proxroll'),
  ];
}
