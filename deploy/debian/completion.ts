/** Completion for bash, zsh and fish, derived from the command declarations. After an option that takes a value, the shell offers files. */
import { GLOBAL_OPTIONS, optionName, type Parameter } from '#node/admin/cli/core/command.ts';
import { defaultCommand, loadAllCommands } from '#node/admin/cli/topics.ts';

const COMMANDS = await loadAllCommands();

/** The completions after a command of zero, one or two words. */
interface Completions {
  readonly words: Set<string>;
  readonly valueOptions: Set<string>;
  readonly switches: Set<string>;
}

function collectCompletions(): Map<string, Completions> {
  const byCommand = new Map<string, Completions>();
  const entry = (name: string): Completions => {
    if (!byCommand.has(name))
      byCommand.set(name, { words: new Set(), valueOptions: new Set(), switches: new Set(['--help']) });
    return byCommand.get(name)!;
  };
  for (const [name, { args = {}, options, run }] of COMMANDS) {
    const [topic = '', subcommand] = name.split(' ');
    entry('').words.add(topic);
    if (subcommand) entry(topic).words.add(subcommand);
    for (const choice of Object.values(args)[0]?.type?.choices ?? []) entry(name).words.add(choice);
    const targets = name === defaultCommand(topic) ? [entry(name), entry(topic)] : [entry(name)];
    const accepted = Object.entries<Parameter>({ ...(run && GLOBAL_OPTIONS), ...options });
    for (const { valueOptions, switches } of targets) {
      for (const [key, { type, short }] of accepted) {
        const flags = type ? valueOptions : switches;
        flags.add(`--${optionName(key)}`);
        if (short) flags.add(`-${short}`);
      }
    }
  }
  for (const word of ['help', 'version']) entry('').words.add(word);
  entry('').switches.add('--version');
  return byCommand;
}

const joinSorted = (words: Set<string>): string => [...words].sort().join(' ');

/** The functions shared by bash and zsh. */
function shellFunctions(): string {
  const rows = [...collectCompletions()].map(
    ([name, { words, valueOptions, switches }]) =>
      `    '${name}') next='${joinSorted(words)}' valued='${joinSorted(valueOptions)}' switches='${joinSorted(switches)}' ;;`,
  );
  return `_sealgate_table() {
  case "$1" in
${rows.join('\n')}
    *) return 1 ;;
  esac
}

# Arguments: the word at the cursor, then those before it. Sets "offer"; leaves it empty where a file or a free word follows.
_sealgate_offer() {
  local current="$1" previous='' next='' valued='' switches='' own=0 word
  shift
  for word in "$@"; do previous="$word"; done
  if [ $# -ge 2 ] && _sealgate_table "$1 $2"; then
    own=2
  elif _sealgate_table "\${1-}"; then
    [ $# -eq 0 ] || own=1
  fi
  offer=''
  case " $valued = " in *" \${previous:-none} "*) return ;; esac
  case "$current" in
    -*) offer="$valued $switches" ;;
    *) [ $# -ne "$own" ] || offer="$next" ;;
  esac
}
`;
}

export const bashCompletion = (): string => `# Completion of sealgate(1) for bash.
${shellFunctions()}
_sealgate() {
  local offer
  _sealgate_offer "\${COMP_WORDS[COMP_CWORD]}" "\${COMP_WORDS[@]:1:COMP_CWORD-1}"
  mapfile -t COMPREPLY < <(compgen -W "$offer" -- "\${COMP_WORDS[COMP_CWORD]}")
}

complete -o default -F _sealgate sealgate
`;

export const zshCompletion = (): string => `#compdef sealgate
${shellFunctions()}
local offer
_sealgate_offer "$PREFIX" "\${(@)words[2,CURRENT-1]}"
compadd -- \${=offer} || _files
`;

export function fishCompletion(): string {
  const byCommand = collectCompletions();
  const lines = [...byCommand].flatMap(([name, { words, valueOptions, switches }]) => {
    const flag = (option: string): string => option.replace(/^--/, '-l ').replace(/^-(?=.$)/, '-s ');
    const prefix = `complete -c sealgate -n '__sealgate_in "${name}"'`;
    return [
      ...(words.size > 0
        ? [`complete -c sealgate -n '__sealgate_after "${name}"' -f -a '${joinSorted(words)}'`]
        : []),
      ...(valueOptions.size > 0 ? [`${prefix} -r ${[...valueOptions].map(flag).join(' ')}`] : []),
      `${prefix} ${[...switches].map(flag).join(' ')}`,
    ];
  });
  const pairs = [...byCommand.keys()].filter((name) => name.includes(' ')).map((name) => `'${name}'`);
  return `# Completion of sealgate(1) for fish.
function __sealgate_after
  set -l words (commandline -opc)
  set -e words[1]
  test "$words" = "$argv[1]"
end

function __sealgate_in
  set -l words (commandline -opc)
  if contains -- "$words[2] $words[3]" ${pairs.join(' ')}
    test "$words[2] $words[3]" = "$argv[1]"
  else
    test "$words[2]" = "$argv[1]"
  end
end

${lines.join('\n')}
`;
}
