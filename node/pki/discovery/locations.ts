/** Where a domain publishes its keys, and in which form: DNS records, and a document served over HTTPS. */
import { hash } from 'node:crypto';
import { fromBase64Url } from '#domain/kernel/canonical-json.ts';
import { formatZoneRecord } from '#domain/mail/dkim/dkim-record.ts';
import type { DomainKey } from '#domain/pki/discovery/discovered-domain.ts';
import type { DomainPublication } from '#domain/pki/discovery/domain-publication.ts';
import { HTTPS_POINTER } from '#domain/pki/discovery/statement.ts';
import { domainKeysAddress } from '#domain/users/domain-keys.ts';
import { writeArmour } from '#node/formats/crypto/openpgp/armour.ts';
import { daneName } from '#node/pki/key-search/query-dane.ts';

export const DOCUMENT_PATH = '/.well-known/mail-domain-key';
const RECORD_TTL_S = 3600;

export const recordName = (domain: string): string => `_mail-domain-key.${domain}`;

export const documentUrl = (domain: string): string =>
  `https://openpgpkey.${domain}${DOCUMENT_PATH}/${domain}`;

export const sha256Hex = (bytes: Uint8Array): string => hash('sha256', bytes);

export function formatKeyDocument({ text, keys }: DomainPublication): string {
  const blocks = keys.map(({ technology, bytes }) => {
    const binary = Buffer.from(fromBase64Url(bytes));
    if (technology === 'openpgp')
      return writeArmour('PUBLIC KEY BLOCK', binary).toString().replaceAll('\r', '');
    const lines = binary.toString('base64').replace(/.{1,64}/g, '$&\n');
    return `-----BEGIN CERTIFICATE-----\n${lines}-----END CERTIFICATE-----\n`;
  });
  return [`${text}\n`, ...blocks].join('\n');
}

const formatTxtLine = (domain: string, text: string): string =>
  `${recordName(domain)}. ${RECORD_TTL_S} IN TXT ${formatZoneRecord(text)}`;

/** The zone file line that announces the HTTPS document. It never changes. */
export const formatPointerLine = (domain: string): string => formatTxtLine(domain, HTTPS_POINTER);

/** The zone file lines that publish the statement and its keys in a signed zone. */
export const formatDnssecLines = (domain: string, { text, keys }: DomainPublication): string[] => [
  formatTxtLine(domain, text),
  ...keys.map((key) => formatKeyLine(domain, key)),
];

function formatKeyLine(domain: string, { technology, bytes }: DomainKey): string {
  const binary = Buffer.from(fromBase64Url(bytes));
  const data =
    technology === 'smime'
      ? `SMIMEA 3 0 0 ${binary.toString('hex')}`
      : `OPENPGPKEY ${binary.toString('base64')}`;
  return `${daneName(domainKeysAddress(domain), technology)}. ${RECORD_TTL_S} IN ${data}`;
}
