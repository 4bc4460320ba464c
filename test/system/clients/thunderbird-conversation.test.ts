/** A first message, its reply and the next message under the wizard's rules, as Thunderbird shows them. */
import assert from 'node:assert/strict';
import { after, before, describe, it, type TestContext } from 'node:test';
import { HOUR_MS } from '#domain/kernel/time-units.ts';
import type { Technology } from '#test/support/clients/draft.ts';
import {
  assertIcons,
  assertIncludes,
  assertOffer,
  assertStatus,
  NO_ICONS,
  OPENPGP_BOTH,
  PDF,
  SMIME_BOTH,
  SUBJECT,
  TEXT,
} from './messages.ts';
import { PAT, SAM, type ThunderbirdStage, thunderbirdStage } from './thunderbird-stage.ts';

let stage: ThunderbirdStage;

before(async () => {
  stage = await thunderbirdStage();
});
after(() => stage?.remove());

/** Replies to the displayed message, signed and encrypted, and checks what its author sees. */
async function assertReplyArrives(
  t: TestContext,
  from: string,
  to: string,
  technology: Technology,
): Promise<void> {
  const reply = {
    port: stage.gateway.outsidePort,
    from,
    html: '<p>Einverstanden, grüß Gott.</p>',
    attachments: [PDF],
  };
  const delivered = await stage.nextMessage(to, () =>
    stage.thunderbird.reply({ ...reply, technology, sign: true, encrypt: true }),
  );
  assertStatus(delivered, 'decrypted-verified');
  const displayed = await stage.show(t, delivered);
  assertIcons(displayed, NO_ICONS);
  assert.equal(displayed.subject, `Re: ${SUBJECT}`);
  assertIncludes(displayed.text, 'Einverstanden, grüß Gott.');
  assertIncludes(displayed.text, TEXT);
  assert.deepEqual(
    displayed.attachments.filter(({ name }) => !name.startsWith('OpenPGP_0x')),
    [PDF],
  );
}

describe('S/MIME', () => {
  it('a first message is valid, and brings the certificate for the reply', async (t) => {
    const from = 'anna@example.org';
    assertOffer(await stage.show(t, await stage.sendOut({ from, to: SAM })), SMIME_BOTH);
    await assertReplyArrives(t, SAM, from, 'S/MIME');
    // By now the gateway knows which algorithms Thunderbird announces.
    assertOffer(await stage.show(t, await stage.sendOut({ from, to: SAM })), SMIME_BOTH);
  });

  it('a message that reaches the gateway two hours late is valid', async (t) => {
    const date = new Date(Date.now() - 2 * HOUR_MS);
    assertOffer(await stage.show(t, await stage.sendOut({ to: SAM, date })), SMIME_BOTH);
  });
});

describe('OpenPGP', () => {
  it('a first message brings the key that verifies it and encrypts the reply', async (t) => {
    const from = 'ben@example.org';
    const first = await stage.sendOut({ from, to: PAT });
    const displayed = await stage.show(t, first);
    assertOffer(displayed, { ...OPENPGP_BOTH, signature: 'unknown' });
    assert.equal(displayed.offersKey, true);
    await stage.thunderbird.acceptOfferedKey();
    assertOffer(await stage.show(t, first), OPENPGP_BOTH);
    await assertReplyArrives(t, PAT, from, 'OpenPGP');
    assertOffer(await stage.show(t, await stage.sendOut({ from, to: PAT })), OPENPGP_BOTH);
  });

  it('a message that reaches the gateway two hours late is valid', async (t) => {
    const from = 'cleo@example.org';
    await stage.thunderbird.importOpenpgpKey(await stage.createKeys(from, 'openpgp'));
    const date = new Date(Date.now() - 2 * HOUR_MS);
    assertOffer(await stage.show(t, await stage.sendOut({ from, to: PAT, date })), OPENPGP_BOTH);
  });
});
