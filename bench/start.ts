/** Compares the startup time of the built program with that of an empty Node process, and reports the package size. */
import { builtProgram, bundleBytes, newestPackage } from './built.ts';
import { timed } from './child.ts';
import { atMost, mebibytesText, medianOf, type Bench, type Figure } from './figure.ts';

export const start: Bench = {
  name: 'start',
  about: 'start-up of the built program, and the size of the package',
  measure: async (_args, size) => {
    const program = builtProgram(size);
    const starts: readonly (readonly string[])[] = [
      ['-e', '0'],
      [...program, '--version'],
      [...program, '--help'],
      [...program, 'config', 'show'],
    ];
    const rounds = size === 'tiny' ? 1 : 21;
    const times = starts.map((): number[] => []);
    // The commands are interleaved, so that other load on the machine affects all of them equally.
    for (let round = 0; round < rounds; round++) for (const [at, args] of starts.entries()) times[at]?.push(await timed(args));
    const [empty = Number.NaN, ...ours] = times.map(medianOf);
    const names = ['proxroll --version', 'proxroll --help', 'proxroll config show'];
    const figures = ours.map((ms, at): Figure => {
      return {
        what: names[at] ?? '',
        // The budget is in milliseconds. The ratio shows how much of that time is Node's own startup on this machine.
        measured: `${ms.toFixed(0)} ms, ${(ms / empty).toFixed(2)} times an empty Node process`,
        ...(at === 0 ? { budget: atMost(ms, 120, '120 ms') } : {}),
      };
    });
    const built = newestPackage();
    const bundle = bundleBytes();
    const sizes: Figure[] = [{ what: 'dist/program.mjs', measured: bundle === undefined ? 'not built here' : mebibytesText(bundle) }];
    sizes.push(
      built === undefined
        ? { what: 'package', measured: 'not built here' }
        : { what: built.name, measured: mebibytesText(built.bytes), budget: atMost(built.bytes, 1.5 * 1024 ** 2, '1.5 MiB') },
    );
    return [...figures, ...sizes];
  },
};
