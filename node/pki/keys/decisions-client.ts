/** DecisionKeysPort over its socket; only a process that may read that socket's token has a way in. */
import type { Layout } from '#node/platform/config/layout.ts';
import { keysCaller } from './client.ts';
import type { DecisionKeysPort } from './decisions-port.ts';

export function decisionKeysClient(
  layout: Pick<Layout, 'keysDecisionsSocket'>,
): DecisionKeysPort & { close(): void } {
  const caller = keysCaller<keyof DecisionKeysPort>(layout.keysDecisionsSocket);
  return {
    openRecords: (request) => caller.call('openRecords', request),
    close: () => caller.close(),
  };
}
