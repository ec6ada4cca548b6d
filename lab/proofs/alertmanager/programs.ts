/** This file downloads the programs of Debian's monitoring packages, once for each Debian release. */
import { randomBytes } from 'node:crypto';
import { mkdir, readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { run } from '../../command.ts';
import { downloadSuitePackages } from '../../vm/tools.ts';
import type { Suite } from '../../suite.ts';
import { cacheFolder, exists, hashOf, keep } from '../../tools.ts';

const names = ['prometheus', 'prometheus-alertmanager'] as const;

/**
 * Returns a cached folder with the unpacked packages of Prometheus and Alertmanager. They are not installed, because their web pages need a
 * dozen more packages. The first call needs network access.
 */
export async function unpackAlertingPackages(suite: Suite): Promise<string> {
  const folder = join(cacheFolder, `alerting-${suite}-${hashOf([suite, ...names])}`);
  if (await exists(folder)) return folder;
  const fresh = `${folder}.${randomBytes(4).toString('hex')}`;
  const archives = join(fresh, 'archives');
  await mkdir(archives, { recursive: true });
  await downloadSuitePackages(archives, suite, names);
  for (const name of await readdir(archives)) if (name.endsWith('.deb')) await run(['dpkg-deb', '-x', join(archives, name), fresh]);
  await rm(archives, { recursive: true });
  await keep(fresh, folder);
  return folder;
}
