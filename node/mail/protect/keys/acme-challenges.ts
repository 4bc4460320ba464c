/**
 * Matches a challenge message to its certificate order and computes the response. All state is in the event log, so any
 * gateway can handle the message, and a duplicate is not answered again.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { addressKey } from '#domain/formats/address/address.ts';
import {
  type ExternalRequest,
  externalRequestDecider,
  externalRequestStream,
} from '#domain/pki/certificates/external-request.ts';
import type { MailContext } from '#node/mail/context/context.ts';
import type { ChallengeMessage, MainPort } from '#node/mail/pipeline/contracts/requests.ts';
import {
  computeChallengeResponse,
  readOrder,
  type StoredOrder,
  serializeOrder,
} from '#node/pki/ca/connectors/acme-order.ts';
import { findPendingIssuer } from '#node/pki/ca/external-orders.ts';
import type { Request } from '#node/platform/ipc/port.ts';
import { execute, nodeMeta } from '#node/storage/ledger/execute.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';

const ORDER_WAIT_MS = 15_000; // The message may arrive before its order is recorded.
const POLL_MS = 250;

interface ChallengePorts extends Pick<MailContext, 'node' | 'models' | 'nowMs'> {
  /** Resolves when the read models have caught up with the event log. */
  readonly waitForModels: () => Promise<void>;
  readonly ledger: Pick<LedgerPort, 'readStream' | 'append'>;
}

export interface ChallengeHandler {
  isExpected(message: ChallengeMessage): Promise<boolean>;
  respond(message: Request<MainPort['challengeResponse']>): Promise<string | null>;
}

type WaitingRequest = Extract<ExternalRequest, { status: 'waiting' }>;
type OpenRequest = WaitingRequest & { readonly order: StoredOrder };

export function createChallengeHandler(ports: ChallengePorts): ChallengeHandler {
  const { models, waitForModels, ledger, node, nowMs } = ports;

  /** Returns null unless the address has a pending request to an ACME CA. */
  function findPendingRequest(address: string): WaitingRequest | null {
    if (findPendingIssuer(models, address)?.protocol !== 'acme') return null;
    const request = models.externalIssuing.getRequest(addressKey(address));
    return request.status === 'waiting' ? request : null;
  }

  async function findOpenRequest({ address, from }: ChallengeMessage): Promise<OpenRequest | null> {
    if (models.externalIssuing.issuers.every(({ protocol }) => protocol !== 'acme')) return null;
    await waitForModels();
    const untilMs = nowMs() + ORDER_WAIT_MS;
    for (;;) {
      const request = findPendingRequest(address);
      if (!request) return null;
      const order = readOrder(request.resume);
      if (order?.challenge) {
        return addressKey(order.challenge.from) === addressKey(from) ? { ...request, order } : null;
      }
      if (nowMs() >= untilMs) return null;
      await sleep(POLL_MS);
    }
  }

  /** Stores the order, serialised in `resume`. Returns false if it has changed in the meantime. */
  async function saveOrder(
    { address, spoolId }: Request<MainPort['challengeResponse']>,
    order: StoredOrder,
    { expectedResume, nextPollAt }: { readonly expectedResume: string; readonly nextPollAt: number },
  ): Promise<boolean> {
    const at = nowMs();
    const resume = serializeOrder(order);
    const command = {
      type: 'DeferExternalRequest',
      askAt: nextPollAt,
      why: '',
      resume,
      expectedResume,
      at,
    } as const;
    const stream = externalRequestStream(address);
    const requestId = `challenge|${spoolId}|${addressKey(address)}`;
    const meta = nodeMeta(node, requestId, 'ACME challenge from a CA', at);
    const result = await execute(ledger, externalRequestDecider, stream, command, meta);
    return result.kind === 'done';
  }

  return {
    isExpected: async (message) => (await findOpenRequest(message)) !== null,
    async respond(message) {
      const request = await findOpenRequest(message);
      if (!request) return null;
      const { order, askAt, resume } = request;
      const { problem, spoolId } = message;
      if (problem !== null) {
        // Record only the first problem: anyone can send such messages, each with a different fault.
        if (!order.answered && order.problem === undefined) {
          await saveOrder(message, { ...order, problem }, { expectedResume: resume, nextPollAt: askAt });
        }
        return null;
      }
      const response = computeChallengeResponse(order, message.token);
      if (order.answered?.response === response) {
        // Respond again for the same message, whose first run may not have completed.
        return order.answered.mail === spoolId ? response : null;
      }
      const { problem: _, ...rest } = order;
      const atMs = nowMs();
      const answeredOrder = { ...rest, answered: { mail: spoolId, response, atMs } };
      return (await saveOrder(message, answeredOrder, { expectedResume: resume, nextPollAt: atMs }))
        ? response
        : null;
    },
  };
}
