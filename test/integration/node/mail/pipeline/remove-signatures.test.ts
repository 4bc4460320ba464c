/** `removeSignature` delivers signed mail as ordinary MIME. Python's email package stands for the ticket system. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { after, before, describe, it } from 'node:test';
import { concatChunks } from '#domain/formats/mime/text.ts';
import { findLogFormat } from '#domain/kernel/log-format.ts';
import { parseRuleSet } from '#domain/policy/rules/rule-set.ts';
import { ruleSetSchemaVersion } from '#domain/policy/rules/rule-set-record.ts';
import { withoutSignatures } from '#node/mail/pipeline/rewrite/remove-signatures.ts';
import { opensslPartner } from '#test/support/gateway/openssl.ts';
import {
  bob,
  buildMessage,
  clearSigned,
  type DecryptionStage,
  decryptionStage,
  multipart,
  pkcs7,
} from './decryption-stage.ts';
import { alice, sendingStage } from './sending-stage.ts';

const LIST_PARTS = `
import email, email.policy, json, sys
message = email.message_from_binary_file(sys.stdin.buffer, policy=email.policy.default)
assert not any(part.defects for part in message.walk())
print(json.dumps([part.get_filename() or (part.get_content().strip() if part.get_content_maintype() == 'text'
  else part.get_content_type()) for part in message.walk()]))`;

/** For each part, its file name, its text or its type. */
const listParts = (input: Uint8Array): string[] =>
  JSON.parse(execFileSync('python3', ['-c', LIST_PARTS], { input }).toString()) as string[];

const textPart = (content: string): string => `Content-Type: text/plain\r\n\r\n${content}\r\n`;
const TEXT = 'Error 4711.';
const ENTITY = textPart(TEXT);
const MIXED = 'multipart/mixed';
const ORIGINAL = 'signed-original.eml.bin';
const tamperWith = (entity: string): string => entity.replace('Error 4711', 'Error 9711');

describe('removing signatures', () => {
  let stage: DecryptionStage;
  before(async () => {
    stage = await decryptionStage();
  });
  after(() => stage?.remove());

  async function deliver(entity: string): Promise<{ parts: string[]; signature: string }> {
    const { octets, verdict } = withoutSignatures((await stage.read(buildMessage(entity))).version);
    return { parts: listParts(concatChunks(octets.chunks())), signature: verdict.signature };
  }
  const signWithSmime = (entity: string): string => clearSigned(entity, stage.cmsSign(entity, []));
  const signWithPgpMime = (entity: string): string =>
    multipart(
      'multipart/signed; protocol="application/pgp-signature"',
      entity,
      `Content-Type: application/pgp-signature\r\n\r\n${stage.gpg(['-u', bob, '-ba'], entity)}`,
    );
  const withFooter = (entity: string): string => multipart(MIXED, entity, textPart('Footer'));

  for (const [technology, sign] of Object.entries({ 'S/MIME': signWithSmime, 'PGP/MIME': signWithPgpMime })) {
    it(`leaves the text and the files of a valid message: ${technology}`, async () => {
      const file = 'Content-Type: application/pdf; name=log.pdf\r\n\r\n%PDF';
      assert.deepEqual(await deliver(sign(ENTITY)), { parts: [TEXT], signature: 'valid' });
      assert.deepEqual((await deliver(sign(multipart(MIXED, ENTITY, file)))).parts, [MIXED, TEXT, 'log.pdf']);
    });

    it(`also removes one that a mailing list has wrapped in a footer, a signature or encryption: ${technology}`, async () => {
      const listed = withFooter(sign(ENTITY));
      const parts = [MIXED, TEXT, 'Footer'];
      assert.deepEqual(await deliver(listed), { parts, signature: 'not-verified' });
      // Only the list's own signature is checked.
      assert.deepEqual((await deliver(sign(listed))).parts, [...parts, ORIGINAL]);
      assert.deepEqual((await deliver(pkcs7(stage.cmsEncrypt(listed)))).parts, parts);
    });

    it(`delivers the text and the original if the signature is invalid: ${technology}`, async () => {
      const parts = [MIXED, 'Error 9711.', ORIGINAL];
      assert.deepEqual(await deliver(tamperWith(sign(ENTITY))), { parts, signature: 'not-verified' });
      const beforeIntact = multipart(MIXED, tamperWith(sign(ENTITY)), sign(textPart('Intact')));
      assert.equal((await deliver(beforeIntact)).parts.at(-1), ORIGINAL);
    });
  }

  it('leaves only the text of an opaque, inline or encrypted signature', async () => {
    const inline = textPart(stage.gpg(['-u', bob, '--clearsign'], `${TEXT}\n`).toString());
    for (const entity of [
      pkcs7(stage.cmsSign(ENTITY)),
      inline,
      pkcs7(stage.cmsEncrypt(signWithSmime(ENTITY))),
    ])
      assert.deepEqual(await deliver(entity), { parts: [TEXT], signature: 'valid' });
  });

  it('delivers only the text if the key is not confirmed', async (t) => {
    stage.trustOverrides.set(bob, { trusted: false });
    t.after(() => stage.trustOverrides.clear());
    assert.deepEqual(await deliver(signWithPgpMime(ENTITY)), { parts: [TEXT], signature: 'not-verified' });
  });

  it('keeps unsigned additions in the original, and never shows them as signed', async () => {
    const thirdPart = multipart('multipart/signed', ENTITY, textPart('No signature'), textPart('Disclaimer'));
    for (const entity of [`${signWithSmime(ENTITY)}Disclaimer\r\n`, thirdPart])
      assert.deepEqual((await deliver(entity)).parts, [MIXED, TEXT, ORIGINAL]);
  });

  it('attaches the original if the signature was too deep to be checked', async () => {
    const { parts, signature } = await deliver(withFooter(withFooter(signWithSmime(ENTITY))));
    assert.deepEqual(
      parts.filter((part) => part !== MIXED),
      [TEXT, 'Footer', 'Footer', ORIGINAL],
    );
    assert.equal(signature, 'none');
  });

  it('does not touch an attached message', async () => {
    const attached = `Content-Type: message/rfc822\r\n\r\n${buildMessage(signWithSmime(textPart('Earlier')))}`;
    const { parts } = await deliver(signWithSmime(multipart(MIXED, ENTITY, attached)));
    assert.deepEqual(parts.slice(0, 5), [MIXED, TEXT, 'message/rfc822', 'multipart/signed', 'Earlier']);
  });
});

