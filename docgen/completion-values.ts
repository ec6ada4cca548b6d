/**
 * The part of the shell completions that bash and zsh share. It reads the command line, and lists the values of an argument or option.
 * It only reads local files and `proxroll config show`, so it never waits for a node.
 */
import { getProblemExplanationsByCode } from '../src/cli/commands/explain.ts';
import { stageOptionValues } from '../src/cli/options/options.ts';
import { neverDowngradedPatterns } from '../src/stages/pve/rollback/choose-packages.ts';
import { listCliCommands, type CliCommandInfo } from './command-tree.ts';
import { listTopLevelKeys } from '../src/config/key-reference.ts';

/** Maps an option, or a command and its argument, to the lists in `_proxroll_list` that complete it. */
const listsByParameter: Readonly<Record<string, string>> = {
  '--machine': 'nodes vmids machines',
  '--node': 'nodes',
  '--package': 'packages',
  '--plan': 'plans',
  '--schedule': 'schedules',
  '--stage': 'stages',
  'approve digest': 'plans',
  'devices name': 'controllers',
  'dismiss machine': 'nodes vmids names machines',
  'explain code': 'codes',
  'guests machine': 'vmids names',
  'history diff other': 'runs',
  'history run': 'runs vmids names',
  'hold name': 'nodes vmids names schedules',
  'notify test receiver': 'receivers',
  'plan diff first': 'plans now files',
  'plan diff second': 'plans now files',
  'rollback machine': 'nodes vmids names',
  'trust machine': 'machines',
  'unhold name': 'nodes vmids names schedules',
  'updates machine': 'nodes vmids names machines',
  'why-not machine': 'nodes vmids names',
};

/** These placeholders mean the same in every command. */
const listsByPlaceholder: Readonly<Record<string, string>> = {
  file: 'files',
  node: 'nodes',
  run: 'runs',
  machine: 'nodes vmids names groups machines qualified',
};

export function quoteForShell(text: string): string {
  return `'${text.replaceAll("'", "'\\''")}'`;
}

function renderListCases({ path, options, arguments: parameters }: CliCommandInfo): readonly string[] {
  const renderCase = (patterns: readonly string[], lists: string | undefined) =>
    lists === undefined ? [] : [`    ${patterns.join(' | ')}) lists='${lists}' ;;`];
  return [
    ...parameters.flatMap(({ name, variadic }, index) =>
      renderCase([variadic ? `'${path}/'[0-9]*` : `'${path}/${index}'`], listsByParameter[`${path} ${name}`] ?? listsByPlaceholder[name]),
    ),
    ...options.flatMap(({ names, value = '' }) =>
      renderCase(
        names.map((name) => `*/${name}`),
        listsByParameter[names.at(-1) ?? ''] ?? listsByPlaceholder[value.slice(1, -1)],
      ),
    ),
  ];
}

function renderParser(): string {
  const commands = listCliCommands();
  const valueOptions = new Set(
    commands.flatMap(({ options }) => options.flatMap(({ names, value }) => (value === undefined ? [] : names))),
  );
  const paths = commands.flatMap(({ path }) => (path === '' ? [] : quoteForShell(path)));
  return `# Reads the words before the cursor, and sets the caller's subcommand, option, position, config, first_argument and lists.
_proxroll_parse() {
  local word
  for word in "$@"; do
    if [[ -n $option ]]; then
      case $option in -c | --config) config=$word ;; esac
      option=''
      continue
    fi
    case $word in
      ${[...valueOptions].join(' | ')}) option=$word; continue ;;
      --config=*) config=\${word#*=}; continue ;;
      -*) continue ;;
    esac
    case "\${subcommand:+$subcommand }$word" in
      help) ;;
      ${paths.join(' | ')}) subcommand="\${subcommand:+$subcommand }$word" ;;
      *) first_argument=\${first_argument:-$word}; position=$((position + 1)) ;;
    esac
  done
  case "$subcommand/\${option:-$position}" in
${[...new Set(commands.flatMap(renderListCases))].join('\n')}
  esac
}`;
}

const isNeverDowngradedInAwk = neverDowngradedPatterns
  .map(({ source }) => `name ~ /${source.replaceAll('\\d', '[0-9]')}/`)
  .join(' ||\n        ');

