/**
 * Which order of a certificate a challenge mail belongs to, and what to answer. All of it is in the log, so that it does not
 * matter which gateway the mail comes to; the log also knows that it was answered, so that a second copy is not.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { addressKey } from '#domain/formats/address/address.ts';
import { issuerOfAddress } from '#domain/pki/certificates/external-issuers.ts';
import {
  type ExternalRequest,
  externalRequestDecider,
  externalRequestStream,
  seenBy,
} from '#domain/pki/certificates/external-request.ts';
import type { ChallengeMail, Requests } from '#node/mail/protect/pipeline/contracts/requests.ts';
import {
  challengeResponse,
  type OpenOrder,
  readOrder,
  writeOrder,
} from '#node/pki/ca/connectors/acme-order.ts';
import { execute } from '#node/storage/ledger/execute.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import type { ProtectContext } from '../context/context.ts';

const RECORD_MS = 15_000; // The mail may be faster than the record of the order that it belongs to.
const POLL_MS = 250;

interface ChallengePorts extends Pick<ProtectContext, 'node' | 'models' | 'nowMs'> {
  /** Resolves when the read models show all that is in the log. */
  readonly seen: () => Promise<void>;
  readonly ledger: Pick<LedgerPort, 'readStream' | 'append'>;
}

export interface ChallengeHandler {
  isExpected(mail: ChallengeMail): Promise<boolean>;
  respond(mail: Requests['challengeResponse'][0]): Promise<string | null>;
}

type Waiting = Extract<ExternalRequest, { status: 'waiting' }>;
type OpenRequest = Waiting & { readonly order: OpenOrder };

export function challengeHandler(ports: ChallengePorts): ChallengeHandler {
  const { models, seen, ledger, node, nowMs } = ports;

  /** Null: nobody waits for an authority that proves addresses by mail. */
  function waiting(address: string): Waiting | null {
    const issuer = issuerOfAddress(models.externalIssuing.issuers, address);
    if (issuer?.protocol !== 'acme') return null;
    const request = seenBy(models.externalIssuing.requestOf(addressKey(address)), issuer.url);
    return request.status === 'waiting' ? request : null;
  }

  async function openRequest({ address, from }: ChallengeMail): Promise<OpenRequest | null> {
    if (models.externalIssuing.issuers.every(({ protocol }) => protocol !== 'acme')) return null;
    await seen();
    for (const untilMs = nowMs() + RECORD_MS; ; await sleep(POLL_MS)) {
      const request = waiting(address);
      if (!request) return null;
      const order = readOrder(request.resume);
      if (order?.challenge) {
        return addressKey(order.challenge.from) === addressKey(from) ? { ...request, order } : null;
      }
      if (nowMs() >= untilMs) return null;
    }
  }

  /** What became of the mail; false: the order has gone on without it. */
  async function record(
    { address, spoolId }: Requests['challengeResponse'][0],
    order: OpenOrder,
    [instead, askAt]: readonly [string, number],
  ): Promise<boolean> {
    const at = nowMs();
    const resume = writeOrder(order);
    const command = { type: 'PutOffExternalRequest', askAt, why: '', resume, instead, at } as const;
    const stream = externalRequestStream(address);
    const result = await execute(ledger, externalRequestDecider, stream, command, {
      requestId: `challenge|${spoolId}|${addressKey(address)}`,
      actor: `node/${node}`,
      reason: 'challenge of an authority',
      atMs: at,
    });
    return result.kind === 'done';
  }

  return {
    isExpected: async (mail) => (await openRequest(mail)) !== null,
    async respond(mail) {
      const open = await openRequest(mail);
      if (!open) return null;
      const { order, askAt, resume } = open;
      const { problem, spoolId } = mail;
      if (problem !== null) {
        // The first one only: anybody can send such mails, each with another fault.
        if (!order.answered && order.problem === undefined) {
          await record(mail, { ...order, problem }, [resume, askAt]);
        }
        return null;
      }
      const response = challengeResponse(order, mail.token);
      if (order.answered?.response === response) {
        // Once more for the same mail, which may not have got to its end the first time.
        return order.answered.mail === spoolId ? response : null;
      }
      const { problem: _, ...rest } = order;
      const atMs = nowMs();
      const answered = { ...rest, answered: { mail: spoolId, response, atMs } };
      return (await record(mail, answered, [resume, atMs])) ? response : null;
    },
  };
}
