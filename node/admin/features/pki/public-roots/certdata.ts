/** Reads the roots that NSS trusts for a purpose from its certdata.txt, a list of PKCS #11 objects with one attribute per line. */

import { createHash } from 'node:crypto';
import type { RootPurpose } from '#domain/pki/certificates/public-roots.ts';
import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import type { Cause } from '#node/admin/server/api/refusal-facts.ts';
import { refusalText } from '#node/admin/server/api/refusal-text.ts';

export interface ListEntry {
  /** Where the entry begins, for error messages. */
  readonly line: number;
  readonly der: Uint8Array;
  readonly distrustAfter: number | null;
}

interface NssObject {
  readonly line: number;
  readonly attributes: Map<string, string | Buffer>;
}

export const isCertdata = (text: string): boolean => /^\s*CKA_CLASS\s/m.test(text);

export const malformedAt = (line: number, problem: Cause): AdminRefusal =>
  new AdminRefusal('malformed', 'roots.unreadable', { line, problem });

const ATTRIBUTES = {
  smime: { trust: 'CKA_TRUST_EMAIL_PROTECTION', distrustAfter: 'CKA_NSS_EMAIL_DISTRUST_AFTER' },
  tls: { trust: 'CKA_TRUST_SERVER_AUTH', distrustAfter: 'CKA_NSS_SERVER_DISTRUST_AFTER' },
};

/** Throws AdminRefusal. */
export function readCertdata(text: string, purpose: RootPurpose): ListEntry[] {
  const objects = parseObjects(text);
  const filterByClass = (name: RegExp): NssObject[] =>
    objects.filter(({ attributes }) => name.test(String(attributes.get('CKA_CLASS'))));
  const trustByHash = new Map(
    filterByClass(/^CKO_(NSS_)?TRUST$/).map(({ attributes }) => [
      attributes.get('CKA_CERT_SHA1_HASH')?.toString('hex'),
      attributes.get(ATTRIBUTES[purpose].trust),
    ]),
  );
  return filterByClass(/^CKO_CERTIFICATE$/).flatMap(({ line, attributes }) => {
    const der = attributes.get('CKA_VALUE');
    if (!Buffer.isBuffer(der)) throw malformedAt(line, refusalText('roots.incompleteCertificate'));
    const trust = trustByHash.get(createHash('sha1').update(der).digest('hex'));
    if (typeof trust !== 'string' || !TRUST_VALUES.includes(trust))
      throw malformedAt(line, refusalText('roots.noTrustRecord'));
    if (trust !== 'CKT_NSS_TRUSTED_DELEGATOR') return [];
    const date = attributes.get(ATTRIBUTES[purpose].distrustAfter);
    return [{ line, der, distrustAfter: Buffer.isBuffer(date) ? parseUtcTime(date, line) : null }];
  });
}

const TRUST_VALUES = 'TRUSTED TRUSTED_DELEGATOR VALID_DELEGATOR MUST_VERIFY_TRUST NOT_TRUSTED TRUST_UNKNOWN'
  .split(' ')
  .map((name) => `CKT_NSS_${name}`);

function parseObjects(text: string): NssObject[] {
  const objects: NssObject[] = [];
  let multiline: { readonly name: string; readonly line: number; readonly bytes: number[] } | null = null;
  for (const [index, untrimmed] of text.split(/\r\n?|\n/).entries()) {
    const line = index + 1;
    const content = untrimmed.trim();
    if (content === '' || content.startsWith('#')) continue;
    if (multiline && content === 'END') {
      objects.at(-1)?.attributes.set(multiline.name, Buffer.from(multiline.bytes));
      multiline = null;
    } else if (multiline) {
      for (const byte of parseOctalLine(content, line)) multiline.bytes.push(byte);
    } else if (!/^(BEGINDATA$|CVS_ID\s)/.test(content)) {
      const { name, type, value } = parseAttributeLine(content, line);
      if (name === 'CKA_CLASS') objects.push({ line, attributes: new Map() });
      if (type === 'MULTILINE_OCTAL') multiline = { name, line, bytes: [] };
      else objects.at(-1)?.attributes.set(name, value);
    }
  }
  if (multiline) throw malformedAt(multiline.line, refusalText('roots.truncated'));
  return objects;
}

function parseOctalLine(content: string, line: number): number[] {
  if (content.replace(/\\[0-3][0-7]{2}/g, '') !== '')
    throw malformedAt(line, refusalText('roots.octalExpected'));
  return content
    .split('\\')
    .slice(1)
    .map((octal) => Number.parseInt(octal, 8));
}

function parseAttributeLine(content: string, line: number): { name: string; type: string; value: string } {
  const [name = '', type, ...words] = content.split(/\s+/);
  if (!name.startsWith('CKA_') || !type) throw malformedAt(line, refusalText('roots.attributeExpected'));
  return { name, type, value: words.join(' ') };
}

/** The content of an ASN.1 UTCTime. */
export function parseUtcTime(bytes: Buffer, line: number): number {
  const parts = /^(\d\d)(\d\d)(\d\d)(\d\d)(\d\d)(\d\d)Z$/.exec(bytes.toString('latin1'));
  const [, year = '', month, day, hour, minute, second] = parts ?? [];
  const time = Date.parse(`${year < '50' ? 20 : 19}${year}-${month}-${day}T${hour}:${minute}:${second}Z`);
  if (Number.isNaN(time)) throw malformedAt(line, refusalText('roots.invalidDistrustDate'));
  return time;
}
