/** The entry point of the bundled program. V8 compiles a function when it first runs, so a code cache holds only what has run before. */
if (process.argv.length === 3 && process.argv[2] === '--write-code-cache') {
  // This loads what most commands need, and runs one that reads no file of the administrator and changes nothing.
  await Promise.all([import('./connect.ts'), import('./adapters/systemd/service-installer.ts'), import('execa')]);
  process.argv.splice(2, 1, '--config', '/dev/null', 'config', 'show');
}
await import('./main.ts');

// This makes the file a module, which top-level `await` requires.
export {};
