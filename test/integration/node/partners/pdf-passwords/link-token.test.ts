/** The links in PDF messages are bound to a purpose, encrypted, and expire. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { openLink, sealLink } from '#node/partners/pdf-passwords/link-token.ts';
import { AT, type ScratchGateway, scratchGateway } from '#test/support/node/pki/ca/scratch-gateway.ts';

let gateway: ScratchGateway;
before(async () => {
  gateway = await scratchGateway();
});
after(() => gateway.stop());

const link = {
  sender: 'alice@example.org',
  recipient: 'bob@partner.example',
  writer: 'alice@example.org',
  messageId: '<1@example.org>',
  subject: 'Grüße 🎉',
  spoolId: 'gw.1.a',
  sentAtMs: AT - 1000,
  expiresAtMs: AT + 1000,
};

describe('a link', () => {
  it('survives a round trip, and does not reveal its addresses', async () => {
    const token = await sealLink(gateway.ports.keys, 'pdf-reply', link);
    assert.match(token, /^[\w-]+$/);
    const bytes = Buffer.from(token, 'base64url').toString('latin1');
    assert.ok(!bytes.includes('alice'));
    assert.ok(!bytes.includes('partner'));
    const decrypted = await openLink(gateway.ports.keys, 'pdf-reply', token, AT);
    assert.deepEqual(decrypted, { link: { v: 1, ...link }, expired: false });
  });
  it('is reported as expired from its expiry time on, and is invalid if it is forged, modified or for another purpose', async () => {
    const { keys } = gateway.ports;
    const token = await sealLink(keys, 'pdf-reply', link);
    const modified = `${token.slice(0, 40)}${token[40] === 'A' ? 'B' : 'A'}${token.slice(41)}`;
    assert.equal((await openLink(keys, 'pdf-reply', token, AT + 1000))?.expired, true);
    assert.equal(await openLink(keys, 'pdf-invitation', token, AT), null);
    for (const invalid of [modified, '', 'x', token.slice(0, -4), 'A'.repeat(400), '../../etc/passwd']) {
      assert.equal(await openLink(keys, 'pdf-reply', invalid, AT), null, invalid);
    }
  });
  it('carries its details without a field that an earlier release would reject', async () => {
    const { keys } = gateway.ports;
    const details = { password: 2, name: 'Bob Weber', to: ['office@example.org'] };
    const token = await sealLink(keys, 'pdf-reply', { ...link, details, subject: '法'.repeat(500) });
    const decrypted = (await openLink(keys, 'pdf-reply', token, AT))?.link;
    assert.deepEqual(decrypted?.details, details);
    assert.equal(decrypted?.spoolId, link.spoolId);
    const stored = JSON.parse(Buffer.from(await keys.openToken({ purpose: 'pdf-reply', token })).toString());
    assert.deepEqual(Object.keys(stored), ['v', ...Object.keys(link)]);
    assert.ok(token.length < 2000, `${token.length}`);
  });
  it('stays short, however long the subject is', async () => {
    const token = await sealLink(gateway.ports.keys, 'pdf-reply', { ...link, subject: 'long '.repeat(500) });
    assert.ok(token.length < 1500, `${token.length}`);
  });
});
