/**
 * Lists the files that `proxroll service install` copies from an npm installation. Each goes to the same path as in the Debian package, so
 * installing that package later replaces the copies instead of being shadowed by them.
 */
import { shippedRecipes } from '../recipes/shipped-recipes.mjs';

export const unitSourceFolder = 'systemd';
export const unitFolder = '/usr/lib/systemd/system';

/** The first line of each installed unit. The maintainer scripts of the Debian package search for it too. */
export const installedUnitMarker = '# Installed by "proxroll service install".';

/** The executable of an npm installation, the two bundles, and the launcher that loads them. */
export const programFiles = ['dist/proxroll.mjs', 'dist/program.js', 'dist/page.mjs', 'dist/proxroll.cjs'] as const;

export interface SupportFile {
  /** The path in the npm package, which is also the path in the repository. */
  readonly source: string;
  /** The file is compressed if this path ends in `.gz`. */
  readonly destination: string;
  readonly isExecutable?: true;
  /** The administrator may edit such a file, so it is never overwritten or removed. */
  readonly isConfiguration?: true;
}

export const systemUserFile = '/usr/lib/sysusers.d/proxroll.conf';

const sharedFile = (path: string): SupportFile => ({ source: `share/${path}`, destination: `/usr/share/proxroll/${path}` });
const sharedScript = (path: string): SupportFile => ({ ...sharedFile(path), isExecutable: true });

/** The build generates the JSON Schemas into this folder. */
export const schemaSourceFolder = 'dist/schemas';
export const schemaFolder = '/usr/share/proxroll/schemas';

export function toSchemaFile(name: string): SupportFile {
  return { source: `${schemaSourceFolder}/${name}`, destination: `${schemaFolder}/${name}` };
}

export const supportFiles: readonly SupportFile[] = [
  { source: 'debian/proxroll.sysusers', destination: systemUserFile },
  { source: 'debian/needrestart/proxroll.conf', destination: '/etc/needrestart/conf.d/proxroll.conf', isConfiguration: true },
  { source: 'dist/manual.html', destination: '/usr/share/pve-docs/proxroll.html' },
  ...['after-service', 'arm-wake-timer', 'report-failure'].map(sharedScript),
  ...['after-web-server', 'copy-web-certificate', 'grant-web-access', 'watch-web-inputs'].map(sharedScript),
  ...['hooks/healthchecks', 'hooks/kubernetes-drain', 'hooks/wake-server'].map(sharedScript),
  ...[...shippedRecipes.keys()].map((name) => sharedScript(`update/${name}`)),
  ...['grafana/proxroll.json', 'prometheus/proxroll.rules.yml'].map(sharedFile),
  { source: 'etc/config.yaml', destination: '/usr/share/doc/proxroll/examples/config.yaml' },
  { source: 'etc/household.yaml', destination: '/usr/share/doc/proxroll/examples/household.yaml' },
  { source: 'debian/proxroll.8', destination: '/usr/share/man/man8/proxroll.8.gz' },
  { source: 'debian/proxroll-config.5', destination: '/usr/share/man/man5/proxroll-config.5.gz' },
  { source: 'debian/completions/proxroll', destination: '/usr/share/bash-completion/completions/proxroll' },
  { source: 'debian/completions/_proxroll', destination: '/usr/share/zsh/vendor-completions/_proxroll' },
];

/**
 * Returns a unit of the Debian package with the marker line added and `/usr/bin/proxroll` replaced.
 *
 * @param command The paths of Node.js and the program. They must not contain characters that systemd would interpret.
 */
export function renderInstalledUnit(packagedUnit: string, command: readonly string[]): string {
  return `${installedUnitMarker}\n${packagedUnit.replaceAll('/usr/bin/proxroll ', `${command.join(' ')} `)}`;
}
