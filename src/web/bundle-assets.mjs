// Builds the script and the stylesheet of the web UI from src/web/browser. This file is JavaScript because the package build imports it
// without a TypeScript loader.
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';

let assets;

export function bundleWebAssets() {
  return (assets ??= Promise.all(['main.ts', 'style.css'].map(bundle)).then(([script, stylesheet]) => ({ script, stylesheet })));
}

async function bundle(name) {
  const { outputFiles } = await build({
    entryPoints: [fileURLToPath(new URL(`browser/${name}`, import.meta.url))],
    bundle: true,
    minify: true,
    write: false,
    target: ['chrome111', 'firefox113', 'safari16.2'],
    charset: 'ascii',
    logLevel: 'warning',
  });
  return outputFiles[0].text;
}

export const inlineWebAssets = {
  name: 'inline-web-assets',
  setup(api) {
    api.onLoad({ filter: /\/web\/bundle-assets\.mjs$/ }, async () => ({
      contents: `export const bundleWebAssets = async () => (${JSON.stringify(await bundleWebAssets())});`,
    }));
  },
};
