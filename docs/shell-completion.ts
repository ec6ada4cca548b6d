/** Generates the completions for bash and zsh. Both read the names of runs, plans, nodes and guests from the file system. */
import { stageOptionValues } from '../src/cli/options.ts';
import { listCliCommands, type CliCommandInfo } from './command-tree.ts';

/** Infers what to complete from the name of an argument, or of an option's value. */
function getValueKind(name: string): 'run' | 'node' | 'plan' | 'target' | 'file' | undefined {
  if (name === 'target') return 'target';
  if (/^(run|other)$/.test(name)) return 'run';
  if (/^(node|name|on)$/.test(name)) return 'node';
  if (/^(first|second|digest)$/.test(name)) return 'plan';
  return name === 'file' ? 'file' : undefined;
}

const listSchedulesCommand = String.raw`proxroll config show 2>/dev/null | sed -n '/^schedules:/,/^[^ ]/s/^  \([a-z0-9_-]*\):.*/\1/p'`;

const listOptionsByKind = (kind: 'node' | 'file' | 'plan') => [
  ...new Set(
    listCliCommands()
      .flatMap((command) => command.options)
      .filter(({ names, value = '' }) => !names.includes('--stage') && getValueKind(value.slice(1, -1)) === kind)
      .flatMap(({ names }) => names),
  ),
];

const listOptionsWithValue = () => [
  ...new Set(
    listCliCommands()
      .flatMap((command) => command.options)
      .filter(({ value }) => value !== undefined)
      .flatMap(({ names }) => names),
  ),
];

/** Prints the line with the name from each guest's configuration file. The sections of snapshots come later and may have older names. */
const listGuestNames = "grep -shE -m 1 '^(host)?name: [A-Za-z0-9.-]+$'";

const listFlags = (command: CliCommandInfo) => command.options.flatMap(({ names }) => names);
const getLastWord = (path: string) => path.split(' ').at(-1) ?? '';
const quoteForShell = (text: string) => `'${text.replaceAll("'", "'\\''")}'`;

/** The package installs the result as `/usr/share/bash-completion/completions/proxroll`. */
export function renderBashCompletion(): string {
  const cases = listCliCommands().map((command) => {
    const words = [...command.commands.map(({ path }) => getLastWord(path)), ...listFlags(command)];
    const kinds = command.arguments.flatMap(({ name }) => getValueKind(name) ?? []);
    const more = [...new Set(kinds)].map((kind) => `${kind === 'plan' ? ' now' : ''} $(_proxroll_${kind}s)`).join('');
    return `    ${quoteForShell(command.path)}) words="${words.join(' ')}${more}" ;;`;
  });
  const paths = listCliCommands()
    .filter(({ path }) => path !== '')
    .map(({ path }) => quoteForShell(path))
    .join(' | ');
  return `# Completion of proxroll for bash. Made by docs/generate.ts.

_proxroll_runs() { local one; for one in /var/lib/proxroll/runs/*/; do [[ -d $one ]] && basename "$one"; done; echo latest; }
_proxroll_plans() { local one; for one in /var/lib/proxroll/plans/*-*.json; do [[ -f $one ]] && basename "\${one##*-}" .json; done; }
_proxroll_nodes() { local one; for one in /etc/pve/nodes/*/; do [[ -d $one ]] && basename "$one"; done; }
_proxroll_targets() {
  local one
  _proxroll_nodes
  for one in /etc/pve/nodes/*/{lxc,qemu-server}/*.conf; do [[ -f $one ]] && one=\${one##*/} && echo "\${one%.conf}"; done
  ${listGuestNames} /etc/pve/nodes/*/{lxc,qemu-server}/*.conf | cut -d ' ' -f 2
}

_proxroll() {
  local current=\${COMP_WORDS[COMP_CWORD]} before=\${COMP_WORDS[COMP_CWORD-1]} path='' words='' word skip='' at
  COMPREPLY=()
  for ((at = 1; at < COMP_CWORD; at++)); do
    word=\${COMP_WORDS[at]}
    if [[ -n $skip ]]; then skip=''; continue; fi
    case $word in
      ${listOptionsWithValue().join(' | ')}) skip=yes; continue ;;
    esac
    case "\${path:+$path }$word" in
      ${paths}) path="\${path:+$path }$word" ;;
    esac
  done
  case $before in
    ${listOptionsByKind('file').join(' | ')}) mapfile -t COMPREPLY < <(compgen -f -- "$current"); return ;;
    ${listOptionsByKind('node').join(' | ')}) mapfile -t COMPREPLY < <(compgen -W "$(_proxroll_nodes)" -- "$current"); return ;;
    --schedule) mapfile -t COMPREPLY < <(compgen -W "$(${listSchedulesCommand})" -- "$current"); return ;;
    --stage) mapfile -t COMPREPLY < <(compgen -W "${stageOptionValues.join(' ')}" -- "$current"); return ;;
    ${listOptionsByKind('plan').join(' | ')}) mapfile -t COMPREPLY < <(compgen -W "$(_proxroll_plans)" -- "$current"); return ;;
  esac
  case $path in
${cases.join('\n')}
  esac
  mapfile -t COMPREPLY < <(compgen -W "$words" -- "$current")
  [[ \${#COMPREPLY[@]} -gt 0 || -z $current ]] && return
  # A run may be named by its end, and a plan may be a file.
  for word in $words; do [[ $word == [0-9]*-*-*"$current" ]] && COMPREPLY+=("$word"); done
  [[ $path == 'plan diff' ]] && mapfile -t COMPREPLY < <(compgen -f -- "$current")
}

complete -F _proxroll proxroll
`;
}

