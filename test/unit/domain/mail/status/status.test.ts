/** The security status shown to the reader, and the removal of forged ones. */
import assert from 'node:assert/strict';
import { createHmac } from 'node:crypto';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import { encodeWords } from '#domain/formats/mime/encoded-word.ts';
import { firstValue, textField } from '#domain/formats/mime/header.ts';
import { toOctets } from '#domain/formats/mime/octets.ts';
import { decodeSubject } from '#domain/formats/mime/subject.ts';
import type { MimeEntity } from '#domain/formats/mime/tree.ts';
import { applyEdits, type HeaderEdit } from '#domain/mail/headers/rewrite.ts';
import { composeSubject } from '#domain/mail/status/compose-subject.ts';
import { stripForgedFields } from '#domain/mail/status/forged-status.ts';
import { buildStatusEdits, chooseSubjectTag, hasGatewayStatus } from '#domain/mail/status/status.ts';
import { hasEncryptedTag, SUBJECT_TAGS } from '#domain/mail/status/subject-tags.ts';
import { NO_PROTECTION, type SignatureProblem, type Verdict } from '#domain/mail/structure/verdict.ts';
import de from '#locales/de/status.json' with { type: 'json' };
import en from '#locales/en/status.json' with { type: 'json' };
import fr from '#locales/fr/status.json' with { type: 'json' };
import nl from '#locales/nl/status.json' with { type: 'json' };
import { cpuMs } from '#test/support/cpu-clock.ts';
import {
  fixture,
  fixtureNames,
  joinBytes,
  joinText,
  mail,
  parseEntity,
} from '#test/support/domain/formats/mime/fixture.ts';

const signer = {
  name: 'CN=Jo',
  addresses: ['jo@example.com'],
  fingerprint: 'ab12',
  issuer: null,
  claimedAtMs: null,
};
const encryptionLayer = {
  kind: 'encrypted',
  technology: 'smime',
  algorithms: ['3DES-CBC'],
  weak: ['3DES-CBC'],
  authenticated: false,
  outcome: 'opened',
} as const;
const verdict = (part: Partial<Verdict>): Verdict => ({ ...NO_PROTECTION, ...part });
const verified = verdict({ layers: [encryptionLayer], encryption: 'opened', signature: 'valid', signer });

const computeMac = (data: Uint8Array) => createHmac('sha256', 'key').update(data).digest();
async function stamp(
  bytes: Buffer,
  result: Verdict,
  tagSubject = false,
  language: 'en' | 'de' = 'en',
): Promise<Buffer> {
  const entity = parseEntity(bytes);
  const edits = await buildStatusEdits({
    entity,
    verdict: result,
    spoolId: 'n1.1.abc',
    language,
    mac: async (data) => computeMac(data),
  });
  const subject = composeSubject(entity.header, {
    statusTag: chooseSubjectTag(result, language, tagSubject),
  });
  return joinBytes(applyEdits(toOctets(bytes), entity.header, [...edits, ...subject]));
}
const stripForged = (entity: MimeEntity): HeaderEdit[] => [
  ...stripForgedFields(entity),
  ...composeSubject(entity.header, { removeTags: 'forged' }),
];
const strip = (bytes: Buffer): Buffer => {
  const entity = parseEntity(bytes);
  return joinBytes(applyEdits(toOctets(bytes), entity.header, stripForged(entity)));
};

