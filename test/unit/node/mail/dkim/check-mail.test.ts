/** Authentication checks on incoming mail when DNS does not respond, the peer is an internal server, or the input is malformed. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { toOctets } from '#domain/formats/mime/octets.ts';
import type { ReceivedMessage } from '#domain/mail/stages.ts';
import { checkMessageAuthentication } from '#node/mail/dkim/check-mail.ts';
import type { FetchPort, RecordsResult } from '#node/platform/fetch/port.ts';

const HOST = 'gateway.example.org';

function receivedMessage(
  text: string,
  peerAddress = '198.51.100.7',
  sender: string | null = 'bob@partner.example',
): ReceivedMessage {
  const octets = toOctets(Buffer.from(text));
  const session = { zone: 'outside', listener: 'outside', helo: 'mx.partner.example', peerAddress };
  const header = { envelope: { sender, recipients: [] }, session } as unknown as ReceivedMessage['header'];
  return { header, octets };
}

const dnsWith = (records: Readonly<Record<string, string>>): Pick<FetchPort, 'resolveRecords'> => ({
  resolveRecords: async ({ name, type }): Promise<RecordsResult> => {
    const text = type === 'TXT' ? records[name] : undefined;
    return text === undefined ? { kind: 'none', code: 'ENOTFOUND' } : { kind: 'ok', records: [[text]] };
  },
});
const MESSAGE = 'From: <bob@partner.example>\r\nSubject: x\r\n\r\nHello.\r\n';
const REJECT_POLICY = {
  '_dmarc.partner.example': 'v=DMARC1; p=reject',
  'partner.example': 'v=spf1 ip4:8.8.4.4 -all',
};

describe('the authentication check of an incoming message', () => {
  it('fails SPF and DMARC unless the peer is the one that SPF authorises', async () => {
    const { words, results, chain } = await checkMessageAuthentication(
      receivedMessage(MESSAGE, '8.8.8.8'),
      HOST,
      dnsWith(REJECT_POLICY),
    );
    assert.deepEqual(words, { spf: 'fail', dkim: 'none', dmarc: 'fail', arc: 'none' });
    assert.match(results, /^gateway\.example\.org;\r\n\t/);
    assert.equal(chain, 'none');
    const genuine = await checkMessageAuthentication(
      receivedMessage(MESSAGE, '8.8.4.4'),
      HOST,
      dnsWith(REJECT_POLICY),
    );
    assert.equal(genuine.words.spf, 'pass');
    assert.equal(genuine.words.dmarc, 'pass');
  });

  for (const [from, expected] of [
    ['eve@other.example', 'pass'],
    ['Doe, Eve <eve@other.example>', 'pass'],
    ['eve@other.example <eve@other.example>', 'pass'],
    ['"Ève"\r\n <Eve@OTHER.example>', 'pass'],
    ['eve@bücher.example', 'none'],
    ['Jo @ Acme <eve@other.example>', 'pass'],
    ['Team@Work <eve@other.example>', 'pass'],
    ['Doe, Jo @ "A <b>" (c (d) <e>) <eve@other.example>', 'pass'],
    ['bob@partner.example via List <eve@other.example>', 'pass'],
    ['eve@other.example via List <bob@partner.example>', 'fail'],
    ['bob@partner.example, <eve@other.example>', 'fail'],
    ['<bob@partner.example> <eve@other.example>', 'fail'],
    ['bob@partner.example (a (b) <eve@other.example>', 'fail'],
    ['bob@partner.example "<eve@other.example>', 'fail'],
    ['Team@Work <eve@other.example>\r\nFrom: "bob@partner.example" <>', 'fail'],
    ['"postmaster@other.example" <>', 'pass'],
    ['"bob@partner.example" <>', 'fail'],
    ['Mailer @ Acme <>', 'none'],
    ['MAILER-DAEMON@', 'none'],
    ['MAILER-DAEMON', 'none'],
    ['(a (b) <eve@other.example>) bob@partner.example', 'fail'],
    ['(a \\) <eve@other.example>) bob@partner.example', 'fail'],
    ['bob@partner (comment) .example', 'fail'],
    ['<bob@partner.example> text', 'fail'],
    ['<eve@other.example> <bob@partner.example>', 'fail'],
    ['bob@partner.example, eve@other.example', 'fail'],
    ['bob@partner.example\r\nFrom: eve@other.example', 'fail'],
  ])
    it(`reports dmarc=${expected} if other.example sends as ${JSON.stringify(from)}`, async () => {
      const records = {
        ...REJECT_POLICY,
        '_dmarc.other.example': 'v=DMARC1; p=reject',
        'other.example': 'v=spf1 ip4:8.8.8.8 -all',
      };
      const message = receivedMessage(`From: ${from}\r\n\r\nHello.\r\n`, '8.8.8.8', 'eve@other.example');
      const { words, results } = await checkMessageAuthentication(message, HOST, dnsWith(records));
      assert.equal(words.dmarc, expected);
      assert.equal(/dmarc=(\w+)/.exec(results)?.[1] ?? 'none', expected);
    });

  it('does not fail a sender that only an internal server has seen', async () => {
    const { words, results } = await checkMessageAuthentication(
      receivedMessage(MESSAGE, '10.0.0.5'),
      HOST,
      dnsWith(REJECT_POLICY),
    );
    assert.equal(words.spf, 'none');
    assert.equal(words.dmarc, 'none');
    assert.doesNotMatch(results, /fail/);
  });

  it('continues if DNS does not respond, and then adds no seal', async () => {
    const silentDns: Pick<FetchPort, 'resolveRecords'> = {
      resolveRecords: async () => ({ kind: 'timeout', detail: 'no answer' }),
    };
    const signed = `DKIM-Signature: v=1; a=rsa-sha256; d=partner.example; s=s; h=from; bh=eA==; b=eA==\r\n${MESSAGE}`;
    const { words, chain } = await checkMessageAuthentication(
      receivedMessage(signed, '8.8.8.8'),
      HOST,
      silentDns,
    );
    assert.equal(words.spf, 'temperror');
    assert.equal(words.dmarc, 'temperror');
    assert.equal(chain, null);
  });

  it('limits its DNS queries and the length of its result lines, however many signatures there are', async () => {
    let lookupCount = 0;
    const countingDns: Pick<FetchPort, 'resolveRecords'> = {
      async resolveRecords() {
        lookupCount += 1;
        return { kind: 'none', code: 'ENOTFOUND' };
      },
    };
    const fields = Array.from(
      { length: 400 },
      (_, n) => `DKIM-Signature: v=1; a=rsa-sha256; d=d${n}.example; s=s; h=from; bh=eA==; b=eA==\r\n`,
    );
    const { results } = await checkMessageAuthentication(
      receivedMessage(fields.join('') + MESSAGE, '8.8.8.8'),
      HOST,
      countingDns,
    );
    assert.ok(lookupCount <= 80, `${lookupCount} queries`);
    const longestLine = Math.max(...results.split('\r\n').map((line) => line.length));
    assert.ok(longestLine <= 998, 'a line exceeds the limit of RFC 5322 §2.1.1');
  });

  it('writes only folded, printable result lines for malformed input, and never throws', async () => {
    const malformed = [
      'From: <a@x.example>, <b@y.example>\r\nFrom: c\r\n\r\n',
      '\r\n',
      '',
      `From: "${'x'.repeat(2000)}" <a@partner.example>\r\nDKIM-Signature: d=a\u0000b; i=@(\r\n\r\n`,
      `ARC-Seal: i=1; cv=none\r\nARC-Seal: i=99; cv=pass\r\n${MESSAGE}`,
    ];
    for (const text of malformed) {
      const message = receivedMessage(text, '8.8.8.8', '"a;b\r\nX-Evil: 1"@partner.example');
      const { results } = await checkMessageAuthentication(message, HOST, dnsWith(REJECT_POLICY));
      for (const line of results.split('\r\n').slice(1)) assert.match(line, /^\t[\x20-\x7e]{0,998}$/);
    }
  });
});
