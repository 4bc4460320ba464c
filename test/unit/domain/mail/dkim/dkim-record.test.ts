/** Generating and recognising the DNS record of a DKIM key. */
import assert from 'node:assert/strict';
import { generateKeyPairSync } from 'node:crypto';
import { describe, it } from 'node:test';
import { toBase64Url } from '#domain/kernel/canonical-json.ts';
import { checkDkimRecord, dkimRecord, formatZoneRecord } from '#domain/mail/dkim/dkim-record.ts';

const der = (key: { export(options: { format: 'der'; type: 'spki' }): Buffer }): string =>
  toBase64Url(key.export({ format: 'der', type: 'spki' }));
const rsa = {
  algorithm: 'rsa-sha256',
  publicKey: der(generateKeyPairSync('rsa', { modulusLength: 2048 }).publicKey),
} as const;
/** RFC 8463, appendix A.2. */
const RFC_KEY = '11qYAYKxCrfVS/7TyWQHOg7hcvPapiMlrwIaaPcHURo=';
const ed25519 = {
  algorithm: 'ed25519-sha256',
  publicKey: toBase64Url(
    Buffer.from(`302a300506032b6570032100${Buffer.from(RFC_KEY, 'base64').toString('hex')}`, 'hex'),
  ),
} as const;

describe('the record of a DKIM key', () => {
  const record = dkimRecord(rsa);
  const checkRecords = (...texts: string[]): string => checkDkimRecord(texts, rsa);

  it('matches the example in RFC 8463', () => {
    assert.equal(dkimRecord(ed25519), `v=DKIM1; k=ed25519; p=${RFC_KEY}`);
  });

  it('has an empty key once it is revoked', () => {
    assert.equal(dkimRecord(rsa, true), 'v=DKIM1; k=rsa; p=');
  });

  it('is split into sufficiently short strings in a zone file', () => {
    const strings = formatZoneRecord(dkimRecord(rsa))
      .split(' "')
      .map((part) => part.replace(/^"|"$/g, ''));
    assert.equal(strings.join(''), dkimRecord(rsa));
    assert.ok(strings.length === 2 && strings.every((part) => part.length <= 255));
  });

  it('is recognised however it is formatted', () => {
    assert.equal(checkRecords(record), 'ours');
    assert.equal(checkRecords(record.replaceAll('; ', ';').replace('k=rsa;', ''), 'v=spf1 -all'), 'ours');
    assert.equal(checkRecords(`${record.slice(0, 100)} ${record.slice(100)};`), 'ours');
  });

  it('is told apart from a missing, revoked, duplicate or different record', () => {
    assert.equal(checkRecords(), 'missing');
    assert.equal(checkRecords('v=spf1 -all'), 'missing');
    assert.equal(checkRecords(dkimRecord(rsa, true)), 'revoked');
    assert.equal(checkRecords(record, record), 'several');
    assert.equal(checkRecords(dkimRecord(ed25519)), 'another');
    assert.equal(checkRecords(record.replace('k=rsa', 'k=rsa; h=sha1')), 'another');
    assert.equal(checkRecords(record.replace('k=rsa', 'k=rsa; s=tlsrpt')), 'another');
  });
});
