/**
 * The profile of the German energy market: a message uses exactly the required algorithms, or is not sent.
 *
 * @story
 */

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { toBase64Url } from '#domain/kernel/canonical-json.ts';
import { type ProfileName, partnerDecider, partnerStream } from '#domain/pki/partners/partner.ts';
import { formatReason } from '#domain/policy/reasons.ts';
import { findProfileCapabilities } from '#node/formats/crypto/cms/sending-profiles.ts';
import { execute } from '#node/storage/ledger/execute.ts';
import { type OpensslPartner, opensslPartner } from '#test/support/gateway/openssl.ts';
import { Gnupg } from '#test/support/node/formats/crypto/openpgp/gnupg.ts';
import { meta } from '#test/support/node/pki/ca/scratch-gateway.ts';
import { alice, type SendingStage, type SendResult, sendingStage } from './sending-stage.ts';

const market = 'edi@stadtwerk.example';
const MESSAGE = `From: ${alice}\nTo: ${market}\nSubject: MSCONS\nContent-Type: text/plain\n\nUNA:+.? '\n`;
const createRuleSet = (encrypt: object) => ({
  rules: [
    {
      name: 'market',
      when: { always: true },
      passes: [{ actions: [{ do: 'sign' }, { do: 'encrypt', ...encrypt }] }],
    },
  ],
});

describe('the energy market profile', () => {
  let stage: SendingStage;
  let partner: OpensslPartner;
  before(async () => {
    stage = await sendingStage();
    partner = opensslPartner(market);
    await stage.importCertificate(partner.certificate);
    await stage.publish(createRuleSet({ methods: ['smime', 'openpgp'], otherwise: 'clear' }));
  });
  after(async () => {
    partner?.remove();
    await stage?.stop();
  });

  async function chooseProfile(target: string, profile: ProfileName): Promise<void> {
    const capabilities = (findProfileCapabilities(profile) ?? assert.fail(profile)).map(
      ({ oid, parameters }) => ({
        oid,
        parameters: parameters && toBase64Url(parameters),
      }),
    );
    const command = {
      type: 'ChooseProfile',
      address: target,
      profile,
      capabilities,
      at: Date.now(),
    } as const;
    await execute(stage.gateway.ports.ledger, partnerDecider, partnerStream(target), command, meta());
    await stage.refresh();
  }

  /** Every algorithm and parameter that `openssl cms -cmsout -print` shows in the envelope and the inner signature. */
  function getAlgorithms(result: SendResult): string[] {
    const [delivered] = result.mails;
    assert.ok(delivered, JSON.stringify(result.mail.bounced));
    const print = (message: Buffer): string =>
      partner.run(['cms', '-cmsout', '-print', '-noout'], message).toString();
    const inside = partner.run(
      ['cms', '-decrypt', '-inkey', 'key.pem', '-recip', 'cert.pem'],
      delivered.bytes,
    );
    // The signed attributes between the digest and the signature list our capabilities.
    const signer = print(inside)
      .replace(/^[\s\S]*signerInfos/, '')
      .replace(/signedAttrs[\s\S]*(?=signatureAlgorithm)/, '');
    const parseAlgorithmNames = (text: string): string[] =>
      [...text.matchAll(/lgorithm: *([\w-]+) \(|OBJECT +:([a-z][\w-]+)/g)].map(
        ([, first, second]) => first ?? second!,
      );
    return [...parseAlgorithmNames(print(delivered.bytes)), 'signed', ...parseAlgorithmNames(signer)].filter(
      (name) => !name.endsWith('Name'),
    );
  }

  const OAEP = ['rsaesOaep', 'sha256', 'mgf1', 'sha256'];
  const SIGNED = ['signed', 'sha256', 'rsassaPss', 'sha256', 'mgf1', 'sha256'];

  it('sets the content, key transport and signature algorithms for a whole domain', async () => {
    await chooseProfile('stadtwerk.example', 'energy-market');
    assert.deepEqual(getAlgorithms(await stage.send(MESSAGE, [market])), [...OAEP, 'aes-128-gcm', ...SIGNED]);
  });

  it('can be overridden for one address', async () => {
    await chooseProfile(market, 'energy-market-cbc');
    assert.deepEqual(getAlgorithms(await stage.send(MESSAGE, [market])), [...OAEP, 'aes-256-cbc', ...SIGNED]);
  });

  it('bounces a message that cannot comply, whatever the rule says', async () => {
    const second = 'other@stadtwerk.example';
    const gpg = new Gnupg('gpg');
    try {
      await stage.trust(
        gpg.makeKey(second, [
          'Key-Type: EDDSA',
          'Key-Curve: ed25519',
          'Subkey-Type: ECDH',
          'Subkey-Curve: cv25519',
        ]),
      );
    } finally {
      gpg.close();
    }
    const expectBounce = async (): Promise<string> => {
      const { mails, mail } = await stage.send(MESSAGE.replaceAll(market, second), [second]);
      assert.deepEqual(mails, []);
      assert.equal(mail.bounced[0]?.failure, 'recipient-key-missing');
      return mail.plans[0]!.reasons.map(formatReason).join('\n');
    };
    assert.match(
      await expectBounce(),
      /OpenPGP not possible: the profile energy-market allows S\/MIME only[\s\S]*not sent unencrypted/,
    );
    const key = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes', '-keyout', 'ec.key'];
    partner.file('ec', readFileSync(join(partner.folder, 'config'), 'utf8').replace(market, second));
    partner.run(['req', '-x509', ...key, '-out', 'ec.pem', '-config', 'ec']);
    await stage.importCertificate(readFileSync(join(partner.folder, 'ec.pem')));
    assert.match(
      await expectBounce(),
      /S\/MIME not possible: the profile energy-market requires a certificate with an RSA key/,
    );
  });
});
