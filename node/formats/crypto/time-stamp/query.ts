/** Writes a TimeStampReq and reads the TimeStampResp (RFC 3161 §2.4). */
import { algorithm } from '#node/formats/crypto/asn1/algorithm-identifier.ts';
import { Asn1Error } from '#node/formats/crypto/asn1/asn1-error.ts';
import { type BerCursor, readBer } from '#node/formats/crypto/asn1/ber-reader.ts';
import {
  boolean,
  encodeDer,
  integer,
  octetString,
  oid,
  sequence,
} from '#node/formats/crypto/asn1/der-writer.ts';
import { OID } from '#node/formats/crypto/asn1/oid-table.ts';
import { TAG } from '#node/formats/crypto/asn1/tags.ts';

export interface TimeStampQuery {
  /** SHA-256 of the data to stamp. */
  readonly imprint: Uint8Array;
  /** Random, so that an old response cannot be replayed. */
  readonly nonce: bigint;
  /** A dotted object identifier, or null to let the time-stamping authority choose. */
  readonly policy: string | null;
}

/** Also requests the signer's certificate, so that the token can be verified on its own. */
export function writeTimeStampQuery({ imprint, nonce, policy }: TimeStampQuery): Buffer {
  const messageImprint = sequence(algorithm(OID.sha256, 'null'), octetString(imprint));
  const requestedPolicy = policy === null ? [] : [oid(policy)];
  return encodeDer(sequence(integer(1), messageImprint, ...requestedPolicy, integer(nonce), boolean(true)));
}

export type TimeStampResp =
  | { readonly kind: 'granted'; readonly token: Uint8Array }
  | { readonly kind: 'refused'; readonly reason: string };

/** RFC 3161 §2.4.2, PKIFailureInfo by bit number. */
const FAILURES: Readonly<Record<number, string>> = {
  0: 'the server does not support the hash algorithm',
  2: 'the server does not allow or support the request',
  5: 'the server cannot parse the request',
  14: 'the server has no time source',
  15: 'the server does not support the requested policy',
  16: 'the server does not support an extension',
  17: 'the requested additional information is not available',
  25: 'the server had an internal error',
};
const STATUS_TEXT_MAX = 200;

/** A malformed response counts as a rejection. */
export function readTimeStampResponse(der: Uint8Array): TimeStampResp {
  try {
    const fields = readBer(der, TAG.sequence).children();
    const status = fields.sequence();
    const isGranted = status.number() <= 1; // 1: granted with modifications, which token validation detects.
    if (isGranted && !fields.atEnd) return { kind: 'granted', token: fields.next(TAG.sequence).raw };
    return { kind: 'refused', reason: rejectionReason(status) };
  } catch (error) {
    if (!(error instanceof Asn1Error)) throw error;
    return { kind: 'refused', reason: 'the response is not a time stamp response' };
  }
}

function rejectionReason(status: BerCursor): string {
  const statusText = status.optional(TAG.sequence)?.children();
  const bits = status.optional(TAG.bitString)?.bits().bytes ?? new Uint8Array(0);
  const isSet = (bit: number) => (bits[bit >> 3] ?? 0) & (0x80 >> (bit & 7));
  const [, failure = ''] = Object.entries(FAILURES).find(([bit]) => isSet(Number(bit))) ?? [];
  const serverMessage =
    statusText && !statusText.atEnd ? statusText.next().text().slice(0, STATUS_TEXT_MAX) : '';
  const reasons = [failure, serverMessage && `server message: ${serverMessage}`];
  return reasons.filter((text) => text !== '').join('; ') || 'the server gave no reason';
}
