/** The last check relies on the bytes and the queue header of a copy, not what the copy says about itself. */

import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { concatChunks } from '#domain/formats/mime/text.ts';
import type { OutgoingMail } from '#domain/mail/stages.ts';
import { checkCopies } from '#node/mail/pipeline/check/check-copies.ts';
import {
  ALICE,
  CheckedPipeline,
  type Scenario,
  SECRET,
  SUBJECT,
} from '#test/support/node/mail/pipeline/checked-pipeline.ts';

const BOB = 'bob@partner.example';
const HEADER = `From: ${ALICE}\nTo: ${BOB}\nSubject: ${SUBJECT}\n`;
const PLAIN = `${HEADER}\n${SECRET}\n`;
const withFile = (type: string, content: string): string =>
  `${HEADER}Content-Type: multipart/mixed; boundary=b\n\n--b\n\n${SECRET}\n--b\nContent-Type: ${type}\nContent-Disposition: attachment; filename=a.pdf\n\n${content}\n--b--\n`;

const encryptWith = (method: string, ...others: object[]): Scenario => ({
  to: [BOB],
  passes: [
    { actions: [...others, { do: 'encrypt', methods: [method], otherwise: 'hold', headers: 'hidden' }] },
  ],
  recipient: { tls: { level: 'dane', cause: '' } },
});

type Change = (copy: OutgoingMail) => Partial<OutgoingMail>;

const toText = (chunks: Iterable<Uint8Array>): string => Buffer.from(concatChunks(chunks)).toString('latin1');
const toChunks = (text: string): Buffer[] => [Buffer.from(text, 'latin1')];
const withText =
  (text: string): Change =>
  () => ({ chunks: toChunks(text.replaceAll('\n', '\r\n')) });
const editText =
  (edit: (text: string) => string): Change =>
  ({ chunks }) => ({ chunks: toChunks(edit(toText(chunks))) });
const showSubject = (text: string): string => text.replace(/^Subject: .*/m, `Subject: ${SUBJECT}`);

/** Protects the message, which must pass, and then checks its changed copies. */
async function passesCheck(scenario: Scenario, change: Change = () => ({})): Promise<boolean> {
  using pipeline = new CheckedPipeline();
  const decided = await pipeline.decide(scenario);
  const rewritten = await pipeline.rewrite(decided);
  const message = await pipeline.protect(decided, rewritten);
  assert.deepEqual(message.quarantined, []);
  assert.ok(message.outgoing.length > 0);
  const changed = message.outgoing.map((copy) => ({ ...copy, ...change(copy) }));
  return 'checked' in checkCopies({ ...rewritten, ...message }, changed, pipeline.ports);
}

it('passes a copy whose header exceeds the input size limit only after encoding', async () => {
  const fields = Array.from({ length: 200 }, (_, n) => `X-Note-${n}: ${'ü '.repeat(270)}\n`).join('');
  assert.equal(await passesCheck({ ...encryptWith('smime'), text: `${fields}${PLAIN}` }), true);
});

it('replaces a repeated subject that the sender has left outside their own encryption', async () => {
  using pipeline = new CheckedPipeline();
  const facts = { isEncrypted: true, repeatsHiddenSubject: true } as const;
  const text = `Thread-Topic: ${SUBJECT}\n${PLAIN}`;
  const decided = await pipeline.decide({
    to: [BOB],
    passes: [{ actions: [{ do: 'nothing' }] }],
    text,
    facts,
  });
  const { queued } = await pipeline.enqueue(await pipeline.protect(decided));
  assert.match(queued[0].text, /^Subject: \[\.\.\.\]\r$/m);
  assert.ok(!queued[0].text.includes(SUBJECT));
});

it('lets a rule divert a portal reply unencrypted only to an address of the organisation', async () => {
  async function listQuarantineReasons(deliverTo: string) {
    using pipeline = new CheckedPipeline();
    const passes = [{ deliverTo, actions: [{ do: 'nothing' }] }];
    const decided = await pipeline.decide({
      to: [BOB],
      passes,
      facts: { conversation: 'portal', author: null },
    });
    return (await pipeline.protect(decided)).quarantined.map(({ reason }) => reason);
  }
  assert.deepEqual(await listQuarantineReasons('review@example.org'), []);
  assert.deepEqual(await listQuarantineReasons('review@vault.example'), ['below-floor-conversation']);
});

