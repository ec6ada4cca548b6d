/**
 * The installed executable, which chooses V8's settings and the code cache before the program is read. It is built as CommonJS, because
 * Node's loader of ES modules would add to every start.
 */
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { runBundle, compileBundle } from './adapters/process/code-cache.ts';

/** The build defines this constant. */
declare const __PROXROLL_VERSION__: string;

/** V8 prints a warning for a flag that it does not know, and this one is gone after Node.js 20. */
const delayOptimization = (budget: number): readonly string[] =>
  Number.parseInt(process.versions.node, 10) <= 20 ? [`--interrupt-budget=${budget}`] : [];

/**
 * The services leave the memory to the guests: only very hot code, such as the search for a plan, is compiled to machine code, and garbage
 * is collected after 2 MiB instead of 8. NODE_OPTIONS does not allow these flags.
 */
const serviceFlags = ['--optimize-for-size', '--no-sparkplug', ...delayOptimization(2_000_000), '--incremental-marking-hard-trigger=25'];
/** A rehearsal also runs beside the guests, but must be fast. Most of its code is done before machine code would have paid off. */
const rehearsalFlags = ['--heap-growing-percent=30', ...delayOptimization(1_000_000)];

/** Node.js exits with this code if a module's top-level `await` never settles. */
const unsettledExitCode = 13;

const args = process.argv.slice(2);
const onlyArgument = args.length === 1 ? args[0] : undefined;
const programPath = join(__dirname, 'program.js');

if (onlyArgument === '--version') process.stdout.write(`${__PROXROLL_VERSION__}\n`);
else {
  // The program ends the process itself. If it runs out of work before that, it must not look like a success.
  process.once('beforeExit', () => (process.exitCode = unsettledExitCode));
  // A rejection is left unhandled, so that Node.js prints it and exits with 1.
  void (onlyArgument === '--write-code-cache' ? runAndWriteCache() : run());
}

async function run(): Promise<void> {
  const isPage = args[0] === 'web' && args[1] === 'serve';
  const flags = isPage || args.includes('--service') ? serviceFlags : args.includes('rehearse') ? rehearsalFlags : [];
  // V8 rejects cached code that was compiled with other flags, so these processes compile the source.
  if (flags.length > 0) {
    const { setFlagsFromString } = await import('node:v8');
    for (const flag of flags) setFlagsFromString(flag);
  }
  await (isPage ? import(pathToFileURL(join(__dirname, 'page.mjs')).href) : runBundle(programPath));
}

function runAndWriteCache(): Promise<void> {
  const bundle = compileBundle(programPath);
  process.once('exit', (code) => {
    try {
      if (code === 0) bundle.writeCache();
    } catch (error) {
      process.stderr.write(`proxroll: the code cache could not be written: ${String(error)}\n`);
      process.exitCode = 1;
    }
  });
  return bundle.run();
}