it('removes the signature only for the recipients of the rule, and only from incoming mail', async (t) => {
  const stage = await sendingStage();
  const partner = opensslPartner(bob);
  t.after(() => partner.remove());
  t.after(() => stage.stop());
  const helpdesk = 'help@example.org';
  const buildPasses = (options: object): object[] => [
    { actions: [{ do: 'decrypt' }, { do: 'verify', ...options }] },
  ];
  await stage.publish({
    rules: [
      { name: 'users', when: { recipient: alice }, passes: buildPasses({}) },
      { name: 'others', when: { always: true }, passes: buildPasses({ removeSignature: true }) },
    ],
  });
  const sign = ['cms', '-sign', '-binary', '-outform', 'DER', '-signer', 'cert.pem', '-inkey', 'key.pem'];
  const signed = clearSigned(ENTITY, partner.run(sign, ENTITY));

  const { mails } = await stage.send(buildMessage(signed), [helpdesk, alice], bob, 'outside');
  const messageFor = (address: string): Buffer =>
    (mails.find(({ to }) => to.includes(address)) ?? assert.fail(address)).bytes;
  assert.deepEqual(listParts(messageFor(helpdesk)), [TEXT]);
  assert.equal(listParts(messageFor(alice))[0], 'multipart/signed');
  const signatureStatusFor = (address: string): string =>
    /\bsignature=[\w-]+/.exec(messageFor(address).toString())?.[0] ?? '';
  assert.equal(signatureStatusFor(helpdesk), 'signature=not-verified');
  assert.equal(signatureStatusFor(alice), 'signature=not-verified');

  const outgoing = await stage.send(buildMessage(signed, `From: ${alice}`), [bob]);
  assert.equal(listParts(outgoing.mails[0]!.bytes)[0], 'multipart/signed');
});

it('`removeSignature` needs `decrypt` in the same pass, and log format 5', () => {
  const parse = (...actions: object[]): ReturnType<typeof parseRuleSet> =>
    parseRuleSet({ version: 1, rules: [{ name: 'in', when: { always: true }, passes: [{ actions }] }] });
  const verify = { do: 'verify', removeSignature: true };
  assert.match(JSON.stringify(parse(verify)), /requires 'decrypt'/);
  const parsed = parse({ do: 'decrypt' }, verify);
  assert.ok('ruleSet' in parsed);
  assert.equal(findLogFormat({ kind: 'RuleBookPublished', schema: ruleSetSchemaVersion(parsed.ruleSet) }), 5);
});