describe('an encrypted copy', () => {
  const scenarios = {
    'S/MIME': encryptWith('smime'),
    PDF: encryptWith('pdf'),
    'a signed PDF': encryptWith('pdf', { do: 'sign' }),
    'a PDF with an opaque signature': encryptWith('pdf', { do: 'sign', form: 'opaque' }),
    'a PDF with keys': encryptWith('pdf', { do: 'attachKeys' }),
    webmail: encryptWith('webmail'),
    'webmail with a signed notification': encryptWith('webmail', { do: 'sign' }),
  };
  for (const [name, scenario] of Object.entries(scenarios))
    it(`passes as ${name}, but not with the original's bytes`, async () => {
      assert.equal(await passesCheck(scenario), true);
      assert.equal(await passesCheck(scenario, withText(PLAIN)), false);
      assert.equal(await passesCheck(scenario, withText(PLAIN.replace(SUBJECT, '[...]'))), false);
    });

  it('passes in chunks of any size, and loses no byte to the check', async () => {
    using pipeline = new CheckedPipeline();
    const message = await pipeline.protect(await pipeline.decide(encryptWith('smime')));
    const text = toText(message.outgoing[0]!.chunks);
    function* inOneBuffer(): Generator<Uint8Array> {
      const buffer = Buffer.alloc(1);
      for (const character of text) yield buffer.fill(character, 'latin1');
    }
    const copy = { ...message.outgoing[0]!, chunks: inOneBuffer() };
    const result = checkCopies({ ...message, keyFiles: { smime: [], openpgp: [] } }, [copy], pipeline.ports);
    assert.ok('checked' in result);
    assert.equal(
      Array.from(result.checked[0]!.entries[0]!.chunks, (chunk) => toText([chunk])).join(''),
      text,
    );
  });

  it('needs ciphertext behind the S/MIME type', async () => {
    const replaceBody = (text: string): string => text.replace(/\r\n\r\n.*/s, `\r\n\r\n${btoa(PLAIN)}\r\n`);
    assert.equal(await passesCheck(encryptWith('smime'), editText(replaceBody)), false);
  });

  it('needs an encrypted message, and nothing else, inside PGP/MIME', async () => {
    const pgpMime = (preamble: string, packetTag: number): Change =>
      withText(
        `From: ${ALICE}\nContent-Type: multipart/encrypted; protocol="application/pgp-encrypted"; boundary=b\n\n` +
          `${preamble}--b\nContent-Type: application/pgp-encrypted\n\nVersion: 1\n\n--b\n` +
          'Content-Type: application/octet-stream\n\n-----BEGIN PGP MESSAGE-----\n\n' +
          `${Buffer.alloc(57, packetTag).toString('base64')}\n-----END PGP MESSAGE-----\n--b--\n`,
      );
    const sessionKey = 0xc1;
    const literalData = 0xcb;
    assert.equal(await passesCheck(encryptWith('smime'), pgpMime('', sessionKey)), true);
    assert.equal(await passesCheck(encryptWith('smime'), pgpMime('', literalData)), false);
    assert.equal(await passesCheck(encryptWith('smime'), pgpMime(`${SECRET}\n`, sessionKey)), false);
  });

  it('does not pass as an encrypted PDF just because the original has a PDF attached', async () => {
    const original = withFile('application/pdf', '%PDF-').replace(SUBJECT, 'Hello');
    assert.equal(await passesCheck(encryptWith('pdf'), withText(original)), false);
  });

  it('is checked without generating its PDF', async () => {
    using pipeline = new CheckedPipeline();
    const message = await pipeline.protect(await pipeline.decide(encryptWith('pdf')));
    assert.equal(pipeline.startedPdfs, 0);
    await pipeline.enqueue(message);
    assert.equal(pipeline.startedPdfs, 1);
  });

  it('fails as a webmail copy if it is not addressed to a webmail server', async () => {
    assert.equal(await passesCheck(encryptWith('webmail'), () => ({ mailbox: undefined })), false);
  });
});