/** The package installs the result as `/usr/share/zsh/vendor-completions/_proxroll`. */
export function renderZshCompletion(): string {
  const described = (name: string, description: string) =>
    quoteForShell(`${name.replaceAll(':', '\\:')}:${description.replaceAll(':', '\\:')}`);
  const cases = listCliCommands().map((command) => {
    const commands = command.commands.map(({ path, description }) => described(getLastWord(path), description));
    const options = command.options.flatMap(({ names, description }) => names.map((name) => described(name, description)));
    const kinds = [...new Set(command.arguments.flatMap(({ name }) => getValueKind(name) ?? []))];
    return [
      `    ${quoteForShell(command.path)})`,
      ...(commands.length === 0 ? [] : [`      commands=(${commands.join(' ')})`]),
      `      options=(${options.join(' ')})`,
      ...(kinds.length === 0 ? [] : [`      kinds=(${kinds.join(' ')})`]),
      '      ;;',
    ].join('\n');
  });
  const paths = listCliCommands()
    .filter(({ path }) => path !== '')
    .map(({ path }) => quoteForShell(path))
    .join(' | ');
  return `#compdef proxroll
# Completion of proxroll for zsh. Made by docs/generate.ts.

_proxroll() {
  local path_of='' word skip='' at
  local -a commands options kinds values
  for ((at = 2; at < CURRENT; at++)); do
    word=\${words[at]}
    if [[ -n $skip ]]; then skip=''; continue; fi
    case $word in
      ${listOptionsWithValue().join(' | ')}) skip=yes; continue ;;
    esac
    case "\${path_of:+$path_of }$word" in
      ${paths}) path_of="\${path_of:+$path_of }$word" ;;
    esac
  done
  case \${words[CURRENT-1]} in
    ${listOptionsByKind('file').join(' | ')}) _files; return ;;
    ${listOptionsByKind('node').join(' | ')}) values=(/etc/pve/nodes/*(N:t)); compadd -a values; return ;;
    --schedule) values=($(${listSchedulesCommand})); compadd -a values; return ;;
    --stage) values=(${stageOptionValues.join(' ')}); compadd -a values; return ;;
    ${listOptionsByKind('plan').join(' | ')}) values=(/var/lib/proxroll/plans/*-*.json(N:t:r)); values=(\${values##*-}); compadd -a values; return ;;
  esac
  case $path_of in
${cases.join('\n')}
  esac
  [[ \${words[CURRENT]} == -* ]] && { _describe -o option options; return; }
  (( \${#commands} )) && _describe command commands
  (( \${kinds[(I)run]} )) && { values=(/var/lib/proxroll/runs/*(N:t) latest); compadd -a values; }
  (( \${kinds[(I)node]} )) && { values=(/etc/pve/nodes/*(N:t)); compadd -a values; }
  (( \${kinds[(I)target]} )) && {
    local -a guests=(/etc/pve/nodes/*/{lxc,qemu-server}/*.conf(N))
    values=(/etc/pve/nodes/*(N:t) \${guests:t:r} $(${listGuestNames} /dev/null $guests | cut -d ' ' -f 2) type:ct type:vm)
    compadd -a values
  }
  (( \${kinds[(I)plan]} )) && { values=(/var/lib/proxroll/plans/*-*.json(N:t:r)); values=(\${values##*-} now); compadd -a values; _files; }
  return 0
}

_proxroll "$@"
`;
}
