/** Names the applications of a machine and their installed versions. */
import type { HostShell } from '../../../clients/core/command.ts';
import { tryQuery } from '../../../clients/core/query.ts';
import { joinVersions } from '../../../model/applications/composite-version.ts';
import { omitUndefined } from '../../../model/omit-undefined.ts';
import { mapQueryResult, type QueryResult } from '../../../model/query-result.ts';
import { installedApplicationsQuery, type ComposeContainer, type InstalledApplications } from './clients/installed.ts';

export type FoundApplication = {
  readonly name: string;
  readonly installed?: string;
  /** Why proxroll cannot update it. */
  readonly unsupported?: string;
} & (
  | { readonly kind: 'community-script'; readonly url: string }
  | { readonly kind: 'compose'; readonly folder: string; readonly containers: readonly ComposeContainer[] }
  | { readonly kind: 'pihole'; readonly versions: ReadonlyMap<string, string> }
);

/** @throws ShellError if the machine does not respond. */
export async function listApplications(hostShell: HostShell): Promise<QueryResult<readonly FoundApplication[]>> {
  return mapQueryResult(await tryQuery(hostShell, installedApplicationsQuery), describeInstalled);
}

const maxProjects = 100;

export function describeInstalled({ script, pihole, containers }: InstalledApplications): readonly FoundApplication[] {
  const scripted = script && describeScript(script);
  const projects = [...new Set(containers.map(({ project }) => project))].sort().slice(0, maxProjects);
  return [
    // The community script for Pi-hole only calls Pi-hole's own updater.
    ...(scripted === undefined || (pihole !== undefined && scripted.name === 'pihole') ? [] : [scripted]),
    ...(pihole === undefined
      ? []
      : [{ kind: 'pihole', name: 'pihole', versions: pihole, ...omitUndefined({ installed: formatPiholeVersions(pihole, '') }) } as const]),
    ...projects.map((name) =>
      describeProject(
        name,
        containers.filter(({ project }) => project === name),
      ),
    ),
  ];
}

export function stripVersionPrefix(version: string): string {
  return version.replace(/^v(?=\d)/i, '');
}

/** A version file may be named differently from its script, and the script's tools have version files too. */
export function isFileOfScript(file: string, script: string): boolean {
  const normalize = (name: string): string => name.toLowerCase().replaceAll(/^alpine-|_version\.txt$|[^a-z\d]/g, '');
  return normalize(file) === normalize(script);
}

function describeScript({ url, versions }: NonNullable<InstalledApplications['script']>): FoundApplication {
  const name = /\/ct\/([\w.-]{1,100})\.sh$/.exec(url)?.[1] ?? 'community-script';
  const files = [...versions].sort(([a], [b]) => a.localeCompare(b));
  const own = files.find(([file]) => isFileOfScript(file, name));
  const installed =
    own === undefined
      ? joinVersions(files.map(([file, version]) => `${file.replaceAll(/^\.|_version\.txt$/g, '')} ${stripVersionPrefix(version)}`))
      : stripVersionPrefix(own[1]);
  return { kind: 'community-script', name, url, ...omitUndefined({ installed }) };
}

/** @param prefix - `GITHUB_` selects the versions that Pi-hole's own daily check has found. */
export function formatPiholeVersions(versions: ReadonlyMap<string, string>, prefix: '' | 'GITHUB_'): string | undefined {
  const parts = ['Core', 'FTL', 'Web'].map((part) => [part, versions.get(`${prefix}${part.toUpperCase()}_VERSION`) ?? ''] as const);
  const isKnown = parts.every(([, version]) => /^v\d[\w.-]{0,40}$/.test(version));
  return isKnown ? parts.map(([part, version]) => `${part} ${stripVersionPrefix(version)}`).join(', ') : undefined;
}

/** Returns a text such as `redis:7@1a2b3c4d`. */
export function formatImage(image: string, digest: string): string {
  return `${getImageName(image)}@${digest.replace('sha256:', '').slice(0, 8)}`;
}

function getImageName(image: string): string {
  return image.replace(/@.*/, '').split('/').at(-1) ?? '';
}

function describeProject(name: string, containers: readonly ComposeContainer[]): FoundApplication {
  const installed = joinVersions(
    containers.map(({ image, imageId, digests, versionLabel }) => {
      const text = formatImage(image, digests[0] ?? imageId);
      return /^[\w.+-]{1,40}$/.test(versionLabel) ? `${text} (${stripVersionPrefix(versionLabel)})` : text;
    }),
  );
  const [newest] = containers;
  const unsupported = newest && explainUnsupportedProject(newest);
  return { kind: 'compose', name, folder: newest?.folder ?? '', containers, ...omitUndefined({ installed, unsupported }) };
}

function explainUnsupportedProject({ folder, file, hasFile, composeVersion }: ComposeContainer): string | undefined {
  if (composeVersion.startsWith('1.')) return 'docker-compose 1 has started it, so start it once with "docker compose up -d"';
  if (!hasFile && /^\/data\/compose\//.test(file)) return 'Portainer keeps its Compose file, so update the stack in Portainer';
  if (!hasFile) return 'its Compose file is missing, or is inside the container that has started it';
  return /^\/[^'\p{Cc}]{0,400}$/u.test(folder) ? undefined : 'the name of its folder has a quote or a control character';
}
