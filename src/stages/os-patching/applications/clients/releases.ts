/**
 * Finds the releases that a community script would install. The script is only read, because running it as root needs the owner's consent.
 * A forge's redirect from `releases/latest` names the newest tag, and does not count against the hourly limit of GitHub's API.
 *
 * Source: `check_for_release` in the community scripts' forge.func.
 */
import { assertNotCliOption, readOnlyCommand } from '../../../../clients/core/command.ts';
import { createUnparsableOutputError, matchOutputOrThrow, textQuery, type Query } from '../../../../clients/core/query.ts';

/** `000` means that the server has not answered, and `none` that the machine has no curl. */
export type HttpStatus = string;

export interface ReleaseCheck {
  /** The name of the version file in root's home. */
  readonly file: string;
  /** It is missing if only running the script would show which release it takes. */
  readonly release?: { readonly pinned: string } | { readonly latestUrl: string; readonly prefix: string };
}

const timeoutMs = 60_000;
const requireCurl = 'command -v curl >/dev/null || { echo none; exit; }';

export const releaseChecksScript = String.raw`${requireCurl}
text=$(curl -sL --max-time 20 --max-filesize 1000000 --proto =http,https -w '\n%{http_code}' "$1")
printf '%s\n' "$text" | tail -n 1
printf '%s\n' "$text" | grep -E 'check_for_|PRERELEASE|^ *(local )?[A-Za-z_]+=' | head -n 500; true`;

export function releaseChecksQuery(url: string): Query<{ readonly status: HttpStatus; readonly checks: readonly ReleaseCheck[] }> {
  return textQuery(readOnlyCommand(timeoutMs, 'sh', '-c', releaseChecksScript, 'read-script', assertNotCliOption(url)), (text, source) => {
    const [status = '', ...lines] = text.split('\n');
    if (!/^(\d{3}|none)$/.test(status)) throw createUnparsableOutputError(source, 'the download of a Helper-Script', text);
    return { status, checks: parseReleaseChecks(lines) };
  });
}

const forgeHosts: Readonly<Record<string, string>> = { gh_release: 'github.com', codeberg_release: 'codeberg.org' };
const maxChecks = 10;

export function parseReleaseChecks(script: readonly string[]): readonly ReleaseCheck[] {
  const lines = script.filter((line) => !/^\s*#/.test(line));
  const takesPrereleases = lines.some((line) => line.includes('INCLUDE_PRERELEASE'));
  // A variable that is set in two places depends on a condition.
  const expand = (word: string): string =>
    word.replace(/^\$\{?(\w+)\}?$/, (variable, name: string) => {
      const values = lines.flatMap((line) => new RegExp(`^\\s*(?:local )?${name}=(.*)`).exec(line)?.[1] ?? []);
      return (values.length === 1 ? /^"?([\w.+@/-]+)"?\s*(#.*)?$/.exec(values[0] ?? '')?.[1] : undefined) ?? variable;
    });
  const checks = lines.flatMap((line): readonly ReleaseCheck[] => {
    const [, helper, quoted = '', rest = ''] = /\bcheck_for_(\w+)((?: +"[^"]*")*)(.*)/.exec(line) ?? [];
    if (helper === undefined) return [];
    const [name = '', repository = '', pinned = '', , prefix = ''] = [...quoted.matchAll(/"([^"]*)"/g)].map(([, word = '']) =>
      expand(word),
    );
    const [file, host] = [`.${name.toLowerCase().replaceAll(' ', '')}`, Object.hasOwn(forgeHosts, helper) ? forgeHosts[helper] : undefined];
    if (!/^\.\w[\w.-]*$/.test(file)) return [{ file: '' }];
    const isPlain = /^[\w.-]+\/[\w.-]+$/.test(repository) && !/[$`]/.test(pinned + prefix) && /^\s*($|[;&|])/.test(rest);
    if (host === undefined || !isPlain || (takesPrereleases && pinned === '')) return [{ file }];
    return [{ file, release: pinned === '' ? { latestUrl: `https://${host}/${repository}/releases/latest`, prefix } : { pinned } }];
  });
  const distinct = [...new Map(checks.map((check) => [JSON.stringify(check), check])).values()];
  return distinct.length > maxChecks ? [{ file: '' }] : distinct;
}

/** While an update is unfinished, the scripts keep the earlier version in a second file. A renamed repository redirects twice. */
export const releaseScript = String.raw`file=/root/$1 url=$2 answer='200 '
[ ! -f "$file.pending" ] || file=$file.pending
for _ in 1 2 3; do
  case $url in */releases/latest) ;; *) break ;; esac
  answer=$(curl -sI -o /dev/null --max-time 15 --proto =https -w '%{http_code} %{redirect_url}' "$url")
  url=$(echo "$answer" | cut -d ' ' -f 2)
done
echo "$answer"
[ ! -f "$file" ] || echo "installed $(head -n 1 "$file" | grep -Ex '[A-Za-z0-9._+@/-]{1,60}')"`;

export interface Release {
  readonly status: HttpStatus;
  readonly latestTag: string | undefined;
  /** It is missing without a version file. */
  readonly installed: string | undefined;
}

export function releaseQuery({ file, release }: ReleaseCheck): Query<Release> {
  const url = release !== undefined && 'latestUrl' in release ? release.latestUrl : '';
  return textQuery(readOnlyCommand(timeoutMs, 'sh', '-c', releaseScript, 'read-release', assertNotCliOption(file), url), (text, source) => {
    const [status] = matchOutputOrThrow(text, /^(\d{3}) /, 'the newest release', source);
    const tag = /^\d+ \S*?\/releases\/tag\/([\w.+@/%-]{1,100})$/m.exec(text)?.[1];
    const latestTag = tag?.replaceAll(/%(40|2B|2F)/gi, (escape) => decodeURIComponent(escape));
    return { status, latestTag, installed: /^installed (\S*)$/m.exec(text)?.[1] };
  });
}