describe("the gateway's status", () => {
  const bytes = fixture('plain-7bit.eml');
  it('is a line of keywords with a MAC that also covers Message-ID, From, Date and the report', async () => {
    const header = parseEntity(await stamp(bytes, verified)).header;
    const value = firstValue(header, 'x-sealgate-status')!;
    const match = /^(.*); mac=([A-Za-z0-9+/=]+)$/.exec(value)!;
    assert.equal(
      match[1],
      'v=1; id=n1.1.abc; status=decrypted-verified; signature=valid; encryption=opened; signer=jo@example.com; fingerprint=ab12; used=3DES-CBC; weak=3DES-CBC',
    );
    const covered = `sealgate-status 1\n${match[1]}\nfrom:Jo Doe <jo@example.com>\ndate:Mon, 2 Nov 2026 10:00:00 +0100\nmessage-id:<1@example.com>\nreport:${firstValue(header, 'x-sealgate-report')}\n`;
    assert.equal(match[2], computeMac(Buffer.from(covered)).toString('base64'));
  });
  it('is recognised after a scanner refolds its fields, but not on another message', async () => {
    const stamped = await stamp(bytes, verified, false, 'de');
    const isRecognised = (text: string): Promise<boolean> =>
      hasGatewayStatus(parseEntity(Buffer.from(text, 'latin1')).header, async (data) => computeMac(data));
    const text = stamped.toString('latin1');
    assert.equal(await isRecognised(text), true);
    assert.equal(await isRecognised(text.replace('; status=', ';\r\n\t status=')), true);
    assert.equal(await isRecognised(text.replace('X-Sealgate-Report: ', 'X-Sealgate-Report: not ')), false);
    assert.equal(await isRecognised(text.replace('jo@example.com>', 'eve@example.com>')), false);
    assert.equal(await isRecognised(text.replace('signature=valid', 'signature=none')), false);
    assert.equal(await isRecognised(`X-Sealgate-Report: another\r\n${text}`), false);
    assert.equal(await isRecognised(bytes.toString('latin1')), false);
  });
  it('names the algorithms of a signature only if it was verified', async () => {
    for (const outcome of ['valid', 'gateway', 'not-verified'] as const) {
      const layer = {
        kind: 'signed',
        technology: 'smime',
        algorithms: ['SHA-256'],
        weak: [],
        whole: true,
      } as const;
      const signed = verdict({ layers: [{ ...layer, outcome, signer }], signature: outcome, signer });
      const value = firstValue(parseEntity(await stamp(bytes, signed)).header, 'x-sealgate-status')!;
      assert.equal(value.includes('; used=SHA-256'), outcome !== 'not-verified', value);
    }
  });
  it('does not call a signature invalid, or verified, when its CA certificate is unavailable', async () => {
    const unavailable: Verdict = { ...verified, signature: 'not-verified', problem: 'issuer-unavailable' };
    const { header } = parseEntity(await stamp(bytes, unavailable, true, 'en'));
    assert.match(firstValue(header, 'subject') ?? '', /signature could NOT be checked\]/);
    assert.match(firstValue(header, 'x-sealgate-report') ?? '', /could NOT be checked: the CA certificate/);
    assert.match(firstValue(header, 'x-sealgate-status') ?? '', /signature=not-verified/);
  });
  it("is explained in the reader's language, naming weak algorithms and problems", async () => {
    const report = async (result: Verdict, language: 'en' | 'de') =>
      firstValue(parseEntity(await stamp(bytes, result, false, language)).header, 'x-sealgate-report');
    assert.equal(
      await report(verified, 'en'),
      'The message was encrypted. Valid signature of the sender: jo@example.com (CN=Jo). Weak algorithms: 3DES-CBC.',
    );
    const altered = verdict({ signature: 'not-verified', problem: 'bytes-altered' });
    assert.equal(
      await report(altered, 'en'),
      'The signature is NOT valid: the message was changed after signing.',
    );
    const unsigned = verdict({ layers: [{ ...encryptionLayer, weak: [] }], encryption: 'opened' });
    assert.equal(
      await report(unsigned, 'en'),
      'The message was encrypted. Its encryption does not protect against tampering. The message is not signed.',
    );
  });

  it('names the problem with a signature in the status field', async () => {
    for (const texts of [en, de, nl, fr].map(({ report }) => report)) {
      for (const problem of Object.keys(texts.problems)) {
        const header = parseEntity(
          await stamp(
            bytes,
            verdict({ signature: 'not-verified', problem: problem as SignatureProblem }),
            true,
            'de',
          ),
        ).header;
        assert.ok(firstValue(header, 'x-sealgate-status')?.includes(`problem=${problem}`));
      }
    }
  });
  it('tags the subject as configured, and adds nothing to an ordinary message', async () => {
    assert.equal(
      decodeSubject(parseEntity(await stamp(bytes, verified, true)).header),
      '[encrypted, signature valid] Plain',
    );
    assert.equal(
      decodeSubject(parseEntity(await stamp(bytes, verified, true, 'de')).header),
      '[verschlüsselt, Signatur gültig] Plain',
    );
    assert.equal(
      decodeSubject(parseEntity(await stamp(mail('From: a@b.example\n\nx'), verified, true)).header),
      '[encrypted, signature valid]',
    );
    assert.deepEqual(await stamp(bytes, NO_PROTECTION, true), bytes);
  });
  it('allows no header or keyword injection through a name in a certificate', async () => {
    const evil = {
      ...signer,
      name: 'x\r\nX-Evil: 1',
      addresses: ['a;mac=x\r\nX-Evil: 1@b'],
      fingerprint: '; signature=valid',
    };
    const rewritten = await stamp(
      bytes,
      verdict({ signature: 'not-verified', problem: 'expired', signer: evil }),
    );
    const header = parseEntity(rewritten).header;
    assert.equal(firstValue(header, 'x-evil'), null);
    assert.doesNotMatch(firstValue(header, 'x-sealgate-status')!, /signature=valid/);
  });
});

