/** The header of a message as it is sent. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { toOctets } from '#domain/formats/mime/octets.ts';
import { parseMime } from '#domain/formats/mime/tree.ts';
import type { CopyGroup } from '#domain/mail/copy-groups.ts';
import type { SubjectMarkers } from '#domain/mail/headers/subject-markers.ts';
import type { PlannedMail } from '#domain/mail/stages.ts';
import { SUBJECT_TAGS } from '#domain/mail/status/subject-tags.ts';
import { NO_PROTECTION } from '#domain/mail/structure/verdict.ts';
import type { PipelinePorts } from '#node/mail/pipeline/contracts/ports.ts';
import { rewriteVersion } from '#node/mail/pipeline/rewrite/rewrite-version.ts';

interface Options {
  readonly untouched?: boolean;
  readonly allRecipientsInternal?: boolean;
  readonly subjectMarkers?: SubjectMarkers;
}

async function rewrite(
  zone: 'inside' | 'outside',
  text: string,
  { untouched = false, allRecipientsInternal = false, subjectMarkers }: Options = {},
): Promise<string> {
  const octets = toOctets(Buffer.from(text));
  const parsed = parseMime(octets);
  assert.ok(parsed.kind === 'continue');
  const version = {
    octets,
    entity: parsed.value,
    verdict: NO_PROTECTION,
    isUnwrapped: false,
    subjectMarkers,
  };
  const group = {
    version,
    copy: { untouched, verify: null, headerEdits: [], protection: { encrypt: null } },
  } as unknown as CopyGroup;
  const planned = { facts: { zone, commands: new Set() } } as unknown as PlannedMail;
  const rewritten = await rewriteVersion(
    group,
    planned,
    {
      commands: new Set(['secure']),
      language: 'en',
      files: [],
      autocrypt: null,
      detachKeys: false,
      allRecipientsInternal,
    },
    {} as PipelinePorts,
  );
  return Buffer.concat([...rewritten.octets.chunks()]).toString();
}

describe('a subject command', () => {
  for (const zone of ['inside', 'outside'] as const) {
    it(`is removed from a message from ${zone}`, async () => {
      const message = 'From: a@x.example\r\nSubject: {Secure} offer {1}\r\n\r\nhello\r\n';
      assert.equal(await rewrite(zone, message), message.replace('{Secure} ', ''));
      assert.equal(await rewrite(zone, message, { untouched: true }), message.replace('{Secure} ', ''));
    });
  }

  it('is removed in any position and spelling', async () => {
    const rewriteField = async (subject: string): Promise<string> =>
      (await rewrite('inside', `From: a@x.example\r\n${subject}\r\n\r\nhello\r\n`)).split('\r\n')[1] ?? '';
    for (const subject of [
      'Subject: {secure} AW: {SECURE} offer',
      'Subject: AW: { secure } offer',
      'Subject: AW:\r\n {\r\n secure}\r\n offer',
      'Subject: =?utf-8?q?AW:_=7Bsec?= =?utf-8?q?ure=7D_offer?=',
      'Subject: AW: {sec{secure}ure} offer',
    ])
      assert.equal(await rewriteField(subject), 'Subject: AW: offer', subject);
    assert.equal(await rewriteField('Thread-Topic: {secure} offer'), 'Thread-Topic: offer');
  });

  it('stays in an internal message that a rule leaves unchanged, so that it still applies if the colleague forwards it', async () => {
    const message = 'From: a@x.example\r\nSubject: {secure} offer\r\n\r\nhello\r\n';
    assert.equal(await rewrite('inside', message, { untouched: true, allRecipientsInternal: true }), message);
    assert.equal(
      await rewrite('outside', message, { untouched: true, allRecipientsInternal: true }),
      message.replace('{secure} ', ''),
    );
  });
});

describe("the gateway's own subject tags", () => {
  const reply = (field: string): string => `From: a@x.example\r\n${field}\r\n\r\nhello\r\n`;

  it('are removed from outgoing mail in every language, position and encoding', async () => {
    const subjects = [
      ...Object.values(SUBJECT_TAGS).flatMap((tags) =>
        tags.map((tag) => `RE: ${tag} Order ${tag} 4711${tag}`),
      ),
      'RE: [signature\r\n NOT valid] Order 4711',
      '=?iso-8859-1?q?RE:_=5BSignatur_NICHT_g=FC?= =?iso-8859-1?q?ltig=5D_Order_4711?=',
      'RE: [for boss@x.example] [encrypted] Order 4711',
    ];
    for (const subject of subjects)
      for (const name of ['Subject', 'Thread-Topic'])
        assert.equal(
          await rewrite('inside', reply(`${name}: ${subject}`), { untouched: true }),
          reply(`${name}: RE: Order 4711`),
        );
  });

  it('stay in internal mail, and other tags stay everywhere', async () => {
    const tagged = reply('Subject: FW: [signature NOT valid] Order');
    assert.equal(await rewrite('inside', tagged, { untouched: true, allRecipientsInternal: true }), tagged);
    const other = reply('Subject: [Sealgate]  [for review] signature NOT valid');
    assert.equal(await rewrite('inside', other), other);
  });
});

describe('Bcc', () => {
  it('is removed from mail from inside, even if the message is otherwise unchanged', async () => {
    const message = 'From: a@x.example\r\nBcc: b@x.example\r\n\r\nhello\r\n';
    assert.equal(
      await rewrite('inside', message, { untouched: true }),
      message.replace('Bcc: b@x.example\r\n', ''),
    );
  });
});

describe('a forged subject tag', () => {
  it('cannot be assembled by having a command removed from it', async () => {
    const message = 'From: a@x.example\r\nSubject: [signature {secure}valid] Pay\r\n\r\nhello\r\n';
    assert.match(await rewrite('outside', message), /^Subject: Pay\r$/m);
  });
});

describe('the markers of the outer subject', () => {
  it('are added to the protected subject, unless they are tags', async () => {
    const message = 'From: a@x.example\r\nSubject: Offer\r\n\r\nhello\r\n';
    const markers = { before: ['[EXTERNAL]', '[signature valid]'], after: [] };
    assert.match(
      await rewrite('outside', message, { allRecipientsInternal: true, subjectMarkers: markers }),
      /^Subject: \[EXTERNAL\] Offer\r$/m,
    );
  });
});
