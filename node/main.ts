/**
 * The single entry point. `main.ts start` supervises all of a gateway's processes, `main.ts run <process>` runs one of
 * them as its own unit, and any other command goes to the CLI.
 *
 *   main.ts <command> [--config sealgate.yaml] [--data folder] …
 *
 * `run` is optional unless a CLI command has the same name as the process. `keys` and `hsm` are CLI commands when typed
 * by a user, and so is `webmail` followed by a subcommand.
 *
 * Every command waits for the static imports of this file, so keep them few.
 */

import type { ProcessName } from '#node/host/supervisor/process-table.ts';
import type { Program } from '#node/host/supervisor/run-process.ts';
import { SettingsError } from '#node/platform/config/settings-error.ts';
import { isStartedAsService, isSupervised } from '#node/platform/runtime/started-by.ts';

/** Each process loads only its own code, so `receive` cannot be tricked into using code that it never imports. */
const PROCESSES: Record<ProcessName, () => Promise<{ run: Program }>> = {
  ledger: () => import('./programs/ledger.ts'),
  hsm: () => import('./programs/hsm.ts'),
  keys: () => import('./programs/keys.ts'),
  peer: () => import('./programs/peer.ts'),
  receive: () => import('./programs/receive.ts'),
  protect: () => import('./programs/protect.ts'),
  send: () => import('./programs/send.ts'),
  fetch: () => import('./programs/fetch.ts'),
  validate: () => import('./programs/validate.ts'),
  render: () => import('./programs/render.ts'),
  web: () => import('./programs/web.ts'),
  mailbox: () => import('./programs/mailbox.ts'),
  portal: () => import('./programs/portal.ts'),
  publish: () => import('./programs/publish.ts'),
  webmail: () => import('./programs/webmail.ts'),
};

const hasHelpFlag = (argv: readonly string[]): boolean => argv.includes('--help') || argv.includes('-h');

/** The process that the arguments start, and its options. Returns null for a CLI command. */
function parseProcessArgs([command = '', ...rest]: readonly string[]): {
  name: ProcessName;
  args: string[];
} | null {
  if (command === 'run') {
    const [name = '', ...args] = rest;
    if (isProcess(name)) return { name, args };
    throw new SettingsError(`sealgate run NAME: one of ${Object.keys(PROCESSES).join(', ')}`);
  }
  if (!isProcess(command)) return null;
  const hasNoSubcommand = (rest[0] ?? '-').startsWith('-') && !rest.includes('--json');
  const isCommand =
    (['keys', 'hsm'].includes(command) && !(hasNoSubcommand && (isSupervised() || isStartedAsService()))) ||
    (command === 'webmail' && !hasNoSubcommand);
  return isCommand ? null : { name: command, args: rest };
}

const isProcess = (command: string): command is ProcessName => Object.hasOwn(PROCESSES, command);

const loadRunner = () => import('#node/host/supervisor/run-process.ts');

async function main(argv: readonly string[]): Promise<void> {
  const [command = '--help', ...args] = argv;
  const target = hasHelpFlag(argv) ? null : parseProcessArgs(argv);
  if (target) {
    const { run } = await PROCESSES[target.name]();
    await run(target.args);
  } else if (command === 'rights' && args.length === 0) {
    const { prepareUnits } = await import('#node/host/systemd/prepare-units.ts');
    process.exitCode = await prepareUnits();
  } else if (command === 'network' && args[0] === 'serve' && !hasHelpFlag(argv)) {
    // Runs as root, and therefore reads no settings.
    const { serveNetwork } = await import('#node/host/network/serve-network.ts');
    await serveNetwork(args.slice(1));
  } else if (command === 'cluster' && args[0] === 'serve-address' && !hasHelpFlag(argv)) {
    const { serveAddress } = await import('#node/host/address/serve-address.ts');
    await serveAddress(args.slice(1));
  } else if (command === 'start' && !hasHelpFlag(argv)) {
    const { run } = await import('./programs/supervisor.ts');
    await run(args);
  } else {
    const { runCommandLine } = await import('#node/admin/cli/command-line.ts');
    process.exitCode = await runCommandLine([command, ...args]);
  }
}

await main(process.argv.slice(2)).catch(async (error) => (await loadRunner()).exitOnError(error));
