/**
 * The CLI benchmark: how long an administrator waits for a command. The built program runs as the package's `sealgate`
 * runs it, without a compile cache, in turns with an empty Node.js process.
 */
import { execFile } from 'node:child_process';
import { runGateway } from '#test/support/gateway/run-gateway.ts';
import { PROGRAM } from '#test/support/program.ts';
import { configureGateway, PASS_THROUGH } from './bench-gateway.ts';
import { alternate, type BenchRow, figureRow, pairRounds, ratioRow } from './bench-row.ts';

const ROUNDS = 7;
const COMMANDS = ['status', 'users list', 'queue list', 'trace', 'audit list'];

/** `status` exits with 1 while an alert is active, which is no failure. */
function timeCommand(...args: string[]): Promise<number> {
  const beganMs = performance.now();
  return new Promise((resolve, reject) =>
    execFile(process.execPath, args, { env: { PATH: process.env.PATH } }, (error, output, problem) => {
      const isAlert = args.includes('status') && error?.code === 1 && output !== '';
      if (error && !isAlert) reject(new Error(`${args.join(' ')}: ${problem}`));
      else resolve((performance.now() - beganMs) / 1000);
    }),
  );
}

export async function bench(): Promise<BenchRow[]> {
  const gateway = await runGateway();
  try {
    await configureGateway(gateway, PASS_THROUGH);
    const command = (name: string) => () =>
      timeCommand(PROGRAM, ...name.split(' '), '--config', gateway.settingsFile);
    const sides: Record<string, () => Promise<number>> = {
      empty: () => timeCommand('--eval', ''),
      ...Object.fromEntries(COMMANDS.map((name) => [name, command(name)])),
      help: () => timeCommand('deploy/sealgate.mjs', '--help'),
    };
    await alternate(1, sides); // Fills the page cache, and the checkout's compile cache.
    const rounds = await alternate(ROUNDS, sides);
    const getTimes = (side: string): number[] => rounds.map((round) => round[side]!);
    return [
      ...COMMANDS.map((name) => figureRow('P40', `sealgate ${name}`, 's', getTimes(name))),
      ratioRow(
        'P40',
        'sealgate status, against an empty Node.js process',
        's',
        pairRounds(rounds, 'status', 'empty'),
      ),
      figureRow('P40', 'sealgate --help from a checkout', 's', getTimes('help')),
    ];
  } finally {
    await gateway.remove();
  }
}
