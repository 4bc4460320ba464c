/** Asks the management of every gateway of the cluster about traces: its own here, the others through `peer`. */

import type { OtherGateways } from '#node/admin/server/api/other-gateways.ts';
import type { OthersClient } from '#node/cluster/peer/others-client.ts';
import type { AskGateways, GatewayAnswer } from './cluster-traces.ts';
import type { HeldTraces } from './local-traces.ts';
import { traceAnswerSchema } from './trace-query.ts';

export function askingGateways(
  held: HeldTraces,
  others: Pick<OthersClient, 'trace'>,
  gateways: OtherGateways,
): AskGateways {
  return async (question, withinMs) => {
    const own = held.answer(question).then(({ sources }) => ({ ...gateways.self(), sources }));
    const text = JSON.stringify(question);
    const told = gateways.ask((node) => others.trace(node, text, withinMs));
    const answers = (await told).map(
      ({ node, name, answer }): GatewayAnswer => ({
        node,
        name,
        sources: answer === null ? null : sourcesIn(answer),
      }),
    );
    return [await own, ...answers];
  };
}

/** null: an answer of another version, which is none. */
function sourcesIn(answer: string): GatewayAnswer['sources'] {
  try {
    return traceAnswerSchema.parse(JSON.parse(answer)).sources;
  } catch {
    return null;
  }
}
