/** Runs a command against canned responses of the admin API. */
import type { Command, CommandContext } from '#node/admin/cli/command.ts';

export async function printedBy(
  command: Command,
  responses: Record<string, unknown>,
  options: CommandContext['options'] = {},
): Promise<{ isOk: boolean; text: string }> {
  const lines: string[] = [];
  const isOk = await command.run({
    options,
    admin: { query: async (procedure: string) => responses[procedure] },
    print: (_: unknown, printed: string[]) => lines.push(...printed),
  } as unknown as CommandContext);
  return { isOk, text: lines.join('\n') };
}
