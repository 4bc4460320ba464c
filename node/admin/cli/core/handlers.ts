/** Ready-made `run` functions for the commands that call a single procedure. */
import type { Api } from '#node/admin/client/api.ts';
import type { CommandContext } from './command.ts';
import { type CountsTopic, noteOtherGateways } from './other-gateways.ts';
import { type Columns, table } from './output.ts';

/** Prints the result of a query as a table, or `emptyMessage` if it is given and there are no rows. */
export function listRows<Row>(
  query: (api: Api) => Promise<readonly Row[]>,
  columns: Columns<NoInfer<Row>>,
  emptyMessage?: string,
) {
  return async ({ api, print }: CommandContext): Promise<void> => {
    const rows = await query(api);
    print(rows, rows.length === 0 && emptyMessage !== undefined ? emptyMessage : table(rows, columns));
  };
}

/** For a `run` that shows this gateway's part of a topic: adds a note on what the other gateways have. */
export function withOtherGateways(topic: CountsTopic, run: (context: CommandContext) => Promise<void>) {
  return async (context: CommandContext): Promise<void> => {
    await run(context);
    await noteOtherGateways(context, { topic });
  };
}

/** Passes the command's input to a mutation, and prints `message`. The JSON is `result`, or else the input without the reason. */
export function mutate<Input extends object>(
  procedure: (api: Api) => { mutate(input: Input): Promise<unknown> },
  message: string,
  result?: object,
) {
  return async ({ api, print }: CommandContext, input: NoInfer<Input>): Promise<void> => {
    await procedure(api).mutate(input);
    print(result ?? { ...input, reason: undefined }, message);
  };
}
