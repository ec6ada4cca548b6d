import { readdirSync } from 'node:fs';

const sourceFolder = new URL('../../src/', import.meta.url);

export interface Client {
  /** The path is relative to `src`, such as `clients/apt/dpkg.ts`. */
  readonly path: string;
  readonly url: URL;
  readonly exported: Readonly<Record<string, unknown>>;
}

/** Lists every module that talks to an external program: the shared clients and those of each stage, including subfolders. */
export const everyClient: readonly Client[] = await Promise.all(
  readdirSync(sourceFolder, { recursive: true, encoding: 'utf8' })
    .filter((path) => /^(stages\/.+\/)?clients\/.+\.ts$/.test(path))
    .sort()
    .map(async (path) => {
      const url = new URL(path, sourceFolder);
      return { path, url, exported: (await import(url.href)) as Readonly<Record<string, unknown>> };
    }),
);
