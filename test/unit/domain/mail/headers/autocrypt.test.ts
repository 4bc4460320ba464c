/** Which Autocrypt fields are accepted (Autocrypt Level 1 §2.1). */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { type Header, parseHeader } from '#domain/formats/mime/header.ts';
import { buildAutocryptField, readAutocryptKey } from '#domain/mail/headers/autocrypt.ts';

const KEY = Buffer.alloc(300, 'key');
const bob = 'bob@partner.example';
const keydata = KEY.toString('base64');
const buildHeader = (...fields: string[]): Header =>
  parseHeader(Buffer.from(fields.map((field) => `${field}\r\n`).join('')), 0) ?? assert.fail('too large');
const field = (attributes: string): string => `Autocrypt: ${attributes}`;
const validField = field(`addr=${bob}; prefer-encrypt=mutual; keydata=${keydata}`);

describe('an incoming Autocrypt field', () => {
  const cases: Readonly<Record<string, readonly [fields: string[], isAccepted: boolean]>> = {
    'with a key': [[validField], true],
    'with an unknown non-critical attribute': [[field(`addr=${bob}; _note=x; keydata=${keydata}`)], true],
    'with another case in its address': [[field(`addr=Bob@partner.example; keydata=${keydata}`)], true],
    'beside one with an unknown critical attribute': [
      [validField, field(`addr=${bob}; level=9; keydata=${keydata}`)],
      true,
    ],
    'beside one for another address': [
      [validField, field(`addr=eve@evil.example; keydata=${keydata}`)],
      true,
    ],
    twice: [[validField, validField], false],
    'for another address': [[field(`addr=eve@evil.example; keydata=${keydata}`)], false],
    'without an address': [[field(`keydata=${keydata}`)], false],
    'with two addresses': [[field(`addr=eve@evil.example; addr=${bob}; keydata=${keydata}`)], false],
    'whose key is not the last': [[field(`addr=${bob}; keydata=${keydata}; prefer-encrypt=mutual`)], false],
    'without a key': [[field(`addr=${bob}; keydata=`)], false],
    'of more than 10 KiB': [[field(`addr=${bob}; keydata=${'A'.repeat(10_300)}`)], false],
    'that is gossip from a third party': [[`Autocrypt-Gossip: addr=${bob}; keydata=${keydata}`], false],
  };
  for (const [name, [fields, isAccepted]] of Object.entries(cases)) {
    it(`${name} is ${isAccepted ? 'accepted' : 'ignored'}`, () => {
      const key = readAutocryptKey(buildHeader(...fields), bob);
      assert.deepEqual(key && Buffer.from(key), isAccepted ? KEY : null);
    });
  }
});

describe("the gateway's Autocrypt field", () => {
  it('round-trips', () => {
    const written = buildAutocryptField(bob, KEY) ?? assert.fail();
    assert.deepEqual(Buffer.from(readAutocryptKey(parseHeader(written, 0)!, bob) ?? ''), KEY);
  });

  it('is omitted if the key is too large or the address cannot be represented', () => {
    assert.equal(buildAutocryptField(bob, Buffer.alloc(8000)), null);
    assert.equal(buildAutocryptField('bøb@partner.example', KEY), null);
    assert.equal(buildAutocryptField('"a;b"@partner.example', KEY), null);
  });
});
