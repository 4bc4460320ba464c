/** An encrypted mail for several of our people is opened once for those with the same keys, and never with the keys of another. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { ClassifiedMail } from '#domain/mail/line.ts';
import { octetsOf } from '#domain/mime/octets.ts';
import { wholeOf } from '#node/crypto/cms/content.ts';
import { envelop } from '#node/crypto/cms/envelope.ts';
import type { UnwrapPort } from '#node/crypto/cms/recipient-match.ts';
import type { FactsAnswer } from '#node/protect/line/facts.ts';
import { entityOf } from '#node/protect/line/layer.ts';
import type { LinePorts } from '#node/protect/line/line-ports.ts';
import { openMail } from '#node/protect/line/open.ts';
import { contentOf, MAIL } from '../crypto/cms/messages.ts';
import { People } from '../crypto/cms/people.ts';
import { mailOf, pkcs7 } from './opening-stage.ts';

const people = new People();

describe('a mail that is encrypted to the key of a mail domain', () => {
  it('is decrypted once for all who have that key, and stays closed for the others', async () => {
    const [domain, other] = [people.person('p-256'), people.person('x25519')];
    const recipient = {
      certificate: domain.certificate,
      transport: 'rsa-pkcs1',
      namedBy: 'issuer-and-serial',
    } as const;
    const cms = wholeOf(envelop(contentOf(MAIL), { recipients: [recipient], algorithm: 'aes-256-gcm' }));
    const given = entityOf(octetsOf(Buffer.from(mailOf(pkcs7(cms)))));
    const mail = {
      ...given,
      header: { session: { receivedAtMs: 0 } },
      facts: { zone: 'outside' },
      from: null,
    };
    const recipients = [[domain], [], [other], [domain], [], [domain]].map((own, n) => ({
      ...{ address: `person-${n}@example.org`, isOurs: true, decryptOpenPgp: [] },
      decryptCertificates: own.map(({ name, certificate }) => ({
        keyId: name,
        certificate: certificate.der,
      })),
    }));
    let uses = 0;
    const deriveSharedSecret: UnwrapPort['deriveSharedSecret'] = (asked) => {
      uses += 1;
      return people.port.deriveSharedSecret(asked);
    };
    const ports = { settings: { layout: { scratch: people.folder } }, keys: { deriveSharedSecret } };
    const { versions } = await openMail(
      mail as unknown as ClassifiedMail,
      { recipients } as unknown as FactsAnswer,
      () => ({}),
      ports as unknown as LinePorts,
    );
    assert.deepEqual(
      [...versions.values()].map(({ opened }) => opened),
      [true, false, false, true, false, true],
    );
    assert.equal(uses, 1);
  });
});
