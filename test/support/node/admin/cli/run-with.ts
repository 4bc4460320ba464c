/** Runs a command against a fake of the admin API. */
import { resolveCommand } from '#node/admin/cli/command-line.ts';
import type { CommandContext } from '#node/admin/cli/core/command.ts';
import { type Lines, render } from '#node/admin/cli/core/output.ts';
import { parseArguments } from '#node/admin/cli/parse.ts';
import type { AdminClient } from '#node/admin/client/admin-client.ts';
import { createApi } from '#node/admin/client/api.ts';
import { settingsSchema } from '#node/platform/config/settings.ts';

/** Answers queries and mutations alike. */
type Respond = (procedure: string, input: never) => unknown;

export async function runWith(
  respond: Respond,
  ...words: readonly string[]
): Promise<{ isOk: boolean; text: string }> {
  const { commands, name, argv } = await resolveCommand(words);
  const command = commands.get(name);
  if (!command?.run) throw new Error(`no command ${name}`);
  const call = async (procedure: string, input: unknown) => respond(procedure, input as never);
  const printed: Lines[] = [];
  const context = {
    api: createApi({ query: call, mutate: call } as AdminClient),
    settings: settingsSchema.parse({}),
    print: (_: unknown, ...lines: Lines[]) => void printed.push(lines),
  };
  const result = await command.run(
    context as CommandContext,
    parseArguments(name, command, argv).readInput(),
  );
  return { isOk: result !== false, text: render(printed) };
}