describe('a hidden subject', () => {
  const fields = [`Thread-Topic: ${SUBJECT}`, `X-Note: =?utf-8?b?${btoa(`About: ${SUBJECT}`)}?=`];

  for (const method of ['smime', 'pdf'])
    it(`must be in no outer field of ${method}`, async () => {
      assert.equal(await passesCheck(encryptWith(method), editText(showSubject)), false);
      for (const field of fields)
        assert.equal(
          await passesCheck(
            encryptWith(method),
            editText((text) => `${field}\r\n${text}`),
          ),
          false,
        );
    });

  it('must not be in the notification about a webmail message', async () => {
    const withNotification =
      (edit: (text: string) => string): Change =>
      ({ mailbox }) => {
        const notification = mailbox!.notification!;
        return {
          mailbox: {
            ...mailbox!,
            notification: { ...notification, chunks: toChunks(edit(toText(notification.chunks))) },
          },
        };
      };
    assert.equal(await passesCheck(encryptWith('webmail'), withNotification(showSubject)), false);
    assert.equal(
      await passesCheck(
        encryptWith('webmail'),
        withNotification(() => `Subject: Hello\r\n\r\n${SECRET}`),
      ),
      false,
    );
  });

  it('is removed from the fields in which the sender’s client has repeated it', async () => {
    using pipeline = new CheckedPipeline();
    const text = [...fields, `X-Original-Subject: ${SUBJECT}`, 'X-Mailer: Outlook', PLAIN].join('\n');
    const { queued } = await pipeline.enqueue(
      await pipeline.protect(await pipeline.decide({ ...encryptWith('smime'), text })),
    );
    assert.doesNotMatch(queued[0]!.text, /biopsy|X-Note/);
    assert.match(queued[0]!.text, /^X-Mailer: Outlook/m);
  });

  for (const method of ['smime', 'pdf', 'webmail'])
    it(`does not fail a ${method} copy just because it equals the standard subject or another field`, async () => {
      using pipeline = new CheckedPipeline();
      const [copy] = (await pipeline.protect(await pipeline.decide(encryptWith(method)))).outgoing;
      const [, standard = ''] = /^Subject: (.*)/m.exec(
        toText(copy!.mailbox?.notification?.chunks ?? copy!.chunks),
      )!;
      for (const subject of [standard, 'e', 'Outlook', ALICE, ''])
        assert.ok(
          await passesCheck({
            ...encryptWith(method),
            text: `X-Mailer: Outlook\n${PLAIN.replace(SUBJECT, subject)}`,
          }),
          subject,
        );
    });
});

describe('a copy', () => {
  it('must be bound to TLS in its queue header, at the planned level', async () => {
    const withLevel =
      (tlsLevel: 'mta-sts' | undefined): Change =>
      ({ copy }) => ({ copy: { ...copy, protection: { ...copy.protection, tlsLevel } } });
    assert.equal(await passesCheck(encryptWith('tls')), true);
    assert.equal(await passesCheck(encryptWith('tls'), withLevel(undefined)), false);
    assert.equal(await passesCheck(encryptWith('tls'), withLevel('mta-sts')), false);
  });

  it('must have exactly the planned envelope recipients', async () => {
    const stranger = { address: 'eve@partner.example' };
    for (const recipients of [[{ address: BOB }, stranger], [stranger], []])
      assert.equal(await passesCheck(encryptWith('smime'), () => ({ recipients })), false);
  });

  it('with linked files passes only if the files are in a sealed mailbox copy', async () => {
    const scenario = {
      to: [BOB],
      passes: [{ actions: [{ do: 'linkFiles', above: 1, otherwise: 'hold' }] }],
      text: withFile('application/pdf', `${'x'.repeat(70)}\n`.repeat(20_000)),
    };
    const unsealed: Change = (copy) => (copy.mailbox ? withText(PLAIN)(copy) : {});
    using pipeline = new CheckedPipeline();
    const [version] = (await pipeline.decide(scenario)).mail.versions.values();
    assert.equal(await passesCheck(scenario), true);
    assert.equal(await passesCheck(scenario, unsealed), false);
    assert.equal(await passesCheck(scenario, () => ({ mailboxCopyIndex: undefined, version })), false);
  });
});

describe('an automatic reply that is to be stripped', () => {
  const text = `Auto-Submitted: auto-replied\n${PLAIN}`;
  const scenario = {
    ...encryptWith('webmail'),
    ruleSet: { stripAutomaticMessages: true },
    sender: null,
    text,
  };

  it('passes only with the standard text and subject', async () => {
    assert.equal(await passesCheck(scenario), true);
    assert.equal(await passesCheck(scenario, withText(text)), false);
    assert.equal(await passesCheck(scenario, editText(showSubject)), false);
  });

  it('passes with a From and a Subject that its rule has replaced', async () => {
    const edits = Object.entries({ From: 'office@example.org', Subject: 'Notice' }).flatMap(
      ([name, value]) => [
        { do: 'deleteHeader', name },
        { do: 'addHeader', name, value },
      ],
    );
    const edited = { ...scenario, passes: encryptWith('webmail', ...edits).passes };
    assert.equal(await passesCheck(edited), true);
    assert.equal(await passesCheck(edited, editText(showSubject)), false);
  });
});
