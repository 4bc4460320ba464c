/** Runs one command: parses its arguments, connects to the gateway, and prints its result or error. */

import { formatPointInTime } from '#node/admin/audit/point-in-time.ts';
import { CommandFailed, createAdminClient, type OperatorPassword } from '#node/admin/client/admin-client.ts';
import { createApi } from '#node/admin/client/api.ts';
import { followProgress } from '#node/host/supervisor/start-progress.ts';
import type { SupervisorProgress } from '#node/host/supervisor/supervisor-client.ts';
import { dataLayout, type Layout } from '#node/platform/config/layout.ts';
import { loadSettings } from '#node/platform/config/load-settings.ts';
import { readPasswordFile, TextFileError } from '#node/platform/config/read-text-file.ts';
import { settingsSchema } from '#node/platform/config/settings.ts';
import { followSharedSecrets } from '#node/platform/levels/shared-secrets.ts';
import { followTlsRoots } from '#node/platform/levels/tls-roots.ts';
import { waitingForRestarts } from './core/await-gateway.ts';
import { type Command, type CommandContext, UsageError } from './core/command.ts';
import { failureMessage } from './core/errors.ts';
import { describeInvalid } from './core/invalid-input.ts';
import { createUnconfirmedWarner } from './core/other-gateways.ts';
import { render } from './core/output.ts';
import { pointInTimeValue, replayTo } from './core/point-in-time.ts';
import { describeSystemUser } from './core/system-user.ts';
import { type ParsedArguments, parseArguments } from './parse.ts';

type Globals = ParsedArguments['globals'];

/** Returns the exit code, 0 or 1. Throws `UsageError`. */
export async function runCommand(name: string, command: Command, argv: readonly string[]): Promise<number> {
  if (!command.run) throw new UsageError(`unexpected argument '${argv[0]}'`);
  const { globals, parameters, readInput } = parseArguments(name, command, argv);
  let input: Record<string, unknown> = {};
  let stopShowingProgress = (): void => {};
  try {
    const { settings, layout } = loadConfiguration(command, globals);
    const at = readPointInTime(command, globals);
    const operator = readCredentials(globals);
    input = readInput();
    const client = createAdminClient(layout, operator, {
      at,
      confirmNewFormat,
      systemUser: describeSystemUser(),
      onUnconfirmed: createUnconfirmedWarner(),
    });
    const api = createApi(waitingForRestarts(client, () => loadProgress(layout)));
    if (!command.ignoresSettings)
      stopShowingProgress = followProgress(() => loadProgress(layout), console.error);
    const { json } = globals;
    const context: CommandContext = {
      layout,
      settings,
      api,
      json,
      hasOperator: operator !== null,
      asOfMs: at === null ? undefined : await replayTo(api, at),
      print: (value, ...lines) => console.log(json ? JSON.stringify(value, null, 2) : render(lines)),
    };
    return (await command.run(context, input)) === false ? 1 : 0;
  } catch (error) {
    const message = describeFailure(error, parameters, input);
    if (message === null) throw error;
    console.error(message);
    return 1;
  } finally {
    stopShowingProgress();
  }
}

/** Loads the settings, and makes this process trust the same CAs as the gateway. */
function loadConfiguration(command: Command, globals: Globals) {
  if (command.ignoresSettings && (globals.config ?? globals.data) !== undefined)
    throw new UsageError('--config and --data are not supported: this command does not use your gateway');
  const settings = command.ignoresSettings
    ? settingsSchema.parse({})
    : loadSettings(globals.config, globals.data);
  const layout = dataLayout(settings.data);
  followTlsRoots(layout, { error: () => console.error(`Warning: cannot read ${layout.tlsRoots}`) });
  followSharedSecrets(layout, {
    error: () => console.error(`Warning: cannot read the CAs in ${layout.levels}`),
  });
  return { settings, layout };
}

/** Returns the value of `--at` in the form that the API expects, or null without it. */
function readPointInTime(command: Command, globals: Globals): string | null {
  if (globals.at !== undefined && !command.supportsAt)
    throw new UsageError(
      '--at is not supported: this command makes a change, or shows data that is not in the event log',
    );
  const pointInTime = globals.at === undefined ? null : pointInTimeValue.parse(globals.at, '--at');
  return pointInTime && formatPointInTime(pointInTime);
}

/** Returns null for an unexpected error. */
function describeFailure(
  error: unknown,
  parameters: ParsedArguments['parameters'],
  input: Record<string, unknown>,
): string | null {
  if (error instanceof CommandFailed && error.invalid.length > 0) {
    const provided = parameters.map(({ key, label, parameter: { type } }) => ({
      key,
      label,
      type,
      value: input[key],
    }));
    return [...new Set(error.invalid.map((field) => describeInvalid(field, provided)))].join('; ');
  }
  return error instanceof TextFileError ? error.message : failureMessage(error);
}

/** Loaded lazily, because most commands end before they need it. */
async function loadProgress(layout: Layout): Promise<SupervisorProgress> {
  const { createSupervisorClient } = await import('#node/host/supervisor/supervisor-client.ts');
  return createSupervisorClient(layout).progress();
}

async function confirmNewFormat(warning: string): Promise<void> {
  const { confirm } = await import('./core/prompt.ts');
  console.error(`Warning: ${warning}`);
  if (!(await confirm('Continue?'))) throw new CommandFailed('Cancelled. The event log keeps its format.');
}

function readCredentials({
  operator,
  operatorPasswordFile: file,
  operatorCode: code,
}: Globals): OperatorPassword | null {
  if (operator === undefined && file === undefined && code === undefined) return null;
  if (operator === undefined || file === undefined)
    throw new UsageError('--operator and --operator-password-file must be given together');
  return { name: operator, password: readPasswordFile(file), code };
}
