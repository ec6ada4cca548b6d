/** Simulates `dpkg-query -W -f=FORMAT [PACKAGE...]` and `dpkg-query --search`. */
import type { SimProcess } from '../../hosts/process.ts';
import { packagesByProgram } from '../../packages/service-restarts.ts';

export function simulateDpkgQuery(process: SimProcess): number {
  const { apt } = process.node;
  if (process.argv[1] === '--search') return runSearch(process);
  const parts = parseFormat(process.argv.find((arg) => arg.startsWith('-f='))?.slice(3) ?? '${Package}\\t${Version}\\n');
  const names = process.argv.slice(1).filter((arg) => !arg.startsWith('-'));
  const hasSource = parts.includes(3);
  let exitCode = 0;
  let text = '';
  for (const name of names.length > 0 ? names : [...apt.installed.keys()].sort()) {
    const version = apt.installed.get(name);
    if (version === undefined) {
      exitCode = process.fail(1, `dpkg-query: no packages found matching ${name}`);
      continue;
    }
    const source = hasSource ? ([...apt.pending, ...apt.otherVersions].find((item) => item.name === name)?.source ?? name) : '';
    const values = [apt.held.includes(name) ? 'hi ' : (apt.states.get(name) ?? 'ii '), name, version, source];
    for (const part of parts) text += typeof part === 'number' ? values[part] : part;
  }
  process.write(text);
  return exitCode;
}

/** Metapackages such as `linux-image-amd64` are excluded, because they have no file in /boot. */
const kernelPackagePattern = /^(linux-image-(?!(amd64|arm64|generic|virtual|cloud|rpi)\b)|(proxmox|pve)-kernel-\d)/;

/**
 * Handles `--search PATTERN…` for kernels, service units, libraries and programs that are named after their package. Each pattern without
 * a match prints an error and sets exit code 1 (seen with dpkg 1.21).
 */
function runSearch(process: SimProcess): number {
  const { installed } = process.node.apt;
  const kernels = [...installed.keys()].filter((name) => kernelPackagePattern.test(name));
  const missing = process.argv.slice(2).filter((pattern) => {
    const [, file = ''] = /^(?:\*\/systemd\/system|\/usr\/bin)\/(.+)$/.exec(pattern) ?? [];
    const [, library] = /^\*\/(.+)\.so\*$/.exec(pattern) ?? [];
    const [, program = ''] = /^\*\/([^/*]+)$/.exec(pattern) ?? [];
    const namePattern = ownerPatternsByPath.get(pattern);
    const owner =
      [...installed.keys()].find((name) => namePattern?.test(name)) ??
      library ??
      (program === '' ? undefined : (packagesByProgram.get(program) ?? program)) ??
      file.replace(/\.service$/, '').replace(/^unattended-upgrade$/, '$&s');
    const found = pattern.startsWith('/boot/vmlinu')
      ? kernels.map((name) => `${name}: /boot/vmlinuz-${name.replace(/^(linux-image|(proxmox|pve)-kernel)-/, '')}`)
      : installed.has(owner)
        ? [`${owner}: ${pattern.replace('*', '/usr/lib')}`]
        : [];
    process.out(...found);
    return found.length === 0;
  });
  return process.fail(missing.length === 0 ? 0 : 1, ...missing.map((pattern) => `dpkg-query: no path found matching pattern ${pattern}`));
}

/** A part of the format is literal text or the index of a field: status, name, version or source package. */
type FormatPart = string | 0 | 1 | 2 | 3;

const fields: Readonly<Record<string, FormatPart | undefined>> = {
  '${db:Status-Abbrev}': 0,
  '${Package}': 1,
  '${binary:Package}': 1,
  '${Version}': 2,
  '${source:Version}': 2,
  '${source:Package}': 3,
};

function parseFormat(format: string): readonly FormatPart[] {
  return format
    .replace(/\\t/g, '\t')
    .replace(/\\n/g, '\n')
    .split(/(\$\{[^}]*\})/)
    .map((part) => fields[part] ?? part);
}

const ownerPatternsByPath: ReadonlyMap<string, RegExp> = new Map([
  ['/usr/src/*/dkms.conf', /-dkms$/],
  ['/usr/share/perl5/PVE/Storage/Custom', /^linstor-proxmox$/],
]);
