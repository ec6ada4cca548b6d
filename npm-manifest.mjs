// The `dependencies` of package.json are already inside dist/. npm would pack or download them again, and run ssh2's install script, which
// looks for a compiler. So the packed package.json lists them under another name.
// `bundleDependencies` covers an installation from git, where npm chooses what to download before it runs any script.
// npm runs this file as the `postpack` script, which restores package.json.
import { readFileSync, realpathSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

if (realpathSync(process.argv[1]) === fileURLToPath(import.meta.url)) renameKey('inlinedDependencies', 'dependencies');

export function hideDependencies() {
  renameKey('dependencies', 'inlinedDependencies');
}

function renameKey(from, to) {
  writeFileSync('package.json', readFileSync('package.json', 'utf8').replace(`\n  "${from}":`, `\n  "${to}":`));
}
