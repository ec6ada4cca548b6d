// Reads the recipes in share/update. This file is JavaScript because the package build imports it without a TypeScript loader.
import { readdirSync, readFileSync } from 'node:fs';

const folder = new URL('../../../share/update/', import.meta.url);

export const shippedRecipes = new Map(
  readdirSync(folder)
    .filter((name) => /^[a-z][a-z0-9-]*$/.test(name))
    .sort()
    .map((name) => [name, readFileSync(new URL(name, folder), 'utf8')]),
);

export const inlineShippedRecipes = {
  name: 'inline-shipped-recipes',
  setup(api) {
    api.onLoad({ filter: /\/recipes\/shipped-recipes\.mjs$/ }, () => ({
      contents: `export const shippedRecipes = new Map(${JSON.stringify([...shippedRecipes])});`,
    }));
  },
};
