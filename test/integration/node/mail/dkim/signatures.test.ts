/**
 * The gateway's DKIM signatures and ARC seals, verified by the mailauth library, for messages of any shape and
 * chunking.
 *
 * test/system/gateway/dkim.test.ts covers the real processes, with dkimpy as the verifier.
 */
import assert from 'node:assert/strict';
import { generateKeyPairSync, sign } from 'node:crypto';
import { tmpdir } from 'node:os';
import { describe, it } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { dkimVerify } from 'mailauth/lib/dkim/verify.js';
import { toBase64Url } from '#domain/kernel/canonical-json.ts';
import { dkimRecord } from '#domain/mail/dkim/dkim-record.ts';
import { createMailAuthentication } from '#node/mail/dkim/mail-authentication.ts';
import { type OutgoingCopy, signOrSealCopy } from '#node/mail/dkim/outgoing-copy.ts';
import type { MailSigning, SigningKey } from '#node/mail/dkim/signing-key.ts';
import { createSigningQueue } from '#node/mail/dkim/signing-queue.ts';
import type { KeysPort } from '#node/pki/keys/port.ts';
import type { QueueHeader } from '#node/storage/queue/queue-header.ts';
import { readByPython } from '#test/support/mail-reader.ts';
import { mailPartsIn } from './mail-shapes.ts';

const DOMAIN = 'example.org';
/** The verdicts on the RSA and the Ed25519 signature. */
const BOTH_PASS = ['pass', 'pass'];
const keyPairs = {
  rsa: generateKeyPairSync('rsa', { modulusLength: 2048 }),
  ed: generateKeyPairSync('ed25519'),
};
const signers: readonly SigningKey[] = [
  { algorithm: 'rsa-sha256', selector: 'rsa', keyId: 'rsa' },
  { algorithm: 'ed25519-sha256', selector: 'ed', keyId: 'ed' },
];
const keys: Pick<KeysPort, 'sign'> = {
  sign: async ({ keyId, tbs }) =>
    keyId === 'rsa' ? sign('sha256', tbs, keyPairs.rsa.privateKey) : sign(null, tbs, keyPairs.ed.privateKey),
};
const signing: MailSigning = {
  version: '1',
  checks: { listeners: [], seals: true, sealer: null },
  signers: { [DOMAIN]: signers },
};
const records = new Map(
  signers.map(({ algorithm, selector }) => {
    const der = keyPairs[selector as 'rsa' | 'ed'].publicKey.export({ format: 'der', type: 'spki' });
    return [`${selector}._domainkey.${DOMAIN}`, dkimRecord({ algorithm, publicKey: toBase64Url(der) })];
  }),
);
const resolver = async (name: string): Promise<string[][]> => [[records.get(name) ?? '']];

const header: QueueHeader = {
  v: 1,
  queueId: 'a',
  spoolId: 'a',
  envelope: {
    sender: 'a@example.org',
    recipients: [{ address: 'b@partner.example' }],
    body: '8BITMIME',
    smtpUtf8: false,
    requireTls: false,
    dsn: {},
  },
  createdAtMs: 0,
  zone: 'outside',
  kind: 'mail',
  traceId: 'a',
};

async function signChunks(chunks: Iterable<Uint8Array>): Promise<Buffer> {
  const ports = { keys, hostname: 'gateway.example.org', scratch: tmpdir() };
  const copy = { header, chunks, writtenBy: { domain: DOMAIN } } as const;
  return Buffer.concat([...(await signOrSealCopy(copy, signing, ports)).chunks]);
}

const verifyDkim = async (message: Buffer): Promise<string[]> =>
  (await dkimVerify(message, { resolver, strict: true })).results.map(({ status }) => status.result);

const BODIES: Readonly<Record<string, string | null>> = {
  'no body and no empty line': null,
  'an empty body': '',
  'empty lines only': '\r\n\r\n\r\n',
  'blanks only': '  \t \r\n',
  'blanks at the ends of lines': 'a  \t b \r\n c\t\r\n\r\n\r\n',
  'no final line break': 'a\r\nb ',
  'lines of the full length': `${'x'.repeat(998)}\r\n`.repeat(3),
  'many lines': 'line of a mail\r\n'.repeat(30_000),
  'a dot': '.\r\n..\r\n',
};

