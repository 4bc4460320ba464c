/** Records the first authenticated message from a cloud mail server. The operator waits for it during setup. */

import type { CloudOrigin } from '#domain/formats/smtp/envelope.ts';
import { cloudServerDecider, cloudServerStream } from '#domain/mail/cloud/cloud-server.ts';
import type { MailContext } from '#node/mail/context/context.ts';
import type { LookupRequests } from '#node/mail/pipeline/contracts/requests.ts';
import type { Handlers } from '#node/platform/ipc/port.ts';
import { execute, nodeMeta } from '#node/storage/ledger/execute.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import type { ReadModels } from '#projections/read-models.ts';

interface Ports extends Pick<MailContext, 'node' | 'nowMs' | 'log'> {
  readonly models: Pick<ReadModels, 'cloudServers'>;
  readonly ledger: Pick<LedgerPort, 'readStream' | 'append'>;
}

/** Watches `facts` requests for messages from cloud mail servers. */
export function withArrivalRecording(
  { models, ledger, node, nowMs, log }: Ports,
  handlers: Handlers<LookupRequests>,
): Handlers<LookupRequests> {
  const inFlight = new Set<string>();
  function record({ server, by }: CloudOrigin): void {
    const cloudServer = models.cloudServers.get(server);
    if (by !== 'tenant' || !cloudServer || cloudServer.passed.arrival !== undefined || inFlight.has(server))
      return;
    inFlight.add(server);
    const at = nowMs();
    const command = { type: 'PassCloudTest', test: 'arrival', at } as const;
    const meta = nodeMeta(node, `arrival|${node}|${server}|${at}`, 'a message has arrived', at);
    // If the event log is not writable, the next message retries.
    execute(ledger, cloudServerDecider, cloudServerStream(server), command, meta)
      .catch(({ message }: Error) =>
        log.warn({ server, error: message }, 'cannot record the first message from a cloud mail server'),
      )
      .finally(() => inFlight.delete(server));
  }

  return {
    ...handlers,
    facts(request) {
      if (request.cloud) record(request.cloud);
      return handlers.facts(request);
    },
  };
}
