import type { Plugin } from 'esbuild';

/** The scripts in `share/update`, by name and in alphabetical order. */
export const shippedRecipes: ReadonlyMap<string, string>;

/**
 * This plugin replaces the module with the scripts. A bundled program thus delivers the recipes that it has planned with, even if an
 * upgrade of proxroll replaces the files during a run.
 */
export const inlineShippedRecipes: Plugin;
