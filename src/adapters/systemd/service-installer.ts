/** Implements `ServiceInstaller` with the local file system and systemd. */
import { existsSync } from 'node:fs';
import { chmod, mkdir, readdir, readFile, realpath, rename, rm, rmdir, stat, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { gzipSync } from 'node:zlib';
import type { HostShell } from '../../clients/core/command.ts';
import { runQuery } from '../../clients/core/query.ts';
import { proxrollServiceStateQuery } from '../../clients/linux/systemd/proxroll-units.ts';
import {
  controlUnits,
  createWebUiUser,
  enableDefaultUnits,
  isProxrollPackageInstalledQuery,
  isProxrollServiceMissingQuery,
  writeCodeCache,
} from '../../clients/linux/systemd/service-setup.ts';
import { reloadUnitFiles } from '../../clients/linux/systemd/timer-schedule.ts';
import type { ExecutableLocation, PathPermissions } from '../../model/installation/installation-facts.ts';
import {
  installedUnitMarker,
  programFiles,
  renderInstalledUnit,
  schemaSourceFolder,
  supportFiles,
  toSchemaFile,
  unitFolder,
  unitSourceFolder,
} from '../../model/installation/service-files.ts';
import type { ServiceInstaller } from '../../ports/service-installer.ts';
import type { Shell } from '../../ports/shell.ts';

export interface ServiceInstallerOptions {
  readonly shell: Shell;
  /** The folder of the npm package, with all symbolic links resolved. */
  readonly packageFolder: string;
  readonly nodeJsPath: string;
  /** The folder below which files are installed. It is `/` except in tests. */
  readonly root: string;
}

const mainUnit = 'proxroll.service';

export function createServiceInstaller({ shell, packageFolder, nodeJsPath, root }: ServiceInstallerOptions): ServiceInstaller {
  const local: HostShell = { shell, host: { name: 'this node', own: true } };
  const programPath = join(packageFolder, programFiles[0]);
  const isSystemdRunning = () => existsSync(join(root, '/run/systemd/system'));
  const getUnitPath = (unit: string) => join(root, unitFolder, unit);
  const listPackagedUnits = () => listFolder(join(packageFolder, unitSourceFolder));
  const listSupportFiles = async () => [...supportFiles, ...(await listFolder(join(packageFolder, schemaSourceFolder))).map(toSchemaFile)];

  return {
    inspect: async () => {
      const units = (await listPackagedUnits()).map((unit) => join(unitSourceFolder, unit));
      const sources = [...programFiles, unitSourceFolder, ...units, ...(await listSupportFiles()).map(({ source }) => source)];
      return {
        isSystemdRunning: isSystemdRunning(),
        isDebianPackageInstalled: existsSync(join(root, '/var/lib/dpkg')) && (await runQuery(local, isProxrollPackageInstalledQuery)),
        program: await inspectLocation(
          programPath,
          sources.map((source) => join(packageFolder, source)),
        ),
        nodeJs: await inspectLocation(nodeJsPath, [nodeJsPath]),
      };
    },
    isServiceMissingOnNode: async () =>
      isSystemdRunning() && existsSync(join(root, '/etc/pve')) && runQuery(local, isProxrollServiceMissingQuery),
    isServiceActive: async () => isSystemdRunning() && (await runQuery(local, proxrollServiceStateQuery)).active,
    hasStoredRuns: () => existsSync(join(root, '/var/lib/proxroll/runs')),
    install,
    writeCodeCache: () => writeCodeCache(local, nodeJsPath, programPath),
    uninstall,
  };

  async function install(): Promise<'installed' | 'updated'> {
    const [units, previousUnits] = await Promise.all([listPackagedUnits(), listInstalledUnits()]);
    const isUpdate = previousUnits.includes(mainUnit);
    await createFolder(join(root, '/etc/proxroll'));
    await copySupportFiles();
    await createWebUiUser(local);
    await removeUnits(previousUnits.filter((unit) => !units.includes(unit)));
    for (const unit of units) if (unit !== mainUnit) await writeUnit(unit);
    // An update respects it if the administrator has disabled these units.
    if (!isUpdate) await enableDefaultUnits(local);
    // This unit is written last, so that repeating an interrupted installation is not mistaken for an update.
    await writeUnit(mainUnit);
    await reloadUnitFiles(local);
    // The socket of the web UI stays open, and starts the new version on the next request.
    if (isUpdate) await controlUnits(local, 'stop', ['proxroll-page.service']);
    return isUpdate ? 'updated' : 'installed';
  }

  async function uninstall(metricsFolder: string): Promise<'removed' | 'not-installed'> {
    const units = await listInstalledUnits();
    if (units.length === 0) return 'not-installed';
    await removeUnits(units);
    await reloadUnitFiles(local);
    await controlUnits(local, 'reset-failed', ['proxroll*']);
    for (const { destination, isConfiguration } of await listSupportFiles()) {
      if (isConfiguration) continue;
      await rm(join(root, destination), { force: true });
      await removeEmptyProxrollFolders(dirname(destination));
    }
    await rm(join(root, metricsFolder, 'proxroll.prom'), { force: true });
    return 'removed';
  }

  async function copySupportFiles(): Promise<void> {
    for (const { source, destination, isExecutable, isConfiguration } of await listSupportFiles()) {
      const path = join(root, destination);
      if (isConfiguration && existsSync(path)) continue;
      const content = await readFile(join(packageFolder, source));
      await replaceFile(path, path.endsWith('.gz') ? gzipSync(content) : content, isExecutable ? 0o755 : 0o644);
    }
  }

  async function writeUnit(unit: string): Promise<void> {
    const packaged = await readFile(join(packageFolder, unitSourceFolder, unit), 'utf8');
    await replaceFile(getUnitPath(unit), renderInstalledUnit(packaged, [nodeJsPath, programPath]), 0o644);
  }

  /** Lists the units that any version of `proxroll service install` has written. */
  async function listInstalledUnits(): Promise<readonly string[]> {
    const installed: string[] = [];
    for (const unit of await listFolder(join(root, unitFolder)))
      if (/^proxroll.*\.(service|socket|timer|path)$/.test(unit))
        if ((await readFile(getUnitPath(unit), 'utf8')).startsWith(installedUnitMarker)) installed.push(unit);
    return installed;
  }

  async function removeUnits(units: readonly string[]): Promise<void> {
    if (units.length === 0) return;
    // systemd cannot stop a template unit, so the pattern selects its instances.
    const running = units.map((unit) => unit.replace('@.', '@*.'));
    await controlUnits(local, 'stop', running);
    await controlUnits(local, 'disable', units);
    for (const unit of units) await rm(getUnitPath(unit));
  }

  /** Removes a folder and its parents while they are empty. Folders that proxroll shares with other packages are left alone. */
  async function removeEmptyProxrollFolders(folder: string): Promise<void> {
    const path = join(root, folder);
    if (!folder.includes('/proxroll') || !existsSync(path) || (await readdir(path)).length > 0) return;
    await rmdir(path);
    await removeEmptyProxrollFolders(dirname(folder));
  }
}

async function inspectLocation(executable: string, files: readonly string[]): Promise<ExecutableLocation> {
  const existing = files.filter((file) => existsSync(file));
  // Whoever can write to the target of a symbolic link, or to a folder above that target, controls the file too.
  const paths = [...existing, ...(await Promise.all(existing.map((file) => realpath(file))))].flatMap(listPathAndParents);
  return {
    path: executable,
    permissions: await Promise.all([...new Set(paths)].map(readPermissions)),
    missingFiles: files.filter((file) => !existing.includes(file)),
  };
}

function listPathAndParents(path: string): readonly string[] {
  return path === dirname(path) ? [path] : [...listPathAndParents(dirname(path)), path];
}

async function readPermissions(path: string): Promise<PathPermissions> {
  const stats = await stat(path);
  return { path, uid: stats.uid, gid: stats.gid, mode: stats.mode & 0o7777, isFolder: stats.isDirectory() };
}

async function listFolder(folder: string): Promise<readonly string[]> {
  return existsSync(folder) ? (await readdir(folder)).sort() : [];
}

/** Replaces a file atomically, because a run in progress may be about to use it. The mode does not depend on the umask. */
async function replaceFile(path: string, content: string | Uint8Array, mode: number): Promise<void> {
  const temporary = `${path}.new`;
  await createFolder(dirname(path));
  await writeFile(temporary, content);
  await chmod(temporary, mode);
  await rename(temporary, path);
}

/** Creates a folder and its missing parents, readable for everyone whatever the umask is. Existing folders keep their mode. */
async function createFolder(folder: string): Promise<void> {
  for (const path of listPathAndParents(folder)) {
    if (existsSync(path)) continue;
    await mkdir(path);
    await chmod(path, 0o755);
  }
}
