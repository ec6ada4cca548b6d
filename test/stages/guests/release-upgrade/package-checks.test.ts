import assert from 'node:assert/strict';
import { test } from 'node:test';
import { knownValue } from '../../../../src/model/query-result.ts';
import { checkGuestPackages } from '../../../../src/stages/guests/release-upgrade/package-checks.ts';

test('reports only the removals of manually installed packages that have no successor', () => {
  const manual = ['libsmbclient', 'libxmlsec1-nss', 'libevent-2.1-7', 'php8.2-fpm', 'php8.2-gd', 'libapache2-mod-vendor2'];
  const changes = ['base-files', 'libsmbclient0', 'libxmlsec1t64-nss', 'php8.4-fpm'].map((name) => ({ name, to: '13.8', origin: '' }));
  const upgrade = knownValue({ changes, removals: [...manual, 'dependency', 'php8.2-opcache'], keptBack: [] });
  const trial = knownValue({ failures: [], legacyKeyUris: [], upgrade, sizes: { downloadBytes: 0, growthBytes: 0 } });
  const problems = checkGuestPackages({ manual, trial, installed: {}, held: [], dpkgAudit: '', fileSystems: [] });
  assert.deepEqual(
    problems.map(({ evidence }) => evidence),
    ['libapache2-mod-vendor2', 'php8.2-gd'],
  );
});
