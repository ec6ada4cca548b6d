/** Simulates `apt-cache show NAME[=VERSION]...` for pending packages, and `apt-cache madison NAME...`. */
import type { SimProcess } from '../../hosts/process.ts';
import type { SimPendingPackage } from '../../packages/apt-state.ts';
import { findRepositoryOf } from '../../packages/repositories.ts';

/** The simulator has no package for a kernel series, so its versions are those of the images. */
function printOfferedVersions(process: SimProcess): number {
  const { node } = process;
  for (const wanted of process.argv.slice(2))
    for (const item of [...node.apt.pending, ...node.apt.otherVersions]) {
      if (item.name !== wanted && (item.kernel === undefined || item.source !== wanted)) continue;
      const usualSuite = /-security/i.test(item.origin) ? `${node.codename}-security` : node.codename;
      const { uri = 'http://mirror.example.org/', suite = usualSuite, component = 'main' } = findRepositoryOf(item, node) ?? {};
      process.out(`${wanted} | ${item.to.padStart(10)} | ${uri.replace(/\/$/, '')} ${suite}/${component} amd64 Packages`);
    }
  return 0;
}

export function simulateAptCache(process: SimProcess): number {
  if (process.argv[1] === 'madison') return printOfferedVersions(process);
  if (process.argv[1] !== 'show') return process.fail(100, `E: Invalid operation ${process.argv[1] ?? ''}`);
  const { pending, otherVersions } = process.node.apt;
  const isNamed = ({ name, to }: SimPendingPackage) => process.argv.includes(`${name}=${to}`);
  const found = [...pending.filter((item) => process.argv.includes(item.name) || isNamed(item)), ...otherVersions.filter(isNamed)];
  for (const { name, source, to, bytes } of found) {
    const bareName = name.replace(/:.*/, '');
    process.out(`Package: ${bareName}`, ...(source === bareName ? [] : [`Source: ${source}`]), `Version: ${to}`, `Size: ${bytes}`, '');
  }
  return found.length === 0 ? process.fail(100, 'E: No packages found') : 0;
}
