/**
 * Simulates the applications of a machine, and the scripts that read their versions. A container with the tag of the community scripts has
 * one of them, `pihole-FTL.service` is Pi-hole, and containers that Compose has named form projects.
 *
 * The installed version is a file, so a rollback undoes an update.
 */
import { createHash } from 'node:crypto';
import { installedApplicationsScript } from '../../../src/stages/os-patching/applications/clients/installed.ts';
import { imageDigestsScript } from '../../../src/stages/os-patching/applications/clients/registry.ts';
import { releaseChecksScript, releaseScript } from '../../../src/stages/os-patching/applications/clients/releases.ts';
import type { SimNode } from '../../hosts/node.ts';
import type { SimProcess, SimProgram } from '../../hosts/process.ts';

export const simulatedApplicationScripts: ReadonlyMap<string, SimProgram> = new Map([
  [installedApplicationsScript, printInstalled],
  [releaseChecksScript, printReleaseChecks],
  [releaseScript, printRelease],
  [imageDigestsScript, printDigests],
]);

const getVersionFile = (name: string): string => `/root/.${name}`;

export function getInstalledVersion(node: SimNode, name: string): string {
  return node.files.get(getVersionFile(name)) ?? node.applications[name]?.installed ?? '1.0';
}

/** Returns `undefined` if no check can tell. */
function findRelease(node: SimNode, name: string): string | undefined {
  const spec = node.applications[name];
  return spec?.hasNoCheck === true ? undefined : spec?.released;
}

function findScript(world: SimProcess['world'], node: SimNode): string | undefined {
  const named = Object.entries(node.applications).find(([, { kind }]) => kind === 'community-script')?.[0];
  const guest = world.guests.all.find(({ inside }) => inside === node);
  const hasTag = guest?.kind === 'lxc' && guest.tags.some((tag) => /^(community-script|proxmox-helper-scripts)$/i.test(tag));
  return named ?? (hasTag ? guest.name : undefined);
}

/** Returns the application that a call of a recipe updates. */
export function findUpdatedApplication(world: SimProcess['world'], node: SimNode, command: string): string | undefined {
  if (command === 'recipe:community-scripts') return findScript(world, node);
  return command === 'recipe:pihole' ? 'pihole' : /^recipe:docker-compose --only (\S+)/.exec(command)?.[1];
}

/** Returns `undefined` if the scenario gives the application no release, and otherwise whether that is newer. */
export function hasNewRelease(node: SimNode, name: string): boolean | undefined {
  const { released } = node.applications[name] ?? {};
  return released === undefined ? undefined : released !== getInstalledVersion(node, name);
}

export function installRelease(node: SimNode, name: string): void {
  node.files.set(getVersionFile(name), node.applications[name]?.released ?? getInstalledVersion(node, name));
}

function getDigest(project: string, version: string): string {
  return `sha256:${createHash('sha256').update(`${project} ${version}`).digest('hex')}`;
}

/** Compose names a container PROJECT-SERVICE-NUMBER, and its version 1 used underscores. */
function listProjects({ containers = [], crashingContainers, applications }: SimNode): readonly (readonly [string, string])[] {
  const declared = Object.entries(applications).flatMap(([name, { kind }]) => (kind === 'compose' ? `${name}-app-1` : []));
  const projects = [...containers, ...crashingContainers, ...declared].flatMap((name) => {
    const [, project, separator] = /^(.+)([-_])[a-z]+\2\d+$/.exec(name) ?? [];
    return project === undefined ? [] : [[project, separator === '_' ? '1.29.2' : '2.26.1'] as const];
  });
  return [...new Map(projects)];
}

function printInstalled(process: SimProcess): number {
  const { world, node } = process;
  const script = findScript(world, node);
  if (script !== undefined) process.out(`script|https://scripts.example.org/ct/${script}.sh`);
  if (script !== undefined && findRelease(node, script) !== undefined)
    process.out(`version|.${script}|${getInstalledVersion(node, script)}`);
  if (node.applications['pihole']?.kind === 'pihole' || node.enabledServices.some((name) => name.startsWith('pihole-FTL'))) {
    const [installed, released] = [getInstalledVersion(node, 'pihole'), findRelease(node, 'pihole')];
    const isAnswered = released !== undefined && node.applications['pihole']?.checkStatus === undefined;
    for (const part of ['CORE', 'FTL', 'WEB'])
      process.out(
        `pihole|${part}_VERSION=v${installed}`,
        `pihole|${part}_BRANCH=${released === undefined ? 'development' : 'master'}`,
        `pihole|GITHUB_${part}_VERSION=${isAnswered ? `v${released}` : 'null'}`,
      );
  }
  for (const [project, composeVersion] of listProjects(node)) {
    const { isInPortainer = false, folder: own = `/opt/${project}` } = node.applications[project] ?? {};
    const [folder, version] = [isInPortainer ? '/data/compose/1' : own, getInstalledVersion(node, project)];
    const [image, digest, file] = [`registry.example.org/${project}`, getDigest(project, version), `${folder}/compose.yaml`];
    process.out(
      `container|${project}|${folder}|${file}|${composeVersion}|${image}|${digest}`,
      `image|${digest}|${image}@${digest}|${version}`,
    );
    if (!isInPortainer) process.out(`file|${file}`);
  }
  process.out('end');
  return 0;
}

function printReleaseChecks(process: SimProcess): number {
  const name = findScript(process.world, process.node) ?? '';
  const hasCheck = findRelease(process.node, name) !== undefined;
  process.out('200', ...(hasCheck ? [`  if check_for_gh_release "${name}" "example/${name}"; then`] : []));
  return 0;
}

function printRelease(process: SimProcess): number {
  const { node, argv } = process;
  const name = argv[4]?.slice(1) ?? '';
  const { checkStatus } = node.applications[name] ?? {};
  const redirect = `302 https://github.com/example/${name}/releases/tag/v${findRelease(node, name)}`;
  process.out(checkStatus === undefined ? redirect : `${checkStatus} `, `installed ${getInstalledVersion(node, name)}`);
  return 0;
}

function printDigests(process: SimProcess): number {
  for (const address of process.argv.slice(4)) {
    const project = address.split('/')[2] ?? '';
    const released = findRelease(process.node, project);
    const status = process.node.applications[project]?.checkStatus ?? (released === undefined ? 401 : undefined);
    process.out(status === undefined ? `200 ${getDigest(project, released ?? '')}` : `${status} `);
  }
  return 0;
}
