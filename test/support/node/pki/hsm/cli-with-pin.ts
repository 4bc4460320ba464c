/** Runs a command that prompts for a PIN. */
import { type CliResult, cliUnder } from '#test/support/cluster/run-cluster.ts';

/** `env` selects the machine's tokens, as `SoftHsm.env` does. */
export function cliWithPin(
  pin: string,
  env: Readonly<Record<string, string>>,
  settingsFile: string,
  ...words: readonly string[]
): Promise<CliResult> {
  const variables = Object.entries(env).map(([name, value]) => `${name}=${value}`);
  return cliUnder(['env', ...variables, 'sh', '-c', 'echo "$0" | "$@"', pin], settingsFile, ...words);
}
