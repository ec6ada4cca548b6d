/** Finds the application of a guest that a recipe can update. */
import type { HostShell } from '../../clients/core/command.ts';
import { tryQuery } from '../../clients/core/query.ts';
import { composeProjectsQuery } from '../../clients/linux/compose-projects.ts';
import { statPathsQuery } from '../../clients/linux/host-paths.ts';
import { valueOrDefault } from '../../model/query-result.ts';

export type Application = 'pihole' | 'docker-compose' | 'community-scripts';

export interface RecipeSuggestion {
  readonly settings: readonly string[];
  /** It is missing for a recipe that updates the whole system. */
  readonly application?: Application;
  /** What the owner should know before turning it on. */
  readonly note?: string;
}

export const communityScriptsRecipe: RecipeSuggestion = {
  application: 'community-scripts',
  settings: ["update: 'recipe:community-scripts'"],
  note: 'runs downloaded scripts as root',
};

export async function findApplicationRecipe(
  services: readonly string[],
  hasDockerContainers: boolean,
  hostShell: HostShell,
): Promise<RecipeSuggestion | undefined> {
  if (services.some((name) => name.startsWith('pihole-FTL')))
    return { application: 'pihole', settings: ["update: 'recipe:pihole'", "checks: ['dns:///example.org']"] };
  const folders = hasDockerContainers ? await readComposeFolders(hostShell) : [];
  if (folders.length === 0) return undefined;
  const words = folders.map((folder) => (folder.includes(' ') ? `"${folder}"` : folder));
  return { application: 'docker-compose', settings: [`update: 'recipe:docker-compose ${words.join(' ')}'`] };
}

/** The recipe would decline a project whose file is not in the guest, night after night. */
async function readComposeFolders(hostShell: HostShell): Promise<readonly string[]> {
  const projects = valueOrDefault(await tryQuery(hostShell, composeProjectsQuery), []);
  if (projects.length === 0) return [];
  const files = await tryQuery(hostShell, statPathsQuery([...new Set(projects.map(({ file }) => file))]));
  const exists = (file: string): boolean => {
    const facts = files.known ? files.value.get(file) : undefined;
    return facts?.known === true && facts.value.kind === 'file';
  };
  return projects.flatMap(({ folder, file }) => (exists(file) ? folder : [])).sort();
}
