/** The mailbox for a PDF password is the same on every gateway, differs per password, and opens only with that password. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { decryptWithPassword } from '#node/formats/crypto/password-lock.ts';
import { PdfMailboxes } from '#node/pki/keys/process/pdf-mailboxes.ts';
import { exportRawPublicKey, importBoxPrivateKey } from '#node/storage/spool/sealed-box.ts';

const STREAM = 'pdf-pair/alice@example.org/bob@partner.example';
const createMailboxes = (dataKey = 1): PdfMailboxes =>
  new PdfMailboxes(
    {
      open: async (_, version) => ({
        password: `1234 ${version}`,
        isGenerated: true,
        subject: 'partner/bob',
      }),
    },
    { getDataKey: async () => Buffer.alloc(32, dataKey) },
    { getNameKey: async () => Buffer.alloc(32, 2) },
  );

describe('the mailbox of a PDF password', () => {
  it('is the same on each gateway, and opens with the password', async () => {
    const [first, second] = await Promise.all([
      createMailboxes().getMailbox(STREAM, 1),
      createMailboxes().getMailbox(STREAM, 1),
    ]);
    assert.equal(first.name, second.name);
    assert.match(first.name, /^[0-9a-f]{32}$/);
    assert.deepEqual(first.publicKey, second.publicKey);
    const key = await decryptWithPassword('12341', first.lock);
    assert.deepEqual(key && exportRawPublicKey(importBoxPrivateKey(key)), first.publicKey);
    assert.equal(await decryptWithPassword('12342', first.lock), null);
  });

  it('differs for the next password, and for an external user who was erased and has returned', async () => {
    const first = await createMailboxes().getMailbox(STREAM, 1);
    const next = await createMailboxes().getMailbox(STREAM, 2);
    assert.notEqual(next.name, first.name);
    assert.notDeepEqual(next.publicKey, first.publicKey);
    assert.notDeepEqual((await createMailboxes(3).getMailbox(STREAM, 1)).publicKey, first.publicKey);
  });
});
