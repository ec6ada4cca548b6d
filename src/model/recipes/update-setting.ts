/** Parses the setting `update`, which is either shell code or `recipe:NAME ARGUMENT...`. */
import { shippedRecipes } from './shipped-recipes.mjs';

const recipePrefix = 'recipe:';

export interface RecipeCall {
  readonly name: string;
  readonly script: string;
  readonly arguments: readonly string[];
}

export type UpdateSetting =
  | { readonly kind: 'command' }
  | { readonly kind: 'recipe'; readonly recipe: RecipeCall }
  | { readonly kind: 'invalid'; readonly problem: string };

/** Matches a word that has no character with a meaning to a shell, except between quotes. */
const wordPattern = /(?:'[^'\n]*'|"[^"\n]*"|[^\s'"\\;&|<>()$`*?~#])+/g;

export function parseUpdateSetting(setting: string): UpdateSetting {
  const text = setting.trim();
  if (!text.startsWith(recipePrefix)) return { kind: 'command' };
  const name = text.slice(recipePrefix.length).split(/\s/, 1)[0] ?? '';
  const script = shippedRecipes.get(name);
  if (script === undefined) {
    const names = [...shippedRecipes.keys()].map((known) => `${recipePrefix}${known}`);
    return { kind: 'invalid', problem: `must name one of the shipped recipes: ${names.join(', ')}` };
  }
  const rest = text.slice(recipePrefix.length + name.length);
  // No shell reads the arguments, so `&& reboot` or `/opt/*` would not do what its author expects.
  const stray = /[^ \t]/.exec(rest.replaceAll(wordPattern, ''))?.[0];
  if (stray !== undefined) return { kind: 'invalid', problem: describeStrayCharacter(stray) };
  return { kind: 'recipe', recipe: { name, script, arguments: (rest.match(wordPattern) ?? []).map(removeQuotes) } };
}

function describeStrayCharacter(character: string): string {
  if (character === '\n') return 'must be one line if it names a recipe';
  if (character === "'" || character === '"') return `has a ${character} that is not closed`;
  return `has ${character} in the arguments of a recipe, which no shell expands: remove it, or put it in quotes if it is part of a name`;
}

function removeQuotes(word: string): string {
  return word.replaceAll(/'([^']*)'|"([^"]*)"/g, '$1$2');
}

/** Returns the recipe that a valid `update` setting names, or `undefined` for shell code. */
export function findRecipeCall(setting: string): RecipeCall | undefined {
  const parsed = parseUpdateSetting(setting);
  if (parsed.kind === 'invalid') throw new Error(`the setting "update" was not validated: it ${parsed.problem}`);
  return parsed.kind === 'recipe' ? parsed.recipe : undefined;
}
