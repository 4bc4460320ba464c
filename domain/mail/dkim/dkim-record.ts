/** Builds the DNS record of a DKIM key (RFC 6376 §3.6.1, RFC 8463 §4) and checks a published record against it. Pure. */
import { fromBase64Url } from '#domain/kernel/canonical-json.ts';
import type { DkimKey } from './dkim-keys.ts';

/** The bytes that precede the 32-octet key in its SubjectPublicKeyInfo (RFC 8410 §4). */
const ED25519_PREFIX_BYTES = 12;
const STRING_BYTES_MAX = 255; // RFC 1035 §3.3.14

export const dkimName = (selector: string, domain: string): string => `${selector}._domainkey.${domain}`;

export function dkimRecord(
  { algorithm, publicKey }: Pick<DkimKey, 'algorithm' | 'publicKey'>,
  isRevoked = false,
): string {
  const type = algorithm === 'rsa-sha256' ? 'rsa' : 'ed25519';
  const der = fromBase64Url(publicKey);
  const key = algorithm === 'rsa-sha256' ? der : der.subarray(ED25519_PREFIX_BYTES);
  // An empty key means that the key is revoked (RFC 6376 §3.6.1).
  return `v=DKIM1; k=${type}; p=${isRevoked ? '' : Buffer.from(key).toString('base64')}`;
}

/** Formats a record for a zone file, as strings of at most 255 octets. */
export const formatZoneRecord = (record: string): string =>
  (record.match(new RegExp(`.{1,${STRING_BYTES_MAX}}`, 'g')) ?? []).map((part) => `"${part}"`).join(' ');

export type PublishedKey = 'ours' | 'revoked' | 'another' | 'missing' | 'several';

/** `texts` are all TXT records at the key's DNS name. */
export function checkDkimRecord(
  texts: readonly string[],
  key: Pick<DkimKey, 'algorithm' | 'publicKey'>,
): PublishedKey {
  const keyRecords = texts.filter((text) => /(?:^|;)\s*p\s*=/.test(text));
  const [text] = keyRecords;
  if (text === undefined) return 'missing';
  if (keyRecords.length > 1) return 'several'; // RFC 6376 §3.6.2.2: the result is undefined.
  const tags = parseTags(text);
  if (tags.get('p') === '') return 'revoked';
  const expected = parseTags(dkimRecord(key));
  const isSame =
    tags.get('p') === expected.get('p') &&
    (tags.get('k') ?? 'rsa') === expected.get('k') &&
    (tags.get('v') ?? 'DKIM1') === 'DKIM1' &&
    (tags.get('h') ?? 'sha256').split(':').includes('sha256') &&
    /(?:^|:)(?:\*|email)(?:$|:)/.test(tags.get('s') ?? '*');
  return isSame ? 'ours' : 'another';
}

const parseTags = (text: string): Map<string, string> =>
  new Map(
    text.split(';').flatMap((part) => {
      const equals = part.indexOf('=');
      return equals < 0
        ? []
        : [[part.slice(0, equals).trim(), part.slice(equals + 1).replace(/\s+/g, '')] as const];
    }),
  );
