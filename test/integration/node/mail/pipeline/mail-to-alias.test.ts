/** Senders encrypt to the key that they know, also when they write to an alias. */
import assert from 'node:assert/strict';
import { after, before, it } from 'node:test';
import { createMessage, encrypt, readKey } from 'openpgp';
import { idKey } from '#domain/users/aliases.ts';
import { userListDecider, userListStream } from '#domain/users/user-list.ts';
import { listDecryptionOpenPgpKeys } from '#node/pki/keyring/own-keys.ts';
import { execute } from '#node/storage/ledger/execute.ts';
import { meta } from '#test/support/node/pki/ca/scratch-gateway.ts';
import { alice, type SendingStage, sendingStage } from './sending-stage.ts';

const bob = 'bob@partner.example';
let stage: SendingStage;
let armour: string;

const publish = (action: object): Promise<void> =>
  stage.publish({ rules: [{ name: 'all', when: { always: true }, passes: [{ actions: [action] }] }] });

async function importList(list: string, also: string[], source: object = {}): Promise<void> {
  const set = [{ name: alice, also, attributes: {}, groups: [] }];
  const change = { list, kind: 'people', version: 0, set, gone: [], size: 1, losing: 0, ...source };
  const command = { type: 'ImportUserList', ...change, confirmed: true, at: Date.now() };
  await execute(stage.gateway.ports.ledger, userListDecider, userListStream(list), command, meta());
  await stage.refresh();
}

async function isDecryptedFor(to: string): Promise<boolean> {
  const { mails } = await stage.send(`From: ${bob}\nTo: ${to}\n\n${armour}`, [to], bob, 'outside');
  assert.equal(mails.length, 1);
  // The second alternative is the same text in base64.
  return /the results|dGhlIHJlc3VsdHM/.test(mails[0].bytes.toString());
}

before(async () => {
  stage = await sendingStage();
  await publish({ do: 'sign', method: 'openpgp' });
  await stage.send(`From: ${alice}\nTo: ${bob}\n\nhello\n`, [bob]);
  const [{ publicKey }] = listDecryptionOpenPgpKeys(stage.models, alice);
  const message = await createMessage({ text: 'the results' });
  armour = await encrypt({ message, encryptionKeys: await readKey({ binaryKey: publicKey }) });
  await publish({ do: 'decrypt' });
  await importList('directory', ['a.smith@example.org', idKey('1')], { directory: 'ldap' });
  await importList('file', ['reception@example.org']);
});
after(() => stage?.stop());

it("decrypts with the owner's key if a synchronised directory has the alias", async () => {
  assert.ok(await isDecryptedFor('a.smith@example.org'));
});

it('does not decrypt for a colleague, or for an alias from a file, which may have changed hands', async () => {
  for (const to of ['carol@example.org', 'reception@example.org'])
    assert.equal(await isDecryptedFor(to), false, to);
});
