/** Stores the number that a sender gave in a subject. It never replaces one from an operator, a directory or another message. */

import { findRecordFromOtherSenders } from '#domain/partners/sms/number-source.ts';
import { getCountryCode, maskPhoneNumber } from '#domain/partners/sms/phone-number.ts';
import {
  type PhoneRecord,
  phoneNumberStream,
  phoneRecordDecider,
} from '#domain/partners/sms/phone-record.ts';
import type { NumberOutcome } from '#domain/partners/sms/subject-command.ts';
import type { MailContext } from '#node/mail/context/context.ts';
import type { PhoneNumberRequest } from '#node/mail/pipeline/contracts/requests.ts';
import { lookUpNumber, type NumberPorts } from '#node/mail/sms/phone-numbers.ts';
import type { KeysPort } from '#node/pki/keys/port.ts';
import { execute, isLogReadOnly } from '#node/storage/ledger/execute.ts';
import { catchUp } from '#node/storage/ledger/models-feed.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';

interface Ports extends Omit<NumberPorts, 'keys'>, Pick<MailContext, 'feed' | 'nowMs'> {
  readonly ledger: Pick<LedgerPort, 'readStream' | 'append' | 'head'>;
  readonly keys: Pick<KeysPort, 'sealPhoneNumber' | 'openPhoneNumber'>;
}

/** Returns null if this sender could already use this number. */
export async function storeNumber(ports: Ports, request: PhoneNumberRequest): Promise<NumberOutcome | null> {
  const { spoolId, sender, recipient, number } = request;
  let stored = await lookUpNumber(ports, recipient);
  const matchingRecord = stored.number === number ? findRecordFromOtherSenders(stored.source, sender) : null;
  if (stored.source.kind === 'no-number' || matchingRecord) {
    try {
      await recordNumber(ports, request, matchingRecord?.secret);
    } catch (error) {
      if (!isLogReadOnly(error)) throw error;
    }
    // Another message may have been first.
    stored = await lookUpNumber(ports, recipient);
  }
  if (stored.number === null) return { kind: 'unavailable' };
  if (stored.number !== number) return { kind: 'kept', recipient, number: maskPhoneNumber(stored.number) };
  if (findRecordFromOtherSenders(stored.source, sender)) return { kind: 'unavailable' };
  const isNew = stored.source.kind === 'record' && stored.source.record.givenBy?.spoolId === spoolId;
  return isNew ? { kind: 'stored', recipient, number } : null;
}

async function recordNumber(
  ports: Ports,
  { spoolId, sender, recipient, number }: PhoneNumberRequest,
  confirmedSecret: PhoneRecord['secret'] | undefined,
): Promise<void> {
  const at = ports.nowMs();
  const secret = confirmedSecret ?? (await ports.keys.sealPhoneNumber({ address: recipient, number }));
  const country = getCountryCode(number);
  const command = { type: 'SetPhoneNumber', secret, country, givenBy: { sender, spoolId }, at } as const;
  // The nonce makes the id unique: a number that was removed while its message waited is stored again.
  const requestId = `phone number|${secret.nonce}|${spoolId}`;
  const meta = { requestId, actor: `sender/${sender}`, reason: 'given in the subject', atMs: at };
  await execute(ports.ledger, phoneRecordDecider, phoneNumberStream(recipient), command, meta);
  await catchUp(ports);
}
