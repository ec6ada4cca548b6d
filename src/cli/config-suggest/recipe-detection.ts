/** Suggests a recipe for the application that a guest runs. */

export interface RecipeSuggestion {
  readonly settings: readonly string[];
  /** What the owner should know before turning it on. */
  readonly note?: string;
}

export function findApplicationRecipe(services: readonly string[], hasDockerContainers: boolean): RecipeSuggestion | undefined {
  if (services.some((name) => name.startsWith('pihole-FTL')))
    return { settings: ["update: 'recipe:pihole'", "checks: ['dns:///example.org']"] };
  if (!hasDockerContainers) return undefined;
  return { settings: ["update: 'recipe:docker-compose /FOLDER'"], note: 'see "docker compose ls" for the folders' };
}