describe('a DKIM signature', () => {
  for (const [name, body] of Object.entries(BODIES))
    it(`verifies for a message with ${name}`, async () => {
      const fields = `From: A <a@${DOMAIN}>\r\nSubject: x\r\n`;
      const message = await signChunks([Buffer.from(fields + (body === null ? '' : `\r\n${body}`))]);
      assert.deepEqual(await verifyDkim(message), BOTH_PASS);
      assert.ok(
        message.toString().endsWith(fields + (body === null ? '' : `\r\n${body}`)),
        'the message has changed',
      );
    });

  it('is made for the address in From, whatever comments and display names contain', async () => {
    for (const from of [
      `a@${DOMAIN} (a@laptop)`,
      `(x (y@z)) <a@${DOMAIN}>`,
      `"a@laptop" <a@${DOMAIN}> (\\) b@c)`,
    ]) {
      const message = await signChunks([Buffer.from(`From: ${from}\r\n\r\nHello\r\n`)]);
      assert.equal(message.toString().match(/^DKIM-Signature: .* d=example\.org;/gm)?.length, 2, from);
    }
    const foreign = Buffer.from(`From: a@other.example (a@${DOMAIN})\r\n\r\nHello\r\n`);
    assert.deepEqual(await signChunks([foreign]), foreign);
  });

  it('is made after lines longer than 998 bytes are wrapped, so that no relay has to break them', async () => {
    const to = Array.from({ length: 100 }, (_, n) => `someone-${n}@partner.example`).join(',');
    const fields = `From: A <a@${DOMAIN}>\r\nTo: ${to}\r\nSubject: x\r\n`;
    const text = '<td>cell</td>'.repeat(1000);
    const message = await signChunks([Buffer.from(`${fields}\r\n${text}\r\n`)]);
    assert.ok(
      message
        .toString()
        .split('\r\n')
        .every(({ length }) => length <= 998),
    );
    assert.deepEqual(await verifyDkim(message), BOTH_PASS);
    const [shown] = readByPython([message]);
    assert.equal(shown?.texts.join('').trimEnd(), text);
    assert.equal(shown?.fields.To.join().replace(/\s/g, ''), to);
  });

  it('verifies for messages of any shape, in chunks of any size', async () => {
    for (let seed = 1; seed <= 150; seed += 1) {
      const { pieces, text } = mailPartsIn(seed, DOMAIN);
      const message = await signChunks(pieces);
      assert.deepEqual(await verifyDkim(message), BOTH_PASS, `seed ${seed}: ${JSON.stringify(text)}`);
    }
  });

  it('changes no byte of an already signed message that passes through unchanged', async () => {
    const existingSignature =
      'DKIM-Signature: v=1; a=rsa-sha256; d=list.example; s=list; h=from; bh=x; b=x\r\n';
    const part = 'Content-Type: text/plain; charset=utf-8\r\n\r\nGr\u00fc\u00dfe\r\n';
    const message = Buffer.from(`${existingSignature}From: J\u00f6rg <a@${DOMAIN}>\r\n${part}`);
    const ports = { keys, hostname: 'gateway.example.org', scratch: tmpdir() };
    const copy = { header, chunks: [message], writtenBy: { domain: DOMAIN }, untouched: true } as const;
    const finished = await signOrSealCopy(copy, signing, ports);
    const signedMessage = Buffer.concat([...finished.chunks]);
    assert.ok(signedMessage.subarray(-message.length).equals(message), signedMessage.toString());
    assert.equal(finished.header.envelope.body, '8BITMIME');
    assert.equal((await verifyDkim(signedMessage)).filter((verdict) => verdict === 'pass').length, 2);
  });
});

