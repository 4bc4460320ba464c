/** Decides where an external user's mobile number comes from: an operator's entry, a directory, or else a sender. Pure. */

import { addressKey } from '#domain/formats/address/address.ts';
import type { UserFacts } from '#domain/policy/facts.ts';
import { getCountryCode, parsePhoneNumber } from './phone-number.ts';
import type { PhoneRecord } from './phone-record.ts';
import type { SmsSettings } from './sms-settings.ts';

export type NumberSource =
  | { readonly kind: 'record'; readonly record: PhoneRecord; readonly country: string }
  | { readonly kind: 'directory'; readonly number: string; readonly country: string }
  | { readonly kind: 'no-number' | 'directory-pending' };

export function findNumberSource(
  { directoryAttribute, defaultCountry }: SmsSettings,
  record: PhoneRecord | null,
  { attributes, unknown: isLookupPending }: UserFacts,
): NumberSource {
  const stored = record && ({ kind: 'record', record, country: record.country } as const);
  if (stored && record.givenBy === null) return stored;
  const [number] = Object.entries(attributes)
    .flatMap(([name, values]) => (name.toLowerCase() === directoryAttribute.toLowerCase() ? values : []))
    .flatMap((text) => parsePhoneNumber(text, defaultCountry) ?? []);
  if (number) return { kind: 'directory', number, country: getCountryCode(number) };
  return stored ?? { kind: isLookupPending ? 'directory-pending' : 'no-number' };
}

/** The record if only other senders have given its number. Using it would let them redirect this sender's messages. */
export function findRecordFromOtherSenders(source: NumberSource, sender: string | null): PhoneRecord | null {
  if (source.kind !== 'record' || source.record.givenBy === null) return null;
  return sender !== null && source.record.senders.includes(addressKey(sender)) ? null : source.record;
}
