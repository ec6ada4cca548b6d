/** Generates the completions for bash and zsh. */
import { listCliCommands } from './command-tree.ts';
import { quoteForShell, renderSharedFunctions } from './completion-values.ts';

const getLastWord = (path: string) => path.split(' ').at(-1) ?? '';

/** Declares the variables that `_proxroll_parse` sets. */
const parsedVariables = "local subcommand='' option='' position=0 config='' first_argument='' lists=''";

/** The package installs the result as `/usr/share/bash-completion/completions/proxroll`. */
export function renderBashCompletion(): string {
  const cases = listCliCommands().map(({ path, commands, options }) => {
    const names = commands.map((command) => getLastWord(command.path));
    return `    ${quoteForShell(path)}) names='${names.join(' ')}' flags='${options.flatMap((option) => option.names).join(' ')}' ;;`;
  });
  return `# Completion of proxroll for bash. Made by docgen/generate.ts.

${renderSharedFunctions()}

_proxroll() {
  ${parsedVariables}
  local line=\${COMP_LINE:0:COMP_POINT} names='' flags='' IFS=$' \\t\\n' current='' word
  local last_word='([^[:space:]\\\\]|\\\\.)*\\\\?$'
  local -a typed values=()
  # COMP_WORDS would split tag:web and --node=pve1.
  [[ $line =~ $last_word ]] && current=\${BASH_REMATCH[0]}
  read -a typed <<<"\${line%"$current"}"
  [[ $current == --*=* ]] && typed+=("\${current%%=*}") && current=\${current#*=}
  _proxroll_parse "\${typed[@]:1}"
  case $subcommand in
${cases.join('\n')}
  esac
  if [[ -z $option && $current == -* ]]; then
    values=($flags)
    lists=''
  else
    mapfile -t values < <(_proxroll_list $lists | sed "s/[ ()&']/"'\\\\&/g')
    [[ -z $option && $position == 0 ]] && values+=($names)
  fi
  COMPREPLY=()
  for word in "\${values[@]}"; do
    # bash replaces only $2, the part of the word after its last colon.
    [[ $word == "$current"* ]] && COMPREPLY+=("\${word#"\${current%"$2"}"}")
  done
  if [[ \${#COMPREPLY[@]} == 0 && $lists == runs ]]; then
    # A run may be named by its end.
    for word in "\${values[@]}"; do [[ $word == [0-9]*"$current" ]] && COMPREPLY+=("$word"); done
  elif [[ \${#COMPREPLY[@]} == 0 && $lists == *files ]]; then
    compopt -o filenames
    mapfile -t COMPREPLY < <(compgen -f -- "$2")
  fi
  return 0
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
    return [
      `    ${quoteForShell(command.path)})`,
      ...(commands.length === 0 ? [] : [`      names=(${commands.join(' ')})`]),
      `      flags=(${options.join(' ')})`,
      '      ;;',
    ].join('\n');
  });
  return `#compdef proxroll
# Completion of proxroll for zsh. Made by docgen/generate.ts.

${renderSharedFunctions()}

_proxroll() {
  ${parsedVariables}
  local -a typed=("\${(@Q)words[2,CURRENT-1]}") names flags values
  local -i matches=$compstate[nmatches]
  compset -P 1 '--*=' && typed+=("\${IPREFIX%=}")
  local current=$PREFIX
  _proxroll_parse "\${typed[@]}"
  case $subcommand in
${cases.join('\n')}
  esac
  if [[ -z $option && $PREFIX == -* ]]; then
    _describe -o option flags
  else
    [[ -z $option && $position == 0 ]] && (( $#names )) && _describe command names
    values=(\${(f)"$(_proxroll_list \${=lists})"})
    compadd -a values
    [[ $lists == *files ]] && _files
  fi
  (( compstate[nmatches] > matches ))
}

_proxroll "$@"
`;
}
