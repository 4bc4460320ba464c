/** Appends messages and rejections to the trace journals, as the processes write them. */

import { appendFileSync } from 'node:fs';
import { join } from 'node:path';
import { NO_PROTECTION } from '#domain/mail/structure/verdict.ts';
import { describeReasons, reason } from '#domain/policy/reasons.ts';
import { journals } from './trace-fixture.ts';

export function append(folder: string, journal: string, record: object): void {
  appendFileSync(join(folder, `${journal}.jsonl`), `${JSON.stringify(record)}\n`);
}

export const isOurs = (address: string): boolean => address.endsWith('@example.org');

interface TracedMessage {
  readonly spoolId: string;
  readonly atMs: number;
  readonly from: string;
  /** The protection of each recipient's copy, or `hold` for a quarantined one. */
  readonly to: Readonly<Record<string, string>>;
  /** The protection of further copies that a rule makes of the first recipient's message. */
  readonly copiedTo?: Readonly<Record<string, string>>;
  /** All recipients share one queue entry and one SMTP transaction. */
  readonly isOneCopy?: boolean;
  readonly rule?: string;
  readonly verdict?: object;
  readonly hasTls?: boolean;
  /** The cloud mail server that sent it. */
  readonly cloud?: string;
  /** The last event of each copy. */
  readonly event?: 'delivered' | 'deferred';
}

/** `example.org` is the only internal domain. */
export function traceMessage(folder: string, message: TracedMessage): void {
  const { spoolId, atMs, from: sender, to, verdict, event = 'delivered', copiedTo = {}, isOneCopy } = message;
  const zone = isOurs(sender) ? 'inside' : 'outside';
  append(folder, 'receive', {
    ...journals.receive[0],
    spoolId,
    atMs,
    sender,
    recipients: Object.keys(to),
    zone,
    cloud: message.cloud,
  });
  const recipients = Object.entries(to).map(([recipient, protection], n) => {
    const direction = zone === 'outside' ? 'incoming' : isOurs(recipient) ? 'internal' : 'outgoing';
    const copy = {
      queueId: `${spoolId}.${isOneCopy ? 0 : n}.0123456789ab`,
      deliverTo: recipient,
      protection,
    };
    const others = Object.entries(n === 0 ? copiedTo : {}).map(([deliverTo, protection], i) => ({
      queueId: `${spoolId}.${100 + i}.0123456789ab`,
      deliverTo,
      protection,
    }));
    return {
      recipient,
      rule: message.rule ?? (zone === 'outside' ? 'Incoming' : 'Outgoing'),
      ...describeReasons([reason(`step.direction.${direction}`)]),
      ...(protection === 'hold'
        ? { end: 'hold', why: 'recipient-key-missing', copies: [] }
        : { end: 'delivered', why: '', copies: [copy, ...others] }),
    };
  });
  const decided = { spoolId, atMs, sender, recipients, verdict: { ...NO_PROTECTION, ...verdict } };
  append(folder, 'protect', { ...journals.protect[0], ...decided, messageId: `<${spoolId}@mail.test>` });
  for (const [queueId, same] of Map.groupBy(
    recipients.flatMap(({ copies }) => copies),
    (copy) => copy.queueId,
  ))
    append(folder, 'send', {
      ...journals.send[0],
      atMs,
      event,
      ...(message.hasTls === false && { tls: null }),
      traceId: spoolId,
      queueId,
      recipients: same.map(({ deliverTo }) => deliverTo),
    });
}

export function traceRejection(folder: string, atMs: number, sender: string, recipient: string): void {
  append(folder, 'receive', {
    ...journals.receive[2],
    atMs,
    event: 'refused',
    spoolId: null,
    peer: '192.0.2.55',
    sender,
    recipients: [`RCPT TO:<${recipient}> NOTIFY=FAILURE`],
    reply: '550 5.1.1 No such user',
  });
}
