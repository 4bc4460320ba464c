/** What Thunderbird shows of the gateway's S/MIME and OpenPGP messages, for every action, profile and key type. */
import assert from 'node:assert/strict';
import { after, before, beforeEach, describe, it } from 'node:test';
import type { BuiltInProfile } from '#domain/pki/partners/partner.ts';
import type { Action } from '#domain/policy/actions.ts';
import { cli, expectSuccess } from '#test/support/node/admin/cli/cli-run.ts';
import { ENCRYPT, HIDE, OPAQUE, SIGN } from './actions.ts';
import {
  assertIcons,
  assertIncludes,
  assertOffer,
  HIDDEN_SUBJECT,
  type Icons,
  OPENPGP_BOTH,
  OPENPGP_ENCRYPTED,
  OPENPGP_SIGNED,
  PDF,
  SMIME_BOTH,
  SMIME_ENCRYPTED,
  SMIME_SIGNED,
  TEXT,
  textPart,
} from './messages.ts';
import { ALICE } from './stage.ts';
import { PAT, SAM, type ThunderbirdStage, thunderbirdStage } from './thunderbird-stage.ts';

let stage: ThunderbirdStage;

before(async () => {
  stage = await thunderbirdStage();
  await stage.thunderbird.importOpenpgpKey(await stage.createKeys(ALICE, 'openpgp'));
});
beforeEach(() => stage.publishRules());
after(() => stage?.remove());

const sealgate = (...args: string[]): Promise<string> =>
  expectSuccess(cli('--config', stage.gateway.settingsFile)(...args, '--reason', 'test'));

function itDisplaysMessage(name: string, to: string, outgoing: readonly Action[], icons: Icons): void {
  it(`is displayed with the right icons: ${name}`, async (t) => {
    await stage.publishRules({ outgoing });
    assertOffer(await stage.show(t, await stage.sendOut({ to })), icons);
  });
}

describe('S/MIME', () => {
  itDisplaysMessage('signed', SAM, [SIGN], SMIME_SIGNED);
  itDisplaysMessage('signed opaquely', SAM, [OPAQUE], SMIME_SIGNED);
  itDisplaysMessage('encrypted', SAM, [ENCRYPT], SMIME_ENCRYPTED);
  itDisplaysMessage('signed and encrypted', SAM, [SIGN, ENCRYPT], SMIME_BOTH);
  itDisplaysMessage('signed opaquely and encrypted', SAM, [OPAQUE, ENCRYPT], SMIME_BOTH);

  it('has no icon of a valid signature if it was altered after signing', async (t) => {
    await stage.publishRules({ outgoing: [SIGN] });
    const signed = await stage.sendOut({ to: SAM, content: textPart('Pay 4711 euros.') });
    assertIcons(await stage.show(t, signed), SMIME_SIGNED);
    const displayed = await stage.show(t, Buffer.from(signed.toString().replace('Pay 4711', 'Pay 9999')));
    assert.equal(displayed.text, 'Pay 9999 euros.');
    assert.equal(displayed.signature, null);
  });

  for (const [form, content] of [
    ['HTML', undefined],
    ['plain text', textPart(TEXT)],
  ] as const)
    it(`repeats a hidden subject above a body in ${form}`, async (t) => {
      await stage.publishRules({ outgoing: [SIGN, HIDE] });
      const displayed = await stage.show(
        t,
        await stage.sendOut({ to: SAM, subject: HIDDEN_SUBJECT, content }),
      );
      assertIcons(displayed, SMIME_BOTH);
      assert.equal(displayed.subject, '[...]');
      assert.match(displayed.text, new RegExp(`^Subject: ${HIDDEN_SUBJECT}\\s+${TEXT}`));
      assert.deepEqual(displayed.attachments, content ? [] : [PDF]);
    });

  for (const curve of ['P-256', 'P-384'] as const) {
    const name = curve.toLowerCase();
    it(`is readable if it is encrypted to a ${curve} certificate`, async (t) => {
      const to = `${name}@partner.example`;
      await stage.addSmimeUser(to, curve);
      assertOffer(await stage.show(t, await stage.sendOut({ to })), SMIME_BOTH);
    });
  }

  for (const key of ['p-256', 'p-384', 'p-521'])
    it(`is valid if it is signed with a ${key} key`, async (t) => {
      const domain = `${key}.example.org`;
      await stage.gateway.admin.mutate('people.addDomain', { domain, reason: 'test' });
      await sealgate('profiles', 'set', domain, '--key', key);
      assertOffer(await stage.show(t, await stage.sendOut({ from: `alice@${domain}`, to: SAM })), SMIME_BOTH);
    });

  it('warns that the signer is not the sender if it is signed with the domain key', async (t) => {
    await stage.createKeys('example.org', 'smime');
    await stage.publishRules({ outgoing: [{ ...SIGN, as: 'domain' }, ENCRYPT] });
    assertOffer(await stage.show(t, await stage.sendOut({ to: SAM })), {
      ...SMIME_BOTH,
      signature: 'mismatch',
    });
  });
});

