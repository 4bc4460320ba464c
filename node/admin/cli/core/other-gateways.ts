/** Notes about the cluster's other gateways. They go to standard error, so that scripts read the same output in a cluster. */
import { createFormatter } from '#domain/kernel/text/message.ts';
import catalogue from '#locales/en/admin/other-gateways.json' with { type: 'json' };
import { nullIfFailed } from '#node/admin/client/admin-client.ts';
import type { Input, Output } from '#node/admin/client/api.ts';
import type { UnconfirmedChange } from '#node/admin/server/api/unconfirmed-change.ts';
import type { CommandContext } from './command.ts';
import { printable } from './output.ts';

type CountsRequest = Input<'status.otherGateways'>;
export type CountsTopic = CountsRequest['topic'];

const format = createFormatter(catalogue.otherGateways);

/** Warns once, however many changes the command makes. */
export function createUnconfirmedWarner(): (change: UnconfirmedChange) => void {
  const shown = new Set<string>();
  return ({ gateways, stopsMessages }) => {
    const params = { names: gateways.join(', '), count: gateways.length };
    const warnings = [
      format('unconfirmed', params),
      ...(stopsMessages ? [format('mayDeliver', params)] : []),
    ];
    for (const warning of warnings) {
      if (!shown.has(warning)) console.error(`Warning: ${printable(warning)}`);
      shown.add(warning);
    }
  };
}

export function describeOtherGateway(
  topic: CountsTopic,
  { name, counts, isOutdated }: Output<'status.otherGateways'>[number],
): string {
  if (counts === null) return format(isOutdated ? 'outdated' : 'unreachable', { name });
  return format(`counts.${topic}`, { ...counts, name });
}

/** For a command that shows this gateway's part of something: says what the others have. */
export async function noteOtherGateways(
  { api, asOfMs }: CommandContext,
  request: CountsRequest,
): Promise<void> {
  if (asOfMs !== undefined) return;
  const rows = (await api.status.otherGateways.query(request).catch(nullIfFailed)) ?? [];
  for (const row of rows) {
    const text = printable(describeOtherGateway(request.topic, row));
    if (row.counts === null) console.error(`!  ${text}`);
    else if (Object.values(row.counts).some((count) => count > 0))
      console.error(`!  ${text} Run the command there for details.`);
  }
}
