/** Finds the proxies through which apt downloads packages. Source: `man apt-transport-http`, seen with apt 2.6. */
import { assertNotCliOption, commandTimeoutsMs, readOnlyCommand, type HostShell } from '../core/command.ts';
import { textQuery, tryQuery, type Query } from '../core/query.ts';
import { valueOrDefault } from '../../model/query-result.ts';

export interface AptProxySettings {
  /** The proxies for HTTP and HTTPS, including those for a single repository. */
  readonly proxies: readonly string[];
  /** The programs that apt asks which proxy to use. */
  readonly proxyDetectors: readonly string[];
}

export const aptProxyOptions: readonly string[] = ['http', 'https'].flatMap((scheme) =>
  ['Proxy', 'Proxy-Auto-Detect', 'ProxyAutoDetect'].map((option) => `Acquire::${scheme}::${option}`),
);

/** Parses the output of `apt-config dump`. apt ignores the letter case of an option, and prints it as it was first written. */
export function parseAptProxySettings(text: string): AptProxySettings {
  const listValues = (pattern: RegExp): readonly string[] => [...new Set([...text.matchAll(pattern)].flatMap(([, value]) => value ?? []))];
  return {
    proxies: listValues(/^Acquire::https?::Proxy(?:::\S+)? "(\w+:\/\/[^"]+)";$/gim),
    proxyDetectors: listValues(/^Acquire::https?::Proxy(?:-Auto-Detect|AutoDetect) "(\/[^"]+)";$/gim),
  };
}

/** Lists the URLs that a script contains literally. */
function scriptUrlsQuery(path: string): Query<readonly string[]> {
  return textQuery(
    readOnlyCommand(commandTimeoutsMs.file, 'head', '-c', '16384', '--', assertNotCliOption(path)),
    (text) => text.replaceAll(/^[ \t]*#.*$/gm, '').match(/\bhttps?:\/\/[\w.:@%[\]-]+/g) ?? [],
  );
}

/**
 * Lists the URLs of all proxies that apt may use. A detection script is read instead of run, because inspecting a machine must have no
 * side effects. A script that cannot be read is left out, which only affects the order of patching.
 */
export async function readAptProxies(hostShell: HostShell, { proxies, proxyDetectors }: AptProxySettings): Promise<readonly string[]> {
  const detected = await Promise.all(proxyDetectors.map((path) => tryQuery(hostShell, scriptUrlsQuery(path))));
  return [...new Set([...proxies, ...detected.flatMap((urls) => valueOrDefault(urls, []))])];
}
