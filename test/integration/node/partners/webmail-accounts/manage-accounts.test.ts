/**
 * Webmail accounts with the real event log and the real `keys` process: creating, resetting passwords, closing and reopening.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { foldStream } from '#domain/kernel/decider.ts';
import {
  type WebmailAccount,
  webmailAccountDecider,
  webmailAccountStream,
} from '#domain/partners/webmail/webmail-account.ts';
import { decryptWithPassword } from '#node/formats/crypto/password-lock.ts';
import {
  closeAccount,
  listAccounts,
  loadAccountHistory,
  reopenAccount,
  resetAccount,
} from '#node/partners/webmail-accounts/manage-accounts.ts';
import { openAccount } from '#node/partners/webmail-accounts/new-password.ts';
import { createPdfKeysClient } from '#node/pki/keys/client.ts';
import { ReadModels } from '#projections/read-models.ts';
import { meta, type ScratchGateway, scratchGateway } from '#test/support/node/pki/ca/scratch-gateway.ts';

const PASSWORD_FORM = { form: 'digits', bits: 80 } as const;
let gateway: ScratchGateway;
let pdfKeys: ReturnType<typeof createPdfKeysClient>;
before(async () => {
  gateway = await scratchGateway();
  pdfKeys = createPdfKeysClient(gateway.layout);
});
after(async () => {
  pdfKeys.close();
  await gateway.stop();
});

const ports = () => ({ ...gateway.ports, models: new ReadModels() });
let requestCount = 0;
const asActor = () => {
  requestCount += 1;
  const origin = { requestId: `request ${requestCount}`, actor: 'operator/olga', reason: 'the user called' };
  return meta({ ...origin, atMs: Date.now() });
};
const createAccount = (address: string, spoolId = 'gw.1.a'): Promise<WebmailAccount> => {
  const message = { spoolId, sender: 'alice@example.org', invitedUntil: null };
  return openAccount(ports(), { address, suffix: '' }, PASSWORD_FORM, message, {
    ...asActor(),
    requestId: `webmail|${spoolId}|${address}`,
  });
};
const loadAccount = async (address: string): Promise<WebmailAccount> =>
  foldStream(webmailAccountDecider, await gateway.ports.ledger.readStream(webmailAccountStream(address)));
const unlockWithPassword = async (address: string, password: string): Promise<Buffer | null> => {
  const { lock } = await loadAccount(address);
  return lock && decryptWithPassword(password, lock);
};

describe('a webmail account', () => {
  it('is created once if two gateways create it at the same time', async () => {
    const accounts = await Promise.all([
      createAccount('two@client.example', 'gw1.1.a'),
      createAccount('two@client.example', 'gw2.1.b'),
    ]);
    assert.equal(accounts[0].publicKey, accounts[1].publicKey);
    assert.equal((await loadAccount('two@client.example')).version, 1);
  });

  it('gets a new password at a reset, and keeps its key', async () => {
    const address = 'mia@client.example';
    const { password: version } = await createAccount(address);
    const first = await pdfKeys.webmailPassword({ stream: webmailAccountStream(address), version });
    const key = await unlockWithPassword(address, first);
    const reset = await resetAccount(ports(), address, PASSWORD_FORM, asActor());
    assert.ok(reset.kind === 'done' && reset.password !== first);
    assert.equal(await unlockWithPassword(address, first), null);
    assert.deepEqual(await unlockWithPassword(address, reset.password), key);
  });

  it('gets only one new password if the reset request is repeated', async () => {
    const address = 'once@client.example';
    await createAccount(address);
    const request = asActor();
    const first = await resetAccount(ports(), address, PASSWORD_FORM, request);
    assert.deepEqual(await resetAccount(ports(), address, PASSWORD_FORM, request), first);
    assert.equal((await loadAccount(address)).version, 2);
  });

  it('is closed, and reopened with the same key', async () => {
    const address = 'back@client.example';
    const { publicKey } = await createAccount(address);
    assert.deepEqual(await reopenAccount(ports(), address, PASSWORD_FORM, asActor()), {
      kind: 'refused',
      refusal: 'already-open',
    });
    assert.deepEqual(await closeAccount(ports(), address, asActor()), { kind: 'done' });
    assert.equal((await resetAccount(ports(), address, PASSWORD_FORM, asActor())).kind, 'refused');
    const reopened = await reopenAccount(ports(), address, PASSWORD_FORM, asActor());
    assert.ok(reopened.kind === 'done' && (await unlockWithPassword(address, reopened.password)));
    assert.equal((await loadAccount(address)).publicKey, publicKey);
    const history = await loadAccountHistory(ports(), address);
    assert.deepEqual(
      history.map(({ kind }) => kind),
      ['WebmailAccountOpened', 'WebmailAccountClosed', 'WebmailAccountReopened', 'WebmailPasswordReset'],
    );
    assert.equal(history[1]?.actor, 'operator/olga');
    assert.equal(history[1]?.reason, 'the user called');
  });

  it('is created afresh if the same message is processed again after it was closed', async () => {
    const address = 'next@client.example';
    const { publicKey } = await createAccount(address);
    await closeAccount(ports(), address, asActor());
    const next = await createAccount(address);
    assert.equal(next.status, 'open');
    assert.notEqual(next.publicKey, publicKey);
  });

  it('is listed with its state', async () => {
    const accounts = await Promise.all(
      ['mia', 'back', 'two'].map((name) => loadAccount(`${name}@client.example`)),
    );
    await closeAccount(ports(), 'two@client.example', asActor());
    const rows = listAccounts(new ReadModels(), [
      ...accounts.slice(0, 2),
      await loadAccount('two@client.example'),
    ]);
    assert.deepEqual(rows.map(({ state }) => state).sort(), ['closed', 'told', 'told']);
  });

  it('cannot be reset, reopened or closed if it does not exist', async () => {
    const refused = { kind: 'refused', refusal: 'unknown' };
    assert.deepEqual(await resetAccount(ports(), 'nobody@client.example', PASSWORD_FORM, asActor()), refused);
    assert.deepEqual(
      await reopenAccount(ports(), 'nobody@client.example', PASSWORD_FORM, asActor()),
      refused,
    );
    assert.deepEqual(await closeAccount(ports(), 'nobody@client.example', asActor()), refused);
    assert.deepEqual(await loadAccountHistory(ports(), 'nobody@client.example'), []);
  });
});
