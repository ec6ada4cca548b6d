/** Debian's needrestart gives a second opinion on restarts. It is not installed in the guests, so neither apt nor proxroll can find it. */
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { run } from '../../command.ts';
import type { LabRun } from '../../isolation/lab-run.ts';
import type { Suite } from '../../suite.ts';
import type { AttachedGuest } from './attached-guest.ts';
import { locateLayer } from './layers.ts';

export const needrestartPackages = ['needrestart'];

const home = '/opt/lab';

/** Returns an overlay layer that has needrestart and its Perl modules in a folder of their own. */
export async function buildNeedrestartLayer(suite: Suite, labRun: LabRun): Promise<string> {
  const layer = join(labRun.folder, 'layer-needrestart');
  await mkdir(join(layer, 'opt'), { recursive: true });
  await run(['cp', '-a', (await locateLayer(suite, needrestartPackages)).files, join(layer, home)]);
  return layer;
}

/** Lists the services and sessions that run old code. */
export async function listOutdatedServices(guest: AttachedGuest): Promise<readonly string[]> {
  const modules = ['share/perl5', 'share/perl/*', 'lib/*/perl/*', 'lib/*/perl5/*'].map((path) => `${home}/usr/${path}`).join(' ');
  const printed = await guest.runScript(
    `PERL5LIB=$(printf %s: ${modules}) ${home}/usr/sbin/needrestart -c ${home}/etc/needrestart/needrestart.conf -b -r l -l`,
  );
  if (!printed.includes('NEEDRESTART-VER')) throw new Error(`needrestart printed: ${printed}`);
  return printed.match(/(?<=^NEEDRESTART-(?:SVC|SESS|CONT): ).+/gm) ?? [];
}
