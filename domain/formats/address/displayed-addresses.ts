/** Reads an address list as it is shown to a reader: `Lopez, Mia <mia@…>, leo@…`, with decoded and unquoted names. */
import { stripBidiControls } from '#domain/kernel/text/bidi.ts';
import { addressKey } from './address.ts';

export interface DisplayedAddress {
  readonly address: string;
  /** Empty if only the address is known. */
  readonly name: string;
}

/** A name may contain commas, so each entry ends with its address. */
const ENTRY = /(?:([^\s<>@,]+@[^\s<>,]+)|(.*?)<([^\s<>@]+@[^\s<>]+)>)(?:, |$)/gy;

export function parseDisplayedAddresses(list: string): DisplayedAddress[] {
  return [...list.matchAll(ENTRY)].map(([, bare, label = '', address = '']) => ({
    address: bare ?? address,
    // Outlook repeats the address as the name of an unknown recipient.
    name: label.includes('@') ? '' : stripBidiControls(label).trim(),
  }));
}

/** The first name that the lists give for `address`, or empty. */
export function findDisplayName(lists: readonly string[], address: string): string {
  const isNamed = (entry: DisplayedAddress): boolean =>
    entry.name !== '' && addressKey(entry.address) === addressKey(address);
  return lists.flatMap(parseDisplayedAddresses).find(isNamed)?.name ?? '';
}

export const formatDisplayedAddress = ({ name, address }: DisplayedAddress): string =>
  name === '' ? address : `${name} <${address}>`;
