/**
 * Asks registries for the digests of image tags. It sends only HEAD requests, which Docker Hub does not count as pulls, and no credentials.
 * A registry that limits requests or does not answer is asked once.
 *
 * Source: the OCI distribution specification, and Docker's token authentication.
 */
import { assertNotCliOption, readOnlyCommand } from '../../../../clients/core/command.ts';
import { createUnparsableOutputError, nonEmptyLines, textQuery, type Query } from '../../../../clients/core/query.ts';
import type { HttpStatus } from './releases.ts';

const mediaTypes = [
  'oci.image.index.v1',
  'docker.distribution.manifest.list.v2',
  'oci.image.manifest.v1',
  'docker.distribution.manifest.v2',
].map((type) => `application/vnd.${type}+json`);

/** Each argument is an address without its scheme. curl's exit code 35 means that the server does not speak TLS. */
export const imageDigestsScript = String.raw`ask() { curl -sI --max-time 10 -H 'Accept: ${mediaTypes.join(', ')}' "$@"; }
header() { printf '%s\n' "$answer" | tr -d '\r' | grep -i "^$1: " | tail -n 1 | cut -d ' ' -f 2-; }
read_status() { printf '%s\n' "$answer" | awk '/^HTTP\// { code = $2 } END { print code ? code : "000" }'; }
challenge() { header www-authenticate | sed -n "s/^[Bb]earer.*[ ,]$1=\"\([^\"]*\)\".*/\1/p"; }
skipped= end=$(($(date +%s) + 90))
for address; do
  host=$(echo "$address" | cut -d / -f 1) url=https://$address answer=
  command -v curl >/dev/null || { echo none; continue; }
  [ "$(date +%s)" -lt "$end" ] || { echo 000; continue; }
  case "$skipped " in *" $host=429 "*) echo 429; continue ;; *" $host=000 "*) echo 000; continue ;; esac
  answer=$(ask "$url") || { [ $? = 35 ] && url=http://$address && answer=$(ask "$url"); }
  if [ "$(read_status)" = 401 ] && [ -n "$(challenge realm)" ]; then
    token=$(curl -sG --max-time 10 --proto =http,https --data-urlencode "service=$(challenge service)" --data-urlencode "scope=$(challenge scope)" --url "$(challenge realm)" |
      sed -n 's/.*"\(access_\)\{0,1\}token": *"\([^"]*\)".*/\2/p' | head -n 1)
    answer=$(echo "Authorization: Bearer $token" | ask -H @- "$url")
  fi
  skipped="$skipped $host=$(read_status)"
  echo "$(read_status) $(header docker-content-digest)"
done`;

export interface ImageTag {
  readonly registry: string;
  readonly repository: string;
  readonly tag: string;
}

/** Returns `undefined` for an image that is named by its digest or its ID, and so never changes. */
export function parseImageTag(image: string): ImageTag | undefined {
  const [, path, tag = 'latest'] = /^(?!sha256:)(\w[\w.:/-]*?)(?::(\w[\w.-]*))?$/.exec(image) ?? [];
  if (path === undefined) return undefined;
  const [first = '', ...rest] = path.split('/');
  const hasRegistry = rest.length > 0 && (/[.:]/.test(first) || first === 'localhost');
  const repository = hasRegistry ? rest.join('/') : path;
  if (hasRegistry && !/^(index\.)?docker\.io$/.test(first)) return { registry: first, repository, tag };
  return { registry: 'registry-1.docker.io', repository: repository.includes('/') ? repository : `library/${repository}`, tag };
}

export interface ImageDigest {
  readonly status: HttpStatus;
  readonly digest: string | undefined;
}

export function imageDigestsQuery(images: readonly ImageTag[]): Query<readonly ImageDigest[]> {
  const addresses = images.map(({ registry, repository, tag }) => `${assertNotCliOption(registry)}/v2/${repository}/manifests/${tag}`);
  return textQuery(readOnlyCommand(150_000, 'sh', '-c', imageDigestsScript, 'read-digests', ...addresses), (text, source) => {
    const lines = nonEmptyLines(text);
    if (lines.length !== images.length || lines.some((line) => !/^(\d{3}|none)\b/.test(line)))
      throw createUnparsableOutputError(source, 'the digests of images', text);
    return lines.map((line) => ({ status: line.split(' ', 1)[0] ?? '', digest: /^200 (sha256:[\da-f]{64})\s*$/.exec(line)?.[1] }));
  });
}
