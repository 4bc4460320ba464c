/** Completion for bash, zsh and fish, derived from the command declarations. After an option that takes a value, the shell offers files. */
import { GLOBAL_OPTIONS, optionName, type Parameter } from '#node/admin/cli/core/command.ts';
import { defaultCommand, loadAllCommands } from '#node/admin/cli/topics.ts';

const COMMANDS = await loadAllCommands();

/** What may follow the one or two words of a command, or no word at all. */
interface Offer {
  readonly words: Set<string>;
  readonly valued: Set<string>;
  readonly switches: Set<string>;
}

function offers(): Map<string, Offer> {
  const all = new Map<string, Offer>();
  const at = (name: string): Offer => {
    if (!all.has(name)) all.set(name, { words: new Set(), valued: new Set(), switches: new Set(['--help']) });
    return all.get(name)!;
  };
  for (const [name, { args = {}, options, run }] of COMMANDS) {
    const [topic = '', subcommand] = name.split(' ');
    at('').words.add(topic);
    if (subcommand) at(topic).words.add(subcommand);
    for (const choice of Object.values(args)[0]?.type?.choices ?? []) at(name).words.add(choice);
    const targets = name === defaultCommand(topic) ? [at(name), at(topic)] : [at(name)];
    for (const [key, { type, short }] of Object.entries<Parameter>({
      ...(run && GLOBAL_OPTIONS),
      ...options,
    }))
      for (const { valued, switches } of targets) {
        const flags = type ? valued : switches;
        flags.add(`--${optionName(key)}`);
        if (short) flags.add(`-${short}`);
      }
  }
  for (const word of ['help', 'version']) at('').words.add(word);
  at('').switches.add('--version');
  return all;
}

const listed = (words: Set<string>): string => [...words].sort().join(' ');

/** For bash and zsh alike. */
function table(): string {
  const rows = [...offers()].map(
    ([name, { words, valued, switches }]) =>
      `    '${name}') next='${listed(words)}' valued='${listed(valued)}' switches='${listed(switches)}' ;;`,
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
${table()}
_sealgate() {
  local offer
  _sealgate_offer "\${COMP_WORDS[COMP_CWORD]}" "\${COMP_WORDS[@]:1:COMP_CWORD-1}"
  mapfile -t COMPREPLY < <(compgen -W "$offer" -- "\${COMP_WORDS[COMP_CWORD]}")
}

complete -o default -F _sealgate sealgate
`;

export const zshCompletion = (): string => `#compdef sealgate
${table()}
local offer
_sealgate_offer "$PREFIX" "\${(@)words[2,CURRENT-1]}"
compadd -- \${=offer} || _files
`;

export function fishCompletion(): string {
  const all = offers();
  const lines = [...all].flatMap(([name, { words, valued, switches }]) => {
    const flag = (option: string): string => option.replace(/^--/, '-l ').replace(/^-(?=.$)/, '-s ');
    const within = `complete -c sealgate -n '__sealgate_in "${name}"'`;
    return [
      ...(words.size > 0
        ? [`complete -c sealgate -n '__sealgate_after "${name}"' -f -a '${listed(words)}'`]
        : []),
      ...(valued.size > 0 ? [`${within} -r ${[...valued].map(flag).join(' ')}`] : []),
      `${within} ${[...switches].map(flag).join(' ')}`,
    ];
  });
  const pairs = [...all.keys()].filter((name) => name.includes(' ')).map((name) => `'${name}'`);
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
