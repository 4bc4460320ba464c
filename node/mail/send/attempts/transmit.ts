/**
 * Carries one mail to its recipients at one destination, over one link: as many transactions as it takes.
 *
 * What a transaction brought is settled before the next one begins, so whoever has the mail keeps it, and gets no second
 * copy, however a long list ends.
 */
import type { EnvelopeRecipient } from '#domain/formats/smtp/envelope.ts';
import { type DeliveryResult, localResult } from '#node/mail/smtp-client/delivery-result.ts';
import type { Delivered } from '#node/mail/smtp-client/transaction.ts';
import { rejectionOfAddress, transmissionFor } from '#node/mail/smtp-client/transmission.ts';
import { SealedFileError } from '#node/storage/spool/sealed-file.ts';
import type { Connection } from '../connections/connection.ts';
import type { QueuedMessage } from '../queue/queued-message.ts';

const RECIPIENTS_PER_TRANSACTION = 100; // RFC 5321 §4.5.3.1.8: what every server must take.

/** The answers for the recipients at `places` of the list; `more`: others are still to come. */
export type Settle = (
  places: readonly number[],
  results: readonly DeliveryResult[],
  more: boolean,
) => Promise<void>;

/**
 * `again`: the connection has ended, and nothing was said about those who are not settled: a kept one was dead, or the
 * server takes one transaction a connection, and the others follow on a new one. `unreadable`: the sealed mail is damaged.
 */
export async function transmitMail(
  connection: Connection,
  fresh: boolean,
  mail: QueuedMessage,
  recipients: readonly EnvelopeRecipient[],
  settle: Settle,
): Promise<'done' | 'again' | 'unreadable'> {
  let open = recipients.map((_, place) => place);
  // Whoever got nothing by a new connection does not get another one at once.
  let mayReconnect = !fresh;
  while (open.length > 0) {
    if (!connection.usable) {
      if (mayReconnect) return 'again';
      await settle(open, toAll(open, localResult('later', '4.4.2', 'lost connection')), false);
      break;
    }
    const batch = open.slice(0, RECIPIENTS_PER_TRANSACTION);
    const batchRecipients = batch.map((place) => recipients[place] as EnvelopeRecipient);
    const { answers: results, end } = await transmitBatch(connection, mail, batchRecipients);
    if (end === 'unreadable') return end;
    if (end === 'lost-unused' && mayReconnect) return 'again';
    mayReconnect = results.some(({ outcome }) => outcome === 'accepted');
    const next = mayReconnect ? results.map(needsNewTransaction) : [];
    const settled = batch.flatMap((_, n) => (next[n] ? [] : [n]));
    open = [...batch.filter((_, n) => next[n]), ...open.slice(batch.length)];
    await settle(
      settled.map((n) => batch[n] as number),
      settled.map((n) => results[n] as DeliveryResult),
      open.length > 0,
    );
  }
  return 'done';
}

function toAll<T>(list: readonly unknown[], value: T): T[] {
  return list.map(() => value);
}

/**
 * Too many for this transaction, not for the server: RFC 5321 §4.5.3.1.10 lets the others follow at once. Some say 452
 * without an enhanced code; Google takes one domain at a time.
 */
function needsNewTransaction({ outcome, status, text }: DeliveryResult): boolean {
  if (outcome !== 'later') return false;
  return status === '4.5.3' || /^452[ -](?!4\.\d)/.test(text) || /multiple destination domains/i.test(text);
}

async function transmitBatch(
  connection: Connection,
  mail: QueuedMessage,
  batch: readonly EnvelopeRecipient[],
): Promise<Delivered> {
  const refusals = batch.map(({ address }) => rejectionOfAddress(address, connection.offer));
  const sendable = batch.filter((_, n) => refusals[n] === null);
  /** `answers`: for the sendable ones, in their order. */
  const forBatch = (results: readonly DeliveryResult[]): DeliveryResult[] => {
    let next = 0;
    return refusals.map((refusal) => refusal ?? (results[next++] as DeliveryResult));
  };
  if (sendable.length === 0) return { answers: forBatch([]), end: 'replied' };
  const transmission = unlessDamaged(() =>
    transmissionFor(mail.header.envelope, sendable, mail.facts, connection.offer),
  );
  if (transmission === null) return { answers: [], end: 'unreadable' };
  if ('outcome' in transmission) return { answers: forBatch(toAll(sendable, transmission)), end: 'replied' };
  const sizeBytes = mail.sizeIn(transmission);
  const delivered = await connection.deliver(transmission, mail.content(transmission), sizeBytes);
  return { answers: forBatch(delivered.answers), end: delivered.end };
}

/** null: the sealed mail turned out to be damaged while it was looked at. */
function unlessDamaged<T>(read: () => T): T | null {
  try {
    return read();
  } catch (error) {
    if (error instanceof SealedFileError) return null;
    throw error;
  }
}
