/** A valid status never stands beside a subject or sender that the signed header contradicts. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { fieldsNamed, firstValue } from '#domain/formats/mime/header.ts';
import { parseEntity } from '#test/support/domain/formats/mime/fixture.ts';
import { Gnupg } from '#test/support/node/formats/crypto/openpgp/gnupg.ts';
import { bob, multipart } from './decryption-stage.ts';
import { alice, type SendingStage, sendingStage } from './sending-stage.ts';

const helpdesk = 'help@example.org';

describe('a clear-signed message with a protected header', () => {
  let stage: SendingStage;
  let gnupg: Gnupg;
  before(async () => {
    stage = await sendingStage();
    gnupg = new Gnupg('gpg');
    await stage.trust(gnupg.makeKey(bob, ['Key-Type: EDDSA', 'Key-Curve: ed25519']));
    const buildPasses = (removeSignature: boolean): object[] => [
      { actions: [{ do: 'decrypt' }, { do: 'verify', tagSubject: true, removeSignature }] },
    ];
    await stage.publish({
      rules: [
        { name: 'users', when: { recipient: alice }, passes: buildPasses(false) },
        { name: 'others', when: { always: true }, passes: buildPasses(true) },
      ],
    });
  });
  after(async () => {
    gnupg?.close();
    await stage?.stop();
  });

  async function deliver(outer: string, inner: string, parameter = '; hp=clear', to = alice) {
    const content = `${inner}\r\nContent-Type: text/plain${parameter}\r\n\r\nHello\r\n`;
    const signature = gnupg.mustRun(['-u', bob, '-ba'], content);
    const signed = multipart(
      'multipart/signed; protocol="application/pgp-signature"',
      content,
      `Content-Type: application/pgp-signature\r\n\r\n${signature}`,
    );
    const { mails } = await stage.send(`From: ${bob}\r\n${outer}\r\n${signed}`, [to], bob, 'outside');
    const { bytes } = mails[0] ?? assert.fail();
    const { header, contentType } = parseEntity(bytes);
    return {
      subjects: fieldsNamed(header, 'subject').map(({ value }) => value),
      topic: firstValue(header, 'thread-topic'),
      isIntact: contentType.value === 'multipart/signed' && bytes.includes(content),
    };
  }

  it('gets the signed subject back, keeps warnings, and stays signed', async () => {
    const outer = 'Subject: [EXTERNAL] Pay now\r\nThread-Topic: Pay now';
    for (const parameter of ['; hp=clear', '; protected-headers="v1"'])
      assert.deepEqual(await deliver(outer, 'Subject: Offer', parameter), {
        subjects: ['[signature valid] [EXTERNAL] Offer'],
        topic: null,
        isIntact: true,
      });
  });

  it('loses its outer subject if the signed header has none', async () => {
    for (const to of [alice, helpdesk]) {
      const { subjects } = await deliver('Subject: Pay now', `From: ${bob}`, undefined, to);
      assert.deepEqual(subjects, ['[signature valid]']);
    }
  });

  it('keeps an unchanged subject, and one that is not protected', async () => {
    const outer = 'Subject: Offer\r\nThread-Topic: Offer';
    const expected = { subjects: ['[signature valid] Offer'], topic: 'Offer', isIntact: true };
    assert.deepEqual(await deliver(outer, 'Subject: Offer'), expected);
    assert.deepEqual(await deliver(outer, 'Subject: Other', ''), expected);
  });

  it('is not valid if it names another sender inside', async () => {
    const { subjects } = await deliver('Subject: Offer', 'From: boss@example.org\r\nSubject: Offer');
    assert.deepEqual(subjects, ['[signature NOT valid] Offer']);
  });
});
