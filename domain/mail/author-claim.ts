/** What a mail's header says of who wrote it and how it came here. */

import { addressListIn, parseFrom } from '#domain/formats/address/address-list.ts';
import { fieldsNamed, type Header } from '#domain/formats/mime/header.ts';
import type { MimeEntity } from '#domain/formats/mime/tree.ts';
import type { Envelope } from '#domain/formats/smtp/envelope.ts';
import type { AuthorClaim } from './author.ts';
import { isBounce } from './bounce.ts';
import { hasCalendar } from './meeting-request.ts';
import { wasPassedOn } from './passed-on.ts';

const ADDRESSED_TO_MAX = 100; // Enough to find the one of ours among them.

export function claimOf(entity: MimeEntity, { sender }: Pick<Envelope, 'sender'>): AuthorClaim {
  const { header } = entity;
  const from = parseFrom(header.fields);
  const [sentBy, ...more] = addressesIn(header, ['sender']);
  return {
    from: from.ok ? from.address.text : null,
    sentBy: more.length === 0 ? (sentBy ?? null) : null,
    ...(sentBy !== undefined && hasCalendar(entity) && { hasCalendar: true }),
    passedOn: wasPassedOn(header),
    isBounce: sender === null && isBounce(entity),
    addressedTo: addressesIn(header, ['resent-from', 'to', 'cc']).slice(0, ADDRESSED_TO_MAX),
  };
}

/** Canonical; a field that cannot be read names nobody. */
export function addressesIn(header: Header, names: readonly string[]): string[] {
  return names.flatMap((name) =>
    fieldsNamed(header, name).flatMap((field) => {
      const list = addressListIn(field);
      return list.ok ? list.mailboxes.map(({ address }) => address.text) : [];
    }),
  );
}
