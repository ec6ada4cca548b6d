/** The packages of the `updates` proof. Their changelogs are in Debian's format, compressed, and where Debian puts them. */
import { readFile } from 'node:fs/promises';
import { gzipSync } from 'node:zlib';
import { getKernelRelease, listProxmoxPackages, type DebianPackage, type PackageFile } from '../../packages/proxmox-packages.ts';
import type { Suite } from '../../suite.ts';

/** `old` is named only by the entries of versions that are already installed, so it must never be reported. */
export const cveIds = { kernel: 'CVE-2026-90001', daemon: 'CVE-2026-90002', tool: 'CVE-2026-90003', old: 'CVE-2025-90000' } as const;

export const daemonPath = '/usr/sbin/lab-daemon';

type Entry = readonly [source: string, version: string, text: string];

export function buildChangelogFile(name: string, text: string): PackageFile {
  return { path: `/usr/share/doc/${name}/changelog.Debian.gz`, text: gzipSync(text) };
}

export function formatChangelog(...entries: readonly Entry[]): string {
  const trailer = ' -- Lab <lab@localhost>  Sun, 01 Feb 2026 12:00:00 +0000';
  return entries
    .map(([source, version, text]) => `${source} (${version}) stable; urgency=medium\n\n  * ${text}\n\n${trailer}\n`)
    .join('\n');
}

/** Returns a daemon that its upgrade does not restart, a tool that never runs, and a package whose changelog is malformed. */
export async function listApplicationPackages(version: '1.0-1' | '1.0-2'): Promise<readonly DebianPackage[]> {
  const buildChangelog = (name: string, id: string) =>
    buildChangelogFile(
      name,
      formatChangelog(...(version === '1.0-2' ? [[name, version, `Fix ${id}.`] as const] : []), [name, '1.0-1', `Fix ${cveIds.old}.`]),
    );
  const program = { path: daemonPath, text: await readFile('/usr/bin/sleep'), executable: true };
  return [
    { name: 'lab-daemon', version, files: [program, buildChangelog('lab-daemon', cveIds.daemon)] },
    { name: 'lab-tool', version, files: [buildChangelog('lab-tool', cveIds.tool)] },
    { name: 'lab-malformed', version, files: [buildChangelogFile('lab-malformed', '<html>Not found</html>\n')] },
  ];
}

/** Returns a package for Proxmox's repository whose changelog names no CVE. */
export function buildProxmoxPackage(version: '1.0-1' | '1.0-2'): DebianPackage {
  const entries = ['1.0-2', '1.0-1'].filter((entry) => entry <= version).map((entry): Entry => ['pve-lab', entry, 'Check permissions.']);
  return { name: 'pve-lab', version, files: [buildChangelogFile('pve-lab', formatChangelog(...entries))] };
}

/** Returns the new kernel and its metapackage. As in Proxmox's repository, the signed kernel has a source name and version of its own. */
export function listKernelPackages(suite: Suite): readonly DebianPackage[] {
  const [installed = '', fixed = ''] = (['v1', 'v2'] as const).map((release) => getKernelRelease(suite, release).replace('-pve', ''));
  const series = fixed.split('.').slice(0, 2).join('.');
  const [signedSource, signedVersion] = [`proxmox-kernel-signed-${series}`, fixed.replace('-', '+')];
  const changelog = formatChangelog(
    [signedSource, signedVersion, `Fix ${cveIds.kernel}.`],
    [`proxmox-kernel-${series}`, installed, `Fix ${cveIds.old}.`],
  );
  return listProxmoxPackages(suite, 'v2')
    .filter(({ name }) => name.startsWith(`proxmox-kernel-${series}`))
    .map((spec) => ({
      ...spec,
      control: [`Source: ${signedSource} (${signedVersion})`],
      files: [...(spec.files ?? []), buildChangelogFile(spec.name, changelog)],
    }));
}
