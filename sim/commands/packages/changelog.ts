/** Simulates proxroll's scripts that read changelogs. The simulated repositories have no changelog server. */
import { changelogScriptExitCodes } from '../../../src/clients/apt/changelog.ts';
import { maxChangelogBytes } from '../../../src/model/cves/changelog.ts';
import type { SimProcess } from '../../hosts/process.ts';
import { getArchiveFileName } from '../../packages/apt.ts';

export function printChangelog(process: SimProcess): number {
  const [, , , , method, wanted = '', , neededKib] = process.argv;
  const { apt, fileSystems } = process.node;
  const pending = [...apt.pending, ...apt.otherVersions].find(({ name, to }) => `${name}=${to}` === wanted);
  if (method === 'server' || pending === undefined)
    return process.fail(1, `E: Failed to fetch changelog:/${wanted}  Changelog unavailable for ${wanted}`);
  const { source, to, changelog } = pending;
  const freeBytes = (fileSystems['/var'] ?? fileSystems['/'])?.freeBytes ?? Number.POSITIVE_INFINITY;
  const isDownloaded = apt.fetched.has(getArchiveFileName(pending));
  if (!isDownloaded && freeBytes < Number(neededKib) * 1024) return changelogScriptExitCodes.noSpace;
  if (changelog === 'missing') return changelogScriptExitCodes.notInArchive;
  if (changelog === 'unreachable' && !isDownloaded)
    return process.fail(1, `E: Failed to fetch http://mirror.example/${source}.deb  503  Service Unavailable`);
  const header = `${source} (${to}) stable; urgency=medium\n\n`;
  if (changelog === 'malformed') process.write('<html>\u001b[2J CVE-2026-0001</html>\n');
  else if (changelog === 'huge') process.write(header.padEnd(maxChangelogBytes, '  * Fix a bug.\n'));
  else {
    const lines = changelog === 'unreachable' || changelog.length === 0 ? ['  * Fix a bug.'] : changelog.map((id) => `  * Fix ${id}.`);
    process.write(`${header}${lines.join('\n')}\n\n -- Maintainer <maintainer@example.org>  Sun, 01 Feb 2026 12:00:00 +0000\n`);
  }
  return 0;
}

export function printPastUpgrades(process: SimProcess): number {
  const { node, world, argv } = process;
  const sinceMs = Math.min(world.timers.now() - 26 * 3_600_000, argv.at(-1) === 'boot' ? node.bootedAtMs : Infinity);
  for (const { name, from, to, origin, changelog, atMs } of node.apt.upgradeLog.values()) {
    const isFix = /-security/i.test(origin) || (typeof changelog !== 'string' && changelog.length > 0);
    if (atMs >= sinceMs)
      process.out(
        `${name.replace(/:.*/, '')} ${node.apt.hasLog ? from : `@${Math.floor(atMs / 1000)}`} ${to}${changelog === 'missing' ? '' : ` ${to}${isFix ? '!' : ''}`}`,
      );
  }
  return 0;
}
