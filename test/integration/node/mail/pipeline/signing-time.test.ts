/** The signing time and the Date of a message that is signed late, as OpenSSL and GnuPG read them. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import type { SpoolHeader } from '#domain/formats/smtp/envelope.ts';
import { HOUR_MS } from '#domain/kernel/time-units.ts';
import { formatReason } from '#domain/policy/reasons.ts';
import { Gnupg, mustRun } from '#test/support/node/formats/crypto/openpgp/gnupg.ts';
import { alice, type SendingStage, type SendResult, sendingStage } from './sending-stage.ts';

const bob = 'bob@partner.example';
const WRITTEN_AT_MS = Date.now() - 3 * HOUR_MS;
const DATE = new Date(WRITTEN_AT_MS).toUTCString();

let stage: SendingStage;
let gpg: Gnupg;
before(async () => {
  stage = await sendingStage();
  gpg = new Gnupg('gpg');
});
after(async () => {
  gpg?.close();
  await stage?.stop();
});

/** The message has waited in the spool or the quarantine since it was written. */
async function sendLate(
  actions: object[],
  content = 'Content-Type: text/plain\n\nhello\n',
): Promise<SendResult> {
  await stage.publish({ rules: [{ name: 'all', when: { always: true }, passes: [{ actions }] }] });
  const session = { zone: 'inside', listener: 'inside', receivedAtMs: WRITTEN_AT_MS, tls: null };
  const message = `From: ${alice}\nTo: ${bob}\nDate: ${DATE}\nMIME-Version: 1.0\n${content}`;
  return stage.send(message, [bob], alice, 'inside', { session } as Partial<SpoolHeader>);
}

const listValues = (message: Buffer, name: string): string[] =>
  [...message.toString().matchAll(new RegExp(`^${name}: (.*)$`, 'gm'))].map((match) => match[1]!);

const READ_SIGNING_TIME = {
  smime(message: Buffer): number {
    const dump = mustRun('openssl', ['cms', '-cmsout', '-print'], message).toString();
    return Date.parse(/signingTime.*?UTCTIME:(.*? GMT)/s.exec(dump)![1]!);
  },
  openpgp(message: Buffer): number {
    const [signature] = /-----BEGIN PGP SIGNATURE.*END PGP SIGNATURE-----/s.exec(message.toString())!;
    const packets = gpg.mustRun(['--list-packets'], signature).toString();
    return Number(/created (\d+), md5len/.exec(packets)![1]) * 1000;
  },
};

describe('a message that is signed hours after it was written', () => {
  for (const method of ['smime', 'openpgp'] as const)
    it(`has the real time in its ${method} signature, and in both copies of Date`, async () => {
      const startedAtMs = Date.now() - 1000;
      const { mails, mail } = await sendLate([{ do: 'sign', method }]);
      const { bytes } = mails[0]!;
      const signedAtMs = READ_SIGNING_TIME[method](bytes);
      assert.ok(signedAtMs >= startedAtMs && signedAtMs <= Date.now());
      assert.deepEqual(listValues(bytes, 'Date').map(Date.parse), [signedAtMs, signedAtMs]);
      assert.deepEqual(listValues(bytes, 'X-Original-Date'), [DATE, DATE]);
      assert.match(formatReason(mail.outgoing[0]!.note ?? ''), /Date set to the signing time/);
    });

  it('keeps its Date if the gateway does not sign it', async () => {
    const { mails } = await sendLate([{ do: 'sign' }]);
    const signedByClient = mails[0]!.bytes
      .toString()
      .replace(/^.*?(?=^Content-Type: multipart\/signed)/ms, '');
    for (const sent of [
      await sendLate([{ do: 'addHeader', name: 'X-Checked', value: 'yes' }]),
      await sendLate([{ do: 'sign' }], signedByClient),
    ])
      assert.equal(listValues(sent.mails[0]!.bytes, 'Date')[0], DATE);
  });
});
