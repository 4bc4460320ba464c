/** What Thunderbird shows to a recipient without a key: the message that carries a PDF, a webmail notification, TLS. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import type { Action } from '#domain/policy/actions.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { until } from '#test/support/gateway/until.ts';
import { webmailStage } from '#test/support/gateway/webmail-stage.ts';
import { type NextHop, nextHop } from '#test/support/node/mail/send/next-hop.ts';
import { type TestCa, testCa } from '#test/support/node/mail/send/test-ca.ts';
import { ENCRYPT, SIGN } from './actions.ts';
import {
  assertIcons,
  assertOffer,
  formatMessage,
  type Icons,
  NO_ICONS,
  OPENPGP_SIGNED,
  SMIME_SIGNED,
} from './messages.ts';
import { ALICE } from './stage.ts';
import { type ThunderbirdStage, thunderbirdStage } from './thunderbird-stage.ts';

type Method = 'pdf' | 'webmail' | 'tls';

let stage: ThunderbirdStage;
let tlsCa: TestCa;
let tlsServer: NextHop;
let recipientCount = 0;

before(async () => {
  tlsCa = testCa();
  tlsServer = await nextHop({ tls: tlsCa.server('IP:127.0.0.1') });
  const route = {
    domain: 'tls.example',
    host: '127.0.0.1',
    port: tlsServer.port,
    tls: 'verified',
    tlsMethod: true,
  };
  const { gateway } = await webmailStage({ send: { tlsCaFile: tlsCa.caFile, routes: [route] } });
  stage = await thunderbirdStage(gateway);
  await stage.thunderbird.importOpenpgpKey(await stage.createKeys(ALICE, 'openpgp'));
});
after(async () => {
  await stage?.remove();
  await tlsServer?.close();
  tlsCa?.remove();
});

const newRecipient = (): string => `reader${++recipientCount}@no-key.example`;
const encrypt = (method: Method): Action => ({ ...ENCRYPT, methods: [method] });

/** The wizard's rules do not sign for strangers with the built-in CA. */
const SIGNATURES: readonly { name: string; sign?: Action; icons: Icons }[] = [
  { name: "under the wizard's rules", icons: NO_ICONS },
  { name: 'signed with S/MIME', sign: SIGN, icons: SMIME_SIGNED },
  { name: 'signed with OpenPGP', sign: { ...SIGN, method: 'openpgp' }, icons: OPENPGP_SIGNED },
];

describe('the message that carries a PDF', () => {
  for (const { name, sign, icons } of SIGNATURES)
    it(`shows the encrypted PDF and none of the text, ${name}`, async (t) => {
      await stage.publishRules({ choices: { always: true }, outgoing: sign && [sign, encrypt('pdf')] });
      const displayed = await stage.show(t, await stage.sendOut({ to: newRecipient() }));
      assertIcons(displayed, icons);
      assert.equal(displayed.subject, `Encrypted message from ${ALICE}`);
      assert.match(displayed.text, /password/);
      assert.doesNotMatch(displayed.text, /4711/);
      assert.equal(displayed.attachments.length, 1);
      assert.match(displayed.attachments[0].name, /\.pdf$/);
      assert.match(displayed.attachments[0].content.toString('latin1'), /^%PDF-.*\/Encrypt\b.*%%EOF\s*$/s);
    });
});

describe('a webmail notification', () => {
  for (const { name, sign, icons } of SIGNATURES)
    it(`shows the link and none of the text, ${name}`, async (t) => {
      const choices = { always: true, withoutKey: 'webmail-email' } as const;
      await stage.publishRules({ choices, outgoing: sign && [sign, encrypt('webmail')] });
      const displayed = await stage.show(t, await stage.sendOut({ to: newRecipient() }));
      assertIcons(displayed, icons);
      assert.match(displayed.subject, /alice@example\.org/);
      assert.doesNotMatch(displayed.text, /4711/);
      assert.ok(
        displayed.links.some((link) => link.startsWith('https://mail.example.org/m/')),
        String(displayed.links),
      );
      assert.deepEqual(displayed.attachments, []);
    });
});

describe('an ordinary message', () => {
  it("is unchanged under the wizard's rules", async (t) => {
    await stage.publishRules();
    assertOffer(await stage.show(t, await stage.sendOut({ to: newRecipient() })), NO_ICONS);
  });

  it('has a valid signature after verified TLS', async (t) => {
    await stage.publishRules({ outgoing: [SIGN, encrypt('tls')] });
    const to = 'reader@tls.example';
    await submit(stage.gateway.insidePort, {
      from: ALICE,
      to: [to],
      mail: formatMessage({ from: ALICE, to }),
    });
    await until(() => tlsServer.mails.length > 0, 120_000, stage.gateway.output);
    assertOffer(await stage.show(t, tlsServer.mails[0].raw), SMIME_SIGNED);
  });
});
