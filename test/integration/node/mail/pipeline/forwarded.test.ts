/** A message that a rule also sends to other recipients. */
import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { after, before, describe, it } from 'node:test';
import type { FactsResponse } from '#node/mail/pipeline/contracts/facts.ts';
import type { PipelinePorts } from '#node/mail/pipeline/contracts/ports.ts';
import type { RewrittenMail } from '#node/mail/pipeline/contracts/rewritten-mail.ts';
import { protectMessage } from '#node/mail/pipeline/protect/protect.ts';
import { type OpensslPartner, opensslPartner } from '#test/support/gateway/openssl.ts';
import { alice, type SendingStage, sendingStage } from './sending-stage.ts';

const bob = 'bob@partner.example';
const forwardTarget = 'far@partner.example';

let stage: SendingStage;
const partners = new Map<string, OpensslPartner>();
before(async () => {
  stage = await sendingStage();
  for (const address of [bob, forwardTarget]) {
    const partner = opensslPartner(address);
    partners.set(address, partner);
    await stage.importCertificate(partner.certificate);
  }
});
after(async () => {
  for (const partner of partners.values()) partner.remove();
  await stage?.stop();
});

describe('a forwarded message', () => {
  it('is encrypted as the rule says if it comes from outside, unless all of it is already encrypted', async () => {
    const encrypt = { do: 'encrypt', methods: ['smime'], otherwise: 'clear' };
    const passes = [{ actions: [encrypt, { do: 'forward', to: [forwardTarget] }] }];
    await stage.publish({ rules: [{ name: 'x', when: { always: true }, passes }] });
    const forwardAndRead = async (entity: string): Promise<string> => {
      const { mails } = await stage.send(`From: ${bob}\nSubject: x\n${entity}`, [alice], bob, 'outside');
      return (mails.find((copy) => copy.to === forwardTarget) ?? assert.fail()).bytes.toString();
    };
    const fullyEncrypted = partners.get(bob)!.run(['cms', '-encrypt', '-aes256', 'cert.pem'], 'x').toString();
    const partlyEncrypted = `Content-Type: multipart/mixed; boundary=b\n\n--b\n\nreadable text\n--b\n${fullyEncrypted}\n--b--\n`;
    assert.doesNotMatch(await forwardAndRead(partlyEncrypted), /readable text/);
    assert.ok(
      (await forwardAndRead(fullyEncrypted)).includes(fullyEncrypted.trim().split('\n').at(-2)!.trim()),
    );
  });

  it('is quarantined for its original recipient too if the key of a forwarding target is withdrawn during encryption', async () => {
    const encrypt = { do: 'encrypt', methods: ['smime'], otherwise: 'back-to-sender' };
    const forward = { do: 'forward', to: [forwardTarget] };
    await stage.publish({
      rules: [{ name: 'x', when: { always: true }, passes: [{ actions: [encrypt, forward] }] }],
    });
    const { mails, mail } = await stage.send(`From: ${alice}\nTo: ${bob}\nSubject: x\n\nhello\n`, [bob]);
    assert.deepEqual(
      mails.map(({ to }) => to),
      [bob, forwardTarget],
    );
    const recipientFacts = (address: string, certificate: Buffer | null) => ({
      address,
      isInternal: false,
      certificate,
      capabilities: null,
    });
    const facts = {
      recipients: [
        recipientFacts(bob, new X509Certificate(partners.get(bob)!.certificate).raw),
        recipientFacts(forwardTarget, null),
      ],
    };
    const ports = { settings: { hostname: 'gw.example' }, progressEntries: new Set() };
    const result = await protectMessage(
      mail as unknown as RewrittenMail,
      facts as unknown as FactsResponse,
      new Set(),
      ports as unknown as PipelinePorts,
    );
    assert.deepEqual(result.outgoing, []);
    assert.deepEqual(result.bounced, []);
    assert.deepEqual(
      result.quarantined.map(({ recipient }) => recipient.address),
      [bob],
    );
    assert.match(result.quarantined[0]!.reason, /far@partner\.example/);
  });
});