describe('the signing queue', () => {
  const fields = `From: A <a@${DOMAIN}>\r\nSubject: x\r\n\r\n`;
  const base64Lines = (count: number): Buffer => Buffer.from(`${'Zm9v'.repeat(19)}\r\n`.repeat(count));

  /** Like the real writer, it reads the copies only after waiting for the disk. */
  async function queueCopies(
    copies: readonly Pick<OutgoingCopy, 'chunks' | 'untouched'>[],
  ): Promise<Buffer[]> {
    const ports = { keys, hostname: 'gateway.example.org', scratch: tmpdir(), signing: () => signing };
    const written: Buffer[] = [];
    const queue = createSigningQueue(
      {
        async write(finished) {
          await setImmediate();
          for (const { chunks } of finished) written.push(Buffer.concat([...chunks]));
        },
      },
      createMailAuthentication({ ...ports, fetch: { resolveRecords: () => assert.fail('no DNS query') } }),
    );
    await queue.write(copies.map((copy) => ({ ...copy, header, writtenBy: { domain: DOMAIN } })));
    return written;
  }

  it('writes every byte of copies that have waited in memory and in a file', async () => {
    const originals = [1, 5000, 30_000].map((count) => [Buffer.from(fields), base64Lines(count)]);
    const written = await queueCopies(originals.map((chunks) => ({ chunks })));
    for (const [i, chunks] of originals.entries()) {
      const original = Buffer.concat(chunks);
      assert.ok(written[i]!.subarray(-original.length).equals(original), `copy ${i}`);
      assert.deepEqual(await verifyDkim(written[i]!), BOTH_PASS);
    }
  });

  it('signs the whole of a body whose first 8-bit byte comes late', async () => {
    const existingSignature =
      'DKIM-Signature: v=1; a=rsa-sha256; d=list.example; s=list; h=from; bh=x; b=x\r\n';
    const body = [
      base64Lines(1000),
      Buffer.from('a '),
      Buffer.from(' Gr\u00fc\u00dfe\r\n'),
      base64Lines(1000),
    ];
    const [unchanged, encoded] = await queueCopies([
      { chunks: [Buffer.from(existingSignature + fields), ...body], untouched: true },
      { chunks: [Buffer.from(fields), ...body] },
    ]);
    assert.ok(unchanged!.includes(Buffer.concat(body)));
    assert.deepEqual((await verifyDkim(unchanged!)).slice(0, 2), BOTH_PASS);
    assert.ok(encoded!.every((byte) => byte < 0x80));
    assert.deepEqual(await verifyDkim(encoded!), BOTH_PASS);
  });
});

describe('hiding internal hosts', () => {
  const date = 'Mon, 23 Nov 2026 10:00:00 +0000';
  const ports = { keys, hostname: 'gateway.example.org', scratch: tmpdir(), hidesInternalHosts: true };
  const internal =
    `Received: from mail.corp ([10.0.0.5])\r\n\tby gateway.example.org with ESMTP id g.1.A;\r\n\t${date}\r\n` +
    `received: from pc7.corp (10.0.7.7; x) by mail.corp; ${date} (mail.corp)\r\n`;
  const hidden = `Received: by gateway.example.org with ESMTP id g.1.A;\r\n\t${date}\r\nReceived: by internal.invalid;\r\n\t${date}\r\n`;
  const rest = `From: a@${DOMAIN}\r\n\r\nReceived: from the body\r\n`;
  const finishMessage = async (message: string, overrides: Partial<OutgoingCopy> = {}): Promise<Buffer> =>
    Buffer.concat([
      ...(await signOrSealCopy({ header, chunks: [Buffer.from(message)], ...overrides }, signing, ports))
        .chunks,
    ]);

  it('keeps the number and dates of the hops, and a valid signature', async () => {
    const message = await finishMessage(internal + rest, { writtenBy: { domain: DOMAIN } });
    assert.ok(message.toString().endsWith(hidden + rest), message.toString());
    assert.deepEqual(await verifyDkim(message), BOTH_PASS);
  });

  it('keeps the external hops of a forwarded message', async () => {
    const external = `Received: from mx.a.example by gateway.example.org (from outside); ${date}\r\nReceived: by mx.a.example; ${date}\r\n`;
    assert.equal(String(await finishMessage(internal + external + rest)), hidden + external + rest);
  });

  it('leaves mail for internal recipients alone', async () => {
    assert.equal(
      String(await finishMessage(internal + rest, { header: { ...header, zone: 'inside' } })),
      internal + rest,
    );
  });
});