const readers = `# Prints the names of the files that exist, without their folders and the suffix $1.
_proxroll_file_names() {
  local file suffix=$1
  shift
  for file in "$@"; do [[ -e $file ]] && file=\${file##*/} && echo "\${file%"$suffix"}"; done
}

# Prints a setting of each guest. The sections of snapshots come later in the file, and may have older values.
_proxroll_guest_settings() {
  grep -sHE "^(($1): |\\[)" /etc/pve/nodes/*/lxc/*.conf /etc/pve/nodes/*/qemu-server/*.conf </dev/null |
    awk -F ':' -v prefix="$2" '
      $2 ~ /^\\[/ { ended[$1] = 1 }
      !($1 in ended) { count = split($3, values, /[;, ]+/); for (i = 1; i <= count; i++) if (values[i] != "") print prefix values[i] }'
}

# Prints the keys of a section of the configuration, or only those of the kind $2.
_proxroll_config_keys() {
  command proxroll \${config:+--config} \${config:+"$config"} config show --json 2>/dev/null </dev/null |
    awk -F '"' -v section="$1" -v kind="$2" '
      /^  "/ { inside = $2 == section }
      inside && /^    "/ { key = $2; if (kind == "") print key }
      inside && /^      "kind"/ && $4 == kind { print key }'
}

# Prints the packages that the last 20 runs were to upgrade on the node $1, or on any node, and their new kernels.
# Packages that proxroll never downgrades are left out.
_proxroll_packages() {
  printf '%s\\n' /var/lib/proxroll/runs/*/plan.json | tail -n 20 | xargs cat 2>/dev/null |
    awk -F '"' -v wanted="$1" '
      /^  "/ { section = $2 }
      /^      "node"/ { node = $4 }
      /^        "/ { list = $2 }
      (section != "nodePlans" && section != "tracks") || list != "changes" || (wanted != "" && node != wanted) { next }
      /^            "name"/ { name = $4; sub(/:.*/, "", name); if (name ~ /^(proxmox|pve)-kernel-[0-9.]+-.*pve(-signed)?$/) print name }
      ${isNeverDowngradedInAwk} { next }
      /^            "from"/ { print name }'
}`;

export function renderSharedFunctions(): string {
  return `${renderParser()}

${readers}

# Prints the values of the lists in $@, one per line. A value with a character that no name may have is left out.
# The forms node:NAME and machine:NAME are listed only once the caller's current word begins with them.
_proxroll_list() {
  local list
  for list in "$@"; do
    case $list in
      nodes) _proxroll_file_names '' /etc/pve/nodes/* ;;
      vmids) _proxroll_file_names .conf /etc/pve/nodes/*/lxc/*.conf /etc/pve/nodes/*/qemu-server/*.conf ;;
      names) _proxroll_guest_settings 'name|hostname' '' ;;
      groups)
        _proxroll_guest_settings tags tag:
        grep -so '^pool:[^:]*' /etc/pve/user.cfg
        printf '%s\\n' type:ct type:vm
        ;;
      machines | schedules | receivers) _proxroll_config_keys "$list" '' ;;
      qualified)
        case $current in
          node:*) _proxroll_list nodes | sed 's/^/node:/' ;;
          machine:*) _proxroll_list machines | sed 's/^/machine:/' ;;
        esac
        ;;
      controllers) _proxroll_config_keys machines unifi ;;
      packages) _proxroll_packages "$first_argument" ;;
      runs) _proxroll_file_names '' /var/lib/proxroll/runs/*; echo latest ;;
      plans) _proxroll_file_names .json /var/lib/proxroll/plans/*-*.json | sed 's/.*-//' ;;
      now) echo now ;;
      stages) printf '%s\\n' ${stageOptionValues.join(' ')} ;;
      codes) printf '%s\\n' ${[...new Set([...getProblemExplanationsByCode().keys(), ...listTopLevelKeys()])].join(' ')} ;;
    esac
  done | LC_ALL=C grep -E "^([A-Za-z0-9_]|[^[:print:][:cntrl:]])([A-Za-z0-9_.:+/ ()&,'-]|[^[:print:][:cntrl:]])*\\$" | LC_ALL=C sort -u
}`;
}