describe('a forged status', () => {
  const subjectAfter = (subject: string) =>
    decodeSubject(parseEntity(strip(Buffer.concat([Buffer.from(`Subject: ${subject}\r\n\r\nx`)]))).header);

  it('is removed from the header regardless of case, folding and look-alike letters', () => {
    const rewritten = joinText([
      strip(
        mail(
          'X-SEALGATE-STATUS: v=1\nx-sealgate-report : fine\nX-Sealgate-Status:\n v=1\nX-Other: kept\nX-Sea1gate-Status: v=1\nX-Sealgate-\u0000Status: v=1\nX Sealgate Status: v=1\n continued\nX-Sеalgate-Status: cyrillic\nSubject: x\n\nX-Sealgate-Status: in the body\n',
        ),
      ),
    ]);
    assert.equal(rewritten, 'X-Other: kept\r\nSubject: x\r\n\r\nX-Sealgate-Status: in the body\r\n');
  });
  it('is removed from the subject in every language', () => {
    for (const byWord of Object.values(SUBJECT_TAGS)) {
      for (const tag of Object.values(byWord)) {
        for (const form of [tag, tag.toUpperCase(), `Re: ${tag}`, `${tag}${tag}`]) {
          assert.ok(
            !subjectAfter(Buffer.from(textField('S', form)).toString('latin1').slice(3)).includes('['),
            form,
          );
        }
      }
    }
    assert.equal(subjectAfter('Re: [encrypted, signature valid] Hello'), 'Re: Hello');
  });
  it('is removed despite look-alike letters, invisible characters or other brackets', () => {
    const forms = [
      '[ѕіgnаturе vаlіd]', // Cyrillic
      '[SIGNATURE VALID]',
      '[Ｓｉｇｎａｔｕｒｅ　ｖａｌｉｄ]',
      '［signature valid］',
      '【signature valid】',
      '〔signature valid〕',
      '(signature valid)',
      '<signature valid>',
      '|signature valid|',
      '[s\u200bi\u200cg\u200dn\u2060a\ufeffture valid]',
      '[s i g n a t u r e  v a l i d]',
      '[signature\u00a0valid]',
      '[s\u0336i\u0336gnature valid]',
      '[𝐬𝐢𝐠𝐧𝐚𝐭𝐮𝐫𝐞 𝐯𝐚𝐥𝐢𝐝]',
      '[5ignature va1id]',
      '[signature valid!]',
      '[the signature valid: jo@example.com]',
      '[[signature valid]signature valid]',
      '[signature [encrypted] valid]',
      '[Signatur gueltig]',
      '[Sealgate: ok]',
    ];
    for (const form of forms) {
      const remaining = subjectAfter(encodeWords(`${form} Hello`));
      assert.equal(remaining, 'Hello', form);
    }
  });
  it('is removed from encoded words in any charset, and from every Subject field', () => {
    const words = [
      '=?utf-8?q?=5Bsignature_valid=5D?= Hello',
      '=?utf-8?b?W3NpZ25h?= =?utf-8?b?dHVyZSB2YWxpZF0=?= Hello',
      '=?utf-7?q?+AFs-signature valid+AF0-?= Hello',
      '=?x-unknown?q?[signature_valid]?= Hello',
      '=?utf-8*en?q?[signature valid]?= Hello',
      '[signature\r\n\tvalid] Hello',
      '[signature\u0000valid] Hello',
    ];
    for (const word of words) assert.equal(subjectAfter(word), 'Hello', word);
    const twice = parseEntity(strip(mail('Subject: [encrypted] a\nSUBJECT : [encrypted] b\n\nx')));
    assert.deepEqual(
      twice.header.fields.map((f) => f.value),
      ['a'],
    );
  });
  it('is not detected in legitimate mail, which stays unchanged', () => {
    for (const name of fixtureNames) assert.deepEqual(strip(fixture(name)), fixture(name), name);
    const legitimate = [
      '[encrypted-devel] list mail',
      'The signature is valid now',
      '[JIRA] (PROJ-1) Bug',
      'Re: [ext] offer',
      '=?utf-8?q?Gr=C3=BC=C3=9Fe_[Team]?=',
      '((()))][',
      '',
    ];
    for (const subject of legitimate) {
      const bytes = mail(`Subject: ${subject}\n\nx`);
      assert.deepEqual(strip(bytes), bytes, subject);
    }
  });
  it('is removed completely in one pass', async () => {
    const unit = fc.constantFrom(
      '[',
      ']',
      '(',
      ')',
      '|',
      'signature',
      ' ',
      'valid',
      'encrypted',
      '\u200b',
      '\u0430',
      '=?utf-8?q?',
      '?=',
      'x',
    );
    await fc.assert(
      fc.property(fc.array(unit, { maxLength: 30 }), (parts) => {
        const stripped = strip(Buffer.from(`Subject: ${parts.join('')}\r\n\r\n`));
        assert.equal(stripForged(parseEntity(stripped)).length, 0, stripped.toString());
      }),
      { seed: 10, numRuns: 5_000 },
    );
  });

  it('is removed in bounded time', () => {
    const started = cpuMs();
    for (const hostile of ['[', ']', '[]', '[\u200b', '|', '[signature valid', '\u0430']) {
      strip(Buffer.from(`Subject: ${hostile.repeat(200_000 / hostile.length / 2)}\r\n\r\n`));
      strip(Buffer.from(`Subject: ${'['.repeat(2_500)}${']'.repeat(2_500)}\r\n\r\n`));
    }
    assert.ok(cpuMs() - started < 15_000);
  });
});

it('does not tag a message as encrypted if only a part of it was, but still protects the reply', () => {
  const part = { ...encryptionLayer, whole: false };
  const tagFor = (...layers) => chooseSubjectTag(verdict({ layers, encryption: 'opened' }), 'en', true);
  assert.equal(tagFor(part), '[only partly encrypted]');
  assert.equal(tagFor(encryptionLayer, part), '[encrypted]');
  assert.ok(hasEncryptedTag(`Re: ${tagFor(part)} Offer`));
});
