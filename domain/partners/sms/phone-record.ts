/**
 * The stored mobile number of an external user. It is sealed under the user's data key, so an erasure makes it unreadable.
 *
 * Stream `phone-number/<address>`. Whoever controls the number receives the user's sign-in codes, so only an operator
 * can replace one, and a sender's number is used only for the senders who have given it.
 */

import { addressKey } from '#domain/formats/address/address.ts';
import { accept, type Decider, refuse, type Timed } from '#domain/kernel/decider.ts';
import type { RecordedSecret } from '#domain/pki/keys/sealed-secret.ts';

export const PHONE_NUMBER = 'phone-number';
export const phoneNumberStream = (address: string): string => `${PHONE_NUMBER}/${addressKey(address)}`;

interface StoredNumber {
  readonly secret: RecordedSecret;
  /** The country code, so that rules can tell whether the number is allowed without decrypting it. */
  readonly country: string;
  /** The sender and the message whose subject gave the number; null if an operator entered it. */
  readonly givenBy: { readonly sender: string; readonly spoolId: string } | null;
}

export type PhoneRecord = Timed<StoredNumber> & {
  /** The address keys of all senders who have given this number. `givenBy` is the latest. */
  readonly senders: readonly string[];
};

export type PhoneCommand = Timed<({ type: 'SetPhoneNumber' } & StoredNumber) | { type: 'RemovePhoneNumber' }>;
export type PhoneEvent = Timed<({ type: 'PhoneNumberSet' } & StoredNumber) | { type: 'PhoneNumberRemoved' }>;

export const phoneRecordDecider: Decider<
  PhoneCommand,
  PhoneEvent,
  PhoneRecord | null,
  'already-known' | 'unknown'
> = {
  initialState: null,
  schemas: { PhoneNumberSet: 1, PhoneNumberRemoved: 1 },

  decide(command, record) {
    if (command.type === 'RemovePhoneNumber')
      return record ? accept({ type: 'PhoneNumberRemoved', at: command.at }) : refuse('unknown');
    // A sender confirms another sender's number by repeating its secret.
    const isConfirmation = record?.givenBy && record.secret.nonce === command.secret.nonce;
    if (record && command.givenBy && !isConfirmation) return refuse('already-known');
    return accept({ ...command, type: 'PhoneNumberSet' });
  },

  evolve(record, event) {
    if (event.type === 'PhoneNumberRemoved') return null;
    const { secret, country, givenBy, at } = event;
    const senders = givenBy ? [...new Set(record?.senders).add(addressKey(givenBy.sender))] : [];
    return { secret, country, givenBy, at, senders };
  },
};
