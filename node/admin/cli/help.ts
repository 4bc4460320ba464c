/** What the table of commands lacks for `sealgate help`, the manual page and the completion of shells. */

/** `node/main.ts` starts these itself. */
export const OTHER_COMMANDS = [
  { name: 'start', usage: 'start', does: 'runs the gateway', options: ['config', 'data'] },
  {
    name: 'run',
    usage: 'run PROCESS',
    does: 'runs only one process of the gateway: receive, protect, send, …',
    options: ['config', 'data'],
  },
  {
    name: 'webmail',
    usage: 'webmail',
    does: 'runs a webmail server for partners, on a machine of its own',
    options: ['config', 'data'],
  },
  {
    name: 'rights',
    usage: 'rights',
    does: 'gives the files of the Debian package their owners and ACLs, as root; each start of the service does it',
    options: [],
  },
  {
    name: 'network serve',
    usage: 'network serve --root / --socket PATH',
    does: 'runs the part that changes the network of an appliance, as root',
    options: ['root', 'socket'],
  },
];

/** Of every command in the table. */
export const COMMON_OPTIONS = ['config', 'data', 'operator', 'operator-password-file', 'operator-code', 'at'];
export const COMMON_SWITCHES = ['json'];

export const COMMON_HELP = [
  { usage: '--data FOLDER', does: 'where the gateway keeps its data' },
  {
    usage: '--config FILE',
    does: 'its settings (default: SEALGATE_CONFIG, or sealgate.yaml in this folder)',
  },
  { usage: '--json', does: 'the answer for programs' },
  {
    usage: '--at TIME|POSITION',
    does: 'lists and settings as they were then; refused by commands that cannot tell',
  },
  {
    usage: '--operator NAME --operator-password-file FILE [--operator-code CODE]',
    does: 'acts as this operator, where two persons have to agree',
  },
];
