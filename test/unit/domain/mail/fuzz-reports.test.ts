/** Feeds mutated bounces, receipts, automatic replies and header fields to the parsers whose results decide on encryption. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { addressKey } from '#domain/formats/address/address.ts';
import { decodeEncodedWords } from '#domain/formats/mime/encoded-word.ts';
import { toOctets } from '#domain/formats/mime/octets.ts';
import { findCommandCandidates, removeCommands } from '#domain/formats/mime/subject.ts';
import { parseMime } from '#domain/formats/mime/tree.ts';
import { parseChallengeToken } from '#domain/mail/acme-challenge.ts';
import { parseAutomaticMessage } from '#domain/mail/automatic-message.ts';
import { ENCRYPT_HEADER, formatPreviewedValue, parseEncryptionDemand } from '#domain/mail/encrypt-header.ts';
import { readAutocryptKey } from '#domain/mail/headers/autocrypt.ts';
import { buildOutline } from '#domain/mail/quarantine/message-outline.ts';
import { buildStrippedMessage } from '#domain/mail/stripped-message.ts';
import { isReplyOrForward, ownThreadKeys, referencedKeys } from '#domain/mail/thread-keys.ts';
import { mail, parseEntity } from '#test/support/domain/formats/mime/fixture.ts';
import { fuzz, fuzzSeed, splice, TEXT_MUTATORS, toTokens, truncate } from '#test/support/fault/mutation.ts';
import {
  ABSENCE_NOTICES,
  BODY,
  BOUNCES,
  QMAIL_BOUNCE,
  RECEIPTS,
} from '#test/support/node/mail/pipeline/automatic-messages.ts';

const SEED = fuzzSeed(3464);
const TOKENS = toTokens(
  '\r\n',
  '\r\n\r\n',
  '\r\n ',
  '\r',
  '\n',
  '\0',
  '\xff',
  '\xc3\xbc',
  ' ',
  ',',
  ';',
  ':',
  '<',
  '>',
  '@',
  '"',
  '(',
  '-',
  'Re: ',
  '=?utf-8?q?=0D=0A?=',
  '=?utf-8?q?',
  '?=',
);
const OPTIONS = { share: 1 / 4, seed: SEED, tokens: TOKENS, mutators: TEXT_MUTATORS };

const REPORTS = [QMAIL_BOUNCE, ...[BOUNCES, RECEIPTS, ABSENCE_NOTICES].flatMap(Object.values)].map(
  ({ text }) => mail(text),
);

describe(`with mutated input (seed ${SEED})`, () => {
  it('the unencrypted version of an automatic message never contains the returned text', () =>
    fuzz({
      ...OPTIONS,
      cases: 800,
      corpus: REPORTS,
      feed(input) {
        const octets = toOctets(input);
        const result = parseMime(octets);
        if (result.kind === 'failed') return;
        const { header } = result.value;
        const message = parseAutomaticMessage(octets, result.value, null);
        if (message === null) return;
        const options = {
          stripping: 'all',
          language: 'en',
          reportingMta: 'g.example',
          boundary: 'new',
        } as const;
        const stripped = Buffer.from(buildStrippedMessage(message, header, options));
        parseEntity(stripped);
        // Header fields stay readable in any case.
        if (!header.fields.some(({ value }) => value.includes(BODY))) assert.ok(!stripped.includes(BODY));
      },
    }));

  it('the parsers of conversation, Autocrypt and ACME fields never throw', () =>
    fuzz({
      ...OPTIONS,
      cases: 500,
      corpus: [
        ...REPORTS,
        mail(
          'Autocrypt: addr=jo@example.com; prefer-encrypt=mutual;\n keydata=mDMEXEcE6RYJKwYBBAHaRw8B\nSubject: AW: Re[2]: [encrypted] Prices\nX-Forwarded-Message-Id: <1@example.com>\n\n',
        ),
        mail(
          'Auto-Submitted: auto-generated; type=acme\nSubject: ACME: LgYemJLy3F1LDkiJrdIGbEzyFJyOyf6vBdyZ1TG3sME=\n\n',
        ),
      ],
      feed(input) {
        const octets = toOctets(input);
        const result = parseMime(octets);
        if (result.kind === 'failed') return;
        const { header } = result.value;
        ownThreadKeys(header);
        referencedKeys(octets, result.value);
        isReplyOrForward(header);
        readAutocryptKey(header, 'jo@example.com');
        buildOutline(octets, result.value);
        assert.match(parseChallengeToken(header) ?? '', /^[\w-]*$/);
      },
    }));

  it('no command remains in a subject after commands are removed', () =>
    fuzz({
      ...OPTIONS,
      cases: 500,
      corpus: toTokens(
        'Re: {secure} Prices',
        '[secure, sms:+31612345678] Prices #secure',
        '{sec{secure}ure} {password=a b} x',
      ),
      tokens: toTokens(' ', '{', '}', '[', ']', '#', ',', ':', '=', 'secure'),
      feed(input) {
        const commands = new Set(['secure', '[secure]', '#secure', 'password=']);
        const remaining = findCommandCandidates(removeCommands(input.toString(), commands));
        assert.deepEqual(
          remaining.filter((word) => commands.has(word)),
          [],
        );
      },
    }));

  it('the encryption header demands encryption unless it says "no", and exempts only addresses that it names', () =>
    fuzz({
      ...OPTIONS,
      cases: 2_000,
      corpus: toTokens(
        'yes',
        formatPreviewedValue([]),
        formatPreviewedValue(['kim@example.org', 'lee@example.org']),
        '=?utf-8?q?previewed=3B_except=3Dkim@example.org?=',
      ),
      mutators: [splice, splice, splice, truncate],
      feed(input) {
        const value = input.toString().replace(/[\r\n]+/g, '\r\n ');
        const demand = parseEncryptionDemand(
          parseEntity(Buffer.from(`${ENCRYPT_HEADER}: ${value}\r\n\r\n`)).header,
        );
        const text = decodeEncodedWords(value.replaceAll('\r\n', '')).trim().toLowerCase();
        if (text === 'no') return;
        assert.ok(demand);
        const named = text.split(/^previewed\s*;\s*except\s*=|[\s,]+/).map(addressKey);
        for (const address of demand.exceptions) assert.ok(named.includes(address), address);
      },
    }));
});
