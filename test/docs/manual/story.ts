/** A story follows examples of one page on a fresh site, and asserts that they do what the page says. */
import { readRepositoryFile } from '../../../docgen/existing-files.ts';
import type { WorldSpec } from '../../../sim/world/spec.ts';
import { listExamples } from './examples.ts';
import { Owner } from './owner.ts';

export interface Story {
  /** The path below `docs/`. */
  readonly page: string;
  readonly title: string;
  readonly site: WorldSpec;
  readonly play: (owner: Owner) => Promise<void>;
}

export async function playStory({ page, site, play }: Story): Promise<Owner> {
  const owner = await Owner.install(site, listExamples(readRepositoryFile(`docs/${page}`)));
  await play(owner);
  return owner;
}
