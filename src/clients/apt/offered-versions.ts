/** Lists the versions that apt can install. Source: seen with apt 2.6 and 3.0. */
import { assertNotCliOption, commandTimeoutsMs, readOnlyCommand } from '../core/command.ts';
import { createUnparsableOutputError, nonEmptyLines, textQuery, type Query, type CommandOutputOrigin } from '../core/query.ts';
import type { SecurityFix } from '../../model/cves/security-fixes.ts';
import { stripArchitecture } from '../../model/packages/package-set.ts';

/** Lists the versions of a package in the repositories, whatever the pins say. A version that is only installed is not among them. */
export function offeredVersionsQuery(name: string): Query<readonly string[]> {
  return textQuery(readOnlyCommand(commandTimeoutsMs.aptSimulate, 'apt-cache', 'madison', assertNotCliOption(name)), (text, source) => {
    const versions = nonEmptyLines(text).flatMap((line) => {
      const offer = parseOfferedVersion(line, source);
      // apt takes a name that it does not know for a regular expression.
      return offer?.name === name ? [offer.version] : [];
    });
    return [...new Set(versions)];
  });
}

/** Lists the versions of these packages that a security repository offers, whatever the holds and pins say. */
export function securityOffersQuery(names: readonly string[]): Query<readonly SecurityFix[]> {
  return textQuery(
    readOnlyCommand(commandTimeoutsMs.aptSimulate, 'apt-cache', 'madison', ...names.map(assertNotCliOption)),
    (text, source) =>
      nonEmptyLines(text)
        .flatMap((line) => parseOfferedVersion(line, source) ?? [])
        // Only the suite counts, because Ubuntu's security server has the other suites too.
        .filter(({ origin }) => /^\S+ [a-z]+(-security|\/updates|-(apps|infra)-security)\//.test(origin))
        .map(({ name, version }) => ({ name: stripArchitecture(name), version })),
  );
}

/** Parses a line of `apt-cache madison`. Returns `undefined` for a source package. */
export function parseOfferedVersion(
  line: string,
  source: CommandOutputOrigin,
): { readonly name: string; readonly version: string; readonly origin: string } | undefined {
  const [name = '', version = '', origin] = line.split('|').map((field) => field.trim());
  if (origin === undefined || !/^\d[\w.+~:-]{0,199}$/.test(version)) throw createUnparsableOutputError(source, 'a version', line);
  return origin.endsWith(' Sources') ? undefined : { name, version, origin };
}
