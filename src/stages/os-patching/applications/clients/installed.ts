/**
 * Reads which applications a machine has, without a request to any server.
 *
 * Sources: `write_update_entrypoint` in the community scripts' core.func, Pi-hole's updatecheck.sh, and Docker Compose's `pkg/api/labels.go`.
 */
import { commandTimeoutsMs, readOnlyCommand } from '../../../../clients/core/command.ts';
import { createUnparsableOutputError, nonEmptyLines, textQuery, type Query } from '../../../../clients/core/query.ts';

const label = (name: string): string => `{{index .Config.Labels "com.docker.compose.${name}"}}`;
const containerFormat = ['container', ...['project', 'project.working_dir', 'project.config_files', 'version'].map(label)]
  .concat('{{.Config.Image}}', '{{.Image}}')
  .join('|');
const imageFormat =
  'image|{{.Id}}|{{range .RepoDigests}}{{.}},{{end}}|{{with index .Config "Labels"}}{{index . "org.opencontainers.image.version"}}{{end}}';

/** Other short files in root's home may hold a password, so only those are printed that look like a version or are named after the script. */
export const installedApplicationsScript = String.raw`if grep -qs -e community-scripts -e tteck -e '/ct/.*\.sh' /usr/bin/update; then
  setting() { sed -n "s/^export $1=\"\(.*\)\"\$/\1/p" /usr/bin/update | head -n 1; }
  name=$(setting UPDATE_SCRIPT_NAME) url=$(grep -o 'https\{0,1\}://[^ "]*/ct/[A-Za-z0-9._-]*\.sh' /usr/bin/update | head -n 1)
  [ -z "$name" ] || url=$(setting COMMUNITY_SCRIPTS_URL)/ct/$name.sh
  echo "script|$url"
  for file in $(find /root /opt -maxdepth 1 -type f -size -2 \( -path '/root/.*' -o -name '*_version.txt' \) 2>/dev/null); do
    pattern='v?[0-9]+\.[0-9][A-Za-z0-9._+-]{0,30}'
    case $url in */"$(basename "$file" | cut -c 2-)".sh) pattern='[A-Za-z0-9._+@/-]{1,40}' ;; esac
    [ ! -f "$file.pending" ] || file=$file.pending
    [ "$(grep -c '' "$file")" != 1 ] || grep -Ex "$pattern" "$file" | sed "s,^,version|$(basename "$file" .pending)|,"
  done
fi
if [ -d /etc/.pihole ]; then
  echo pihole; grep -s -e '_VERSION=' -e '_BRANCH=' /etc/pihole/versions | sed 's/^/pihole|/'
  [ -z "$(find /etc/pihole/versions -mtime +2 2>/dev/null)" ] || echo 'pihole|IS_STALE=true'
fi
if command -v docker >/dev/null && [ -S /var/run/docker.sock ]; then
  if ! ids=$(timeout 20 docker ps --quiet --filter label=com.docker.compose.oneoff=False 2>/dev/null); then echo docker-silent
  elif [ -n "$ids" ]; then
    containers=$(docker inspect --format '${containerFormat}' $ids) || echo docker-silent
    echo "$containers"
    docker image inspect --format '${imageFormat}' $(echo "$containers" | sed 's/.*|//' | sort -u) 2>/dev/null
    echo "$containers" | cut -d '|' -f 4 | cut -d , -f 1 | sort -u | while read -r file; do [ ! -f "$file" ] || echo "file|$file"; done
  fi
fi
echo end`;

export interface ComposeContainer {
  readonly project: string;
  readonly folder: string;
  /** The project's first Compose file. Portainer names a file inside its own container. */
  readonly file: string;
  readonly hasFile: boolean;
  readonly composeVersion: string;
  /** The image as the Compose file names it. */
  readonly image: string;
  readonly imageId: string;
  /** The digests under which registries have served that image. A locally built one has none. */
  readonly digests: readonly string[];
  readonly versionLabel: string;
}

export interface InstalledApplications {
  /** `url` is empty if `/usr/bin/update` has an unknown form. The keys of `versions` are the names of the version files. */
  readonly script?: { readonly url: string; readonly versions: ReadonlyMap<string, string> };
  /** The contents of Pi-hole's `versions` file, and `IS_STALE` if its daily check has stopped writing it. */
  readonly pihole?: ReadonlyMap<string, string>;
  readonly containers: readonly ComposeContainer[];
  readonly isDockerSilent: boolean;
}

export const installedApplicationsQuery: Query<InstalledApplications> = textQuery(
  readOnlyCommand(commandTimeoutsMs.dpkg, 'sh', '-c', installedApplicationsScript, 'list-applications'),
  (text, source) => {
    const lines = nonEmptyLines(text).map((line) => line.split('|'));
    if (lines.at(-1)?.[0] !== 'end') throw createUnparsableOutputError(source, 'the list of applications', text);
    const select = (type: string): readonly (readonly string[])[] => lines.flatMap(([first, ...rest]) => (first === type ? [rest] : []));
    const toMap = (pairs: readonly (readonly string[])[]) => new Map(pairs.map(([key = '', value = '']) => [key, value]));
    const [[url] = []] = select('script');
    const pihole = select('pihole').map(([line = '']) => line.split('='));
    const files = new Set(select('file').flat());
    const images = new Map(select('image').map(([id, ...facts]) => [id, facts]));
    const containers = select('container').flatMap((fields): readonly ComposeContainer[] => {
      const [project = '', folder = '', configFiles = '', composeVersion = '', image = '', imageId = ''] = fields;
      if (fields.length !== 6 || !/^\w[\w.-]{0,99}$/.test(project)) return [];
      const [[file = ''], [served = '', versionLabel = ''] = []] = [configFiles.split(','), images.get(imageId)];
      const digests = served.match(/sha256:[\da-f]{64}/g) ?? [];
      return [{ project, folder, file, hasFile: files.has(file), composeVersion, image, imageId, digests, versionLabel }];
    });
    return {
      ...(url === undefined ? {} : { script: { url, versions: toMap(select('version')) } }),
      ...(pihole.length === 0 ? {} : { pihole: toMap(pihole) }),
      containers,
      isDockerSilent: select('docker-silent').length > 0,
    };
  },
);