describe('S/MIME profile', () => {
  async function addUserWithProfile(profile: BuiltInProfile): Promise<string> {
    const address = `${profile}@partner.example`;
    await stage.addSmimeUser(address);
    await sealgate('certs', 'profile', address, profile);
    return address;
  }

  for (const profile of ['compatible', 'post-quantum', 'energy-market-cbc'] as const)
    it(`${profile} is decrypted, and its signature is valid`, async (t) => {
      const to = await addUserWithProfile(profile);
      assertOffer(await stage.show(t, await stage.sendOut({ to })), SMIME_BOTH);
    });

  // If these fail, Thunderbird may have learnt AES-GCM: update docs/reference/mail-clients.md and the warning.
  for (const profile of ['strong', 'energy-market'] as const)
    it(`${profile} is blank if encrypted, because of AES-GCM, but its signature is valid`, async (t) => {
      const to = await addUserWithProfile(profile);
      const { text, attachments } = await stage.show(t, await stage.sendOut({ to }));
      assert.deepEqual({ text, attachments }, { text: '', attachments: [] });
      await stage.publishRules({ outgoing: [SIGN] });
      assertOffer(await stage.show(t, await stage.sendOut({ to })), SMIME_SIGNED);
    });
});

describe('OpenPGP', () => {
  itDisplaysMessage('signed', PAT, [{ ...SIGN, method: 'openpgp' }], OPENPGP_SIGNED);
  itDisplaysMessage('encrypted', PAT, [ENCRYPT], OPENPGP_ENCRYPTED);
  itDisplaysMessage('signed and encrypted', PAT, [SIGN, ENCRYPT], OPENPGP_BOTH);
  itDisplaysMessage('with a rule that asks for an opaque signature', PAT, [OPAQUE, ENCRYPT], OPENPGP_BOTH);

  it('shows a hidden subject once', async (t) => {
    await stage.publishRules({ outgoing: [SIGN, HIDE] });
    const message = await stage.sendOut({ to: PAT, subject: HIDDEN_SUBJECT });
    assertIncludes(message.toString(), '\r\nSubject: [...]\r\n');
    assertOffer(await stage.show(t, message), OPENPGP_BOTH, HIDDEN_SUBJECT);
  });

  it('is readable if it is encrypted to an RSA key', async (t) => {
    const to = 'rsa@partner.example';
    const gnupg = await stage.addOpenpgpUser(to);
    await stage.thunderbird.importOpenpgpKey(gnupg.run(['--armor', '--export-secret-keys']));
    assertOffer(await stage.show(t, await stage.sendOut({ to })), OPENPGP_BOTH);
  });

  it('warns that the signer is not the sender if it is signed with the domain key', async (t) => {
    await stage.thunderbird.importOpenpgpKey(await stage.createKeys('example.org', 'openpgp'));
    await stage.publishRules({ outgoing: [{ ...SIGN, as: 'domain' }, ENCRYPT] });
    assertOffer(await stage.show(t, await stage.sendOut({ to: PAT })), {
      ...OPENPGP_BOTH,
      signature: 'mismatch',
    });
  });
});
