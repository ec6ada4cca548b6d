/** This file rebuilds Debian packages from their installed files, which gives the lab an update of real software. */
import { mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { run } from '../command.ts';
import { prepareBaseFileSystem } from '../rootfs.ts';
import { prepareTools } from '../tools.ts';
import type { LabCluster } from '../cluster/lab-cluster.ts';

/** The file list includes documentation that was never unpacked, so missing files are skipped. */
const copyInstalledFilesScript = `base=$1 info=$2 tree=$3
cd "$base"
sed 's:^/::' "$info.list" | while read -r path; do if [ -e "$path" ] || [ -L "$path" ]; then echo "$path"; fi; done |
  tar -c --no-recursion -T - | tar -x -C "$tree"
for name in conffiles preinst postinst prerm postrm shlibs symbols triggers; do
  [ ! -e "$info.$name" ] || cp "$info.$name" "$tree/DEBIAN/$name"
done`;

/**
 * Publishes packages of the nodes' base system with a higher version, and returns that version.
 *
 * @param isSelected Selects a package by its entry in dpkg's status file. All selected packages must have the same version.
 */
export async function publishRebuiltPackages(cluster: LabCluster, isSelected: (control: string) => boolean): Promise<string> {
  const base = await prepareBaseFileSystem(cluster.plan.suite, await prepareTools(), cluster.plan.extraPackages);
  const entries = (await readFile(join(base, 'var/lib/dpkg/status'), 'utf8')).split(/(?<=\n)\n/).filter(isSelected);
  const installed = readControlField(entries[0] ?? '', 'Version');
  const version = `${installed}+lab1`;
  const archives: string[] = [];
  for (const entry of entries) {
    const [name, architecture] = [readControlField(entry, 'Package'), readControlField(entry, 'Architecture')];
    const info = join(base, 'var/lib/dpkg/info', /^Multi-Arch: same$/m.test(entry) ? `${name}:${architecture}` : name);
    const tree = join(cluster.folder, `rebuilt-${name}`);
    await mkdir(join(tree, 'DEBIAN'), { recursive: true });
    const control = entry
      .replace(/^Status: .*\n/m, '')
      .replace(/^Conffiles:\n(?: .*\n)+/m, '')
      .replace(/^Version: .*$/m, `Version: ${version}`)
      .replaceAll(`(= ${installed})`, `(= ${version})`);
    await writeFile(join(tree, 'DEBIAN/control'), control);
    await run(['sh', '-e', '-c', copyInstalledFilesScript, 'copy', base, info, tree]);
    const archive = join(cluster.folder, `${name}_${version}_${architecture}.deb`);
    await run(['dpkg-deb', '--root-owner-group', '-Znone', '--build', tree, archive]);
    await rm(tree, { recursive: true });
    archives.push(archive);
  }
  await cluster.repository.take(...archives);
  return version;
}

export function readControlField(control: string, field: string): string {
  const value = new RegExp(`^${field}: (.+)$`, 'm').exec(control)?.[1];
  if (value === undefined) throw new Error(`dpkg's status entry has no ${field} field: ${control}`);
  return value;
}
