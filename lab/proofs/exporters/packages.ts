/** This file downloads Debian's node exporter and Prometheus packages, once for each Debian release. */
import { randomBytes } from 'node:crypto';
import { mkdir, readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { run } from '../../command.ts';
import { downloadSuitePackages } from '../../vm/tools.ts';
import type { Suite } from '../../suite.ts';
import { cacheFolder, exists, hashOf, keep } from '../../tools.ts';

const names = ['prometheus-node-exporter', 'prometheus'] as const;

export interface MonitoringPackages {
  /** The path of the exporter's .deb file, which is added to the lab's repository. */
  readonly exporter: string;
  /** The path of the Prometheus binary. The package is not installed, because its web pages need a dozen more packages. */
  readonly prometheus: string;
}

/** Returns the cached packages. The first call needs network access. */
export async function downloadMonitoringPackages(suite: Suite): Promise<MonitoringPackages> {
  const folder = join(cacheFolder, `monitoring-${suite}-${hashOf([suite, ...names])}`);
  if (!(await exists(folder))) {
    const fresh = `${folder}.${randomBytes(4).toString('hex')}`;
    await mkdir(fresh, { recursive: true });
    await downloadSuitePackages(fresh, suite, names);
    const archive = await findArchive(fresh, 'prometheus_');
    await run(['dpkg-deb', '-x', archive, join(fresh, 'extracted')]);
    await Promise.all([archive, join(fresh, 'lists')].map((path) => rm(path, { recursive: true })));
    await keep(fresh, folder);
  }
  return { exporter: await findArchive(folder, 'prometheus-node-exporter_'), prometheus: join(folder, 'extracted/usr/bin/prometheus') };
}

async function findArchive(folder: string, start: string): Promise<string> {
  const name = (await readdir(folder)).find((one) => one.startsWith(start) && one.endsWith('.deb'));
  if (name === undefined) throw new Error(`the mirror has no ${start.replace('_', '')}`);
  return join(folder, name);
}
