import type { Plugin } from 'esbuild';

/** Returns the browser's script and stylesheet. When proxroll runs from source, the first call builds them. */
export function bundleWebAssets(): Promise<{ readonly script: string; readonly stylesheet: string }>;

/** This plugin replaces the module with its result, so that a bundled program needs neither esbuild nor the browser sources. */
export const inlineWebAssets: Plugin;
