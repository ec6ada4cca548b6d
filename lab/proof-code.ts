/**
 * Identifies the code in `proofs/` that one proof runs, so that a correction of another proof does not discard its checkpoint.
 * `test/runner/checkpoint` covers everything else: the product, the lab's machinery and the proofs' data files.
 */
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

/** @param lab - The path of the folder `lab`. */
export function hashProofCode(lab: string, proof: string): string {
  const hash = createHash('sha1');
  for (const path of listProofFiles(lab, proof)) hash.update(`${path}\0`).update(readFileSync(join(lab, path)));
  return hash.digest('hex').slice(0, 12);
}

/** Returns the proof's own file and all that it imports within the lab, relative to `lab`. */
export function listProofFiles(lab: string, proof: string): readonly string[] {
  const files = new Set([findProofFile(lab, proof)]);
  for (const path of files)
    for (const [, target = ''] of readFileSync(join(lab, path), 'utf8').matchAll(/(?:from |import\(?\s*)'(\.[^']*\.ts)'/g)) {
      const imported = join(dirname(path), target);
      if (!imported.startsWith('..')) files.add(imported);
    }
  return [...files].sort();
}

/** Importing the table of proofs would load all of them, and would not tell their files. */
function findProofFile(lab: string, proof: string): string {
  const table = readFileSync(join(lab, 'cli/commands.ts'), 'utf8');
  const name = new RegExp(`^  '?${proof}'?: .*?\\b(prove[A-Z]\\w*)`, 'm').exec(table)?.[1];
  const path = name && new RegExp(`^import \\{.*\\b${name}\\b.*\\} from '\\.\\./(.*)';`, 'm').exec(table)?.[1];
  if (path === undefined) throw new Error(`cli/commands.ts does not name the file of the proof ${proof}`);
  return path;
}
