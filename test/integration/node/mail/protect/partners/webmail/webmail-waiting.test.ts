/**
 * Webmail accounts with a fake clock: invitations to choose a password, reminders, expiry, and what the messenger
 * receives.
 *
 * @story
 */

import assert from 'node:assert/strict';
import type { KeyObject } from 'node:crypto';
import { mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import pino from 'pino';
import { LogError, type LogStatus } from '#consensus/event-log.ts';
import { DEFAULT_PDF_POLICY, type PdfPolicy, pdfPolicySetting } from '#domain/partners/pdf/pdf-policy.ts';
import { currentAccount } from '#domain/partners/webmail/address-accounts.ts';
import { DEFAULT_WEBMAIL_POLICY, webmailPolicySetting } from '#domain/partners/webmail/webmail-policy.ts';
import { webmailServerDecider, webmailServerStream } from '#domain/partners/webmail/webmail-server.ts';
import { type MailDomainCommand, mailDomainDecider, mailDomainStream } from '#domain/users/mail-domain.ts';
import { organisationDecider, organisationStream } from '#domain/users/organisation.ts';
import {
  type ChangePorts,
  publishAccountChanges,
} from '#node/mail/protect/partners/webmail/account-changes.ts';
import { createMailboxHandler } from '#node/mail/protect/partners/webmail/mailbox-requests.ts';
import { closeAccount, listAccounts } from '#node/partners/webmail-accounts/manage-accounts.ts';
import { createPdfKeysClient } from '#node/pki/keys/client.ts';
import type { FetchPort } from '#node/platform/fetch/port.ts';
import { execute } from '#node/storage/ledger/execute.ts';
import type { QueueHeader } from '#node/storage/queue/queue-header.ts';
import {
  exportRawPublicKey,
  importBoxPrivateKey,
  newBoxKey,
  openWithPrivateKey,
} from '#node/storage/spool/sealed-box.ts';
import { openSealedFile } from '#node/storage/spool/sealed-file.ts';
import { ReadModels } from '#projections/read-models.ts';
import { getCurrentAccountForSender } from '#projections/webmail-owners.ts';
import { AT, meta, type ScratchGateway, scratchGateway } from '#test/support/node/pki/ca/scratch-gateway.ts';

const DAY_MS = 86_400_000;
const alice = 'alice@example.org';
let gateway: ScratchGateway;
let pdfKeys: ReturnType<typeof createPdfKeysClient>;
let queueKey: KeyObject;
const models = new ReadModels();
let nowMs = AT;
let isCutOff = false;
let appliedPosition = 0n;
let messengerAccepts = true;
const orders: string[] = [];
let ports: ChangePorts & Parameters<typeof createMailboxHandler>[0];

async function updateModels(): Promise<void> {
  for (const event of (await gateway.events()).slice(Number(appliedPosition))) {
    models.apply(event);
    appliedPosition = event.position;
  }
}

async function setPolicy(change: Partial<PdfPolicy>): Promise<void> {
  const command = { value: { ...DEFAULT_PDF_POLICY, ...change }, at: nowMs };
  await execute(
    gateway.ports.ledger,
    pdfPolicySetting,
    pdfPolicySetting.stream,
    command,
    meta({ atMs: nowMs }),
  );
  await updateModels();
}

before(async () => {
  gateway = await scratchGateway();
  pdfKeys = createPdfKeysClient(gateway.layout);
  queueKey = importBoxPrivateKey(newBoxKey().privateKey);
  mkdirSync(dirname(gateway.layout.queuePublicKey), { recursive: true });
  mkdirSync(gateway.layout.queueReady, { recursive: true });
  writeFileSync(gateway.layout.queuePublicKey, exportRawPublicKey(queueKey));
  const { ledger, keys } = gateway.ports;
  const post: FetchPort['post'] = async ({ headers, body }) => {
    orders.push(`${headers['sealgate-order']} ${Buffer.from(body).toString('utf8')}`);
    return messengerAccepts
      ? ({ kind: 'ok', bytes: new Uint8Array() } as unknown as Awaited<ReturnType<FetchPort['post']>>)
      : { kind: 'refused', detail: 'not now' };
  };
  ports = {
    models,
    keys,
    pdfKeys,
    node: 'gateway-1',
    nowMs: () => nowMs,
    log: pino({ level: 'silent' }),
    layout: gateway.layout,
    hostname: 'gateway.example.org',
    feed: { waitForPosition: updateModels },
    fetch: { post },
    ledger: {
      readStream: ledger.readStream,
      append: async (...args) => {
        if (isCutOff) throw new LogError('no-quorum', 'cut off');
        return ledger.append(...args);
      },
      head: async () => ({ position: appliedPosition, hash: new Uint8Array(32), generation: 1 }),
      status: async () => ({ writable: !isCutOff }) as LogStatus,
      offline: { status: async () => ({ active: false, untilMs: null, changes: 0 }) },
    },
    outbox: {
      has: () => false,
      async record(fact) {
        const { recordFact } = await import('#node/storage/pending/outbox.ts');
        await recordFact(ledger, fact);
        return 'recorded';
      },
    },
    signSystemMail: async (copy) => copy,
    isLeader: async () => true,
    gateways: { mayHaveUnmergedChanges: async () => false },
  };
  const server = { host: 'dmz', port: 8446, fingerprint: 'f', secret: 's', certificate: 'c', key: 'k' };
  const added = { type: 'AddWebmailServer', name: 'dmz', server, at: AT } as const;
  await execute(ledger, webmailServerDecider, webmailServerStream('dmz'), added, meta());
  const policy = { ...DEFAULT_WEBMAIL_POLICY, url: 'https://mail.example.org/' };
  const set = { value: policy, at: AT };
  await execute(ledger, webmailPolicySetting, webmailPolicySetting.stream, set, meta());
  await updateModels();
});
after(async () => {
  pdfKeys.close();
  await gateway.stop();
});

let messageCount = 0;
const requestMailbox = (recipient: string, reset = false, sender = alice) => {
  messageCount += 1;
  return createMailboxHandler(ports)({
    spoolId: `gateway-1.1.MAIL${messageCount}`,
    sender,
    recipient,
    reset,
  });
};

/** What was queued for a mailbox since the last call, each with its follow-up message. */
async function publishedNotices(): Promise<{ isClosed: boolean; email: string }[]> {
  await publishAccountChanges(ports);
  const notices: { isClosed: boolean; email: string }[] = [];
  const folder = gateway.layout.queueReady;
  for (const name of readdirSync(folder)) {
    const file = await openSealedFile<QueueHeader>(join(folder, name), async (box) =>
      openWithPrivateKey(queueKey, box),
    );
    file.close();
    rmSync(join(folder, name));
    const { webmail, then = [], expiresAtMs = 0 } = file.header;
    assert.ok(
      webmail && expiresAtMs >= nowMs + 90 * DAY_MS,
      'it lasts long enough to reach a server that was down for weeks',
    );
    const { record } = webmail.delivery as { record: { isClosed: boolean } };
    const email = then.map((notice) => Buffer.from(notice.mail, 'base64').toString('latin1')).join('');
    notices.push({ isClosed: record.isClosed, email });
  }
  return notices;
}

describe('an external user who must choose a password', () => {
  it('is invited once, is reminded, and the invitation expires', async () => {
    await setPolicy({ selfRegistration: true, portalUrl: 'https://portal.example.org/' });
    const mia = 'mia@client.example';
    const first = await requestMailbox(mia);
    assert.ok(
      first.kind === 'deferred' && first.reason === 'registration' && first.untilMs === nowMs + 14 * DAY_MS,
    );
    assert.equal((await requestMailbox(mia)).kind, 'deferred');
    const [invitation, ...others] = await publishedNotices();
    assert.match(invitation?.email ?? '', /\/welcome\//);
    assert.deepEqual(others, []);
    assert.deepEqual(await publishedNotices(), []);
    nowMs += 3 * DAY_MS;
    assert.match((await publishedNotices())[0]?.email ?? '', /Subject: Reminder/);
    assert.deepEqual(await publishedNotices(), []);
    nowMs += 11 * DAY_MS;
    await publishedNotices();
    assert.equal(currentAccount(models.webmail.listAccounts(mia)).closed?.by, 'gateway');
    // The servers are notified, but the external user gets no email about it.
    assert.deepEqual(await publishedNotices(), [{ isClosed: true, email: '' }]);
    nowMs += 1;
    assert.equal((await requestMailbox(mia)).kind, 'deferred', 'a later message needs a new invitation');
    await publishedNotices();
  });

  it('gets a password from the sender once self-registration is turned off', async () => {
    await setPolicy({});
    const response = await requestMailbox('mia@client.example');
    assert.ok(response.kind === 'ready' && response.isNew && response.sharedBy === alice);
  });

  it('gets one password when the message that caused the invitation is retried', async () => {
    const request = { spoolId: 'gateway-1.1.INVITING', sender: alice, recipient: 'ida@client.example' };
    const retry = () => createMailboxHandler(ports)({ ...request, reset: false });
    await setPolicy({ selfRegistration: true, portalUrl: 'https://portal.example.org/' });
    assert.equal((await retry()).kind, 'deferred');
    await setPolicy({});
    const first = await retry();
    const second = await retry();
    assert.ok(first.kind === 'ready' && first.isNew && second.kind === 'ready');
    assert.equal(second.password, first.password);
  });

  it('gets a password, through the sender, even if the waiting message needs only a code', async () => {
    const request = { sender: alice, recipient: 'una@client.example', reset: false };
    await setPolicy({ selfRegistration: true, portalUrl: 'https://portal.example.org/' });
    await createMailboxHandler(ports)({ ...request, spoolId: 'gateway-1.1.INVITES' });
    const byCode = () =>
      createMailboxHandler(ports)({ ...request, spoolId: 'gateway-1.1.CODE', signIn: ['email'] });
    assert.equal((await byCode()).kind, 'deferred');
    await setPolicy({});
    const response = await byCode();
    assert.ok(response.kind === 'ready' && response.isNew && response.isCodeOnly);
  });
});

describe('the messenger', () => {
  it('gets the password once, and messages wait until it has accepted it', async () => {
    await setPolicy({ delivery: 'messenger', messengerUrl: 'https://sms.example.org/orders' });
    messengerAccepts = false;
    const first = await requestMailbox('noah@client.example');
    assert.ok(first.kind === 'deferred' && first.reason === 'messenger');
    messengerAccepts = true;
    const next = await requestMailbox('noah@client.example');
    assert.ok(next.kind === 'ready' && next.sharedBy === null);
    const ordersBefore = orders.length;
    assert.equal((await requestMailbox('noah@client.example')).kind, 'ready');
    assert.equal(orders.length, ordersBefore);
    assert.match(orders[0] ?? '', /^webmail-account\/noah@client\.example#1 .*"password":"\d{25}"/);
  });
});

describe('while the log is read-only', () => {
  it('messages to known recipients continue, and messages to new ones wait', async () => {
    await setPolicy({});
    await requestMailbox('known@client.example');
    isCutOff = true;
    const known = await requestMailbox('known@client.example');
    const unknown = await requestMailbox('new@client.example');
    isCutOff = false;
    assert.equal(known.kind, 'ready');
    assert.ok(unknown.kind === 'deferred' && unknown.reason === 'quorum');
    assert.equal((await requestMailbox('new@client.example')).kind, 'ready');
  });
});

describe('an external user to whom two organisations write', () => {
  const clerk = 'clerk@town.example';
  const getAccount = (recipient: string, sender: string) =>
    getCurrentAccountForSender(models, recipient, sender);
  const changeDomain = async (domain: string, command: MailDomainCommand): Promise<void> => {
    await execute(gateway.ports.ledger, mailDomainDecider, mailDomainStream(domain), command, meta());
    await updateModels();
  };
  before(async () => {
    await setPolicy({});
    const add = { type: 'AddOrganisation', name: 'town', at: nowMs } as const;
    await execute(gateway.ports.ledger, organisationDecider, organisationStream('town'), add, meta());
    const settings = { enrolAtFirstNeed: false, certificatesPerPerson: 'two', language: 'en' } as const;
    const command = { type: 'AddMailDomain', settings, at: nowMs } as const;
    await changeDomain('example.org', { ...command, domain: 'example.org' });
    await changeDomain('town.example', { ...command, domain: 'town.example', organisation: 'town' });
  });

  it('has an account for each, also if their first messages arrive at the same time', async () => {
    const ida = 'ida.both@client.example';
    const [first, second] = await Promise.all([requestMailbox(ida), requestMailbox(ida, false, clerk)]);
    assert.ok(first.kind === 'ready' && second.kind === 'ready' && first.isNew && second.isNew);
    assert.notEqual(first.record.publicKey, second.record.publicKey);
    await publishedNotices();
    await updateModels();
    const accounts = listAccounts(models, models.webmail.listAccounts(ida));
    assert.equal(accounts.length, 2);
    for (const { isSuperseded } of accounts) assert.equal(isSuperseded, false);
    assert.ok(models.webmail.listAccounts(ida).every(({ isSuperseded }) => !isSuperseded));
  });

  it('keeps the password and the closed account at one organisation when the other resets the password or sends a message', async () => {
    const eva = 'eva.both@client.example';
    const tom = 'tom.both@client.example';
    for (const recipient of [eva, tom]) await requestMailbox(recipient);
    await requestMailbox(eva, false, clerk);
    await requestMailbox(eva, true, clerk);
    assert.deepEqual(
      [alice, clerk].map((sender) => getAccount(eva, sender).password),
      [1, 2],
    );
    await closeAccount(ports, tom, meta());
    await updateModels();
    const closed = getAccount(tom, alice);
    await requestMailbox(tom, false, clerk);
    assert.equal(closed.status, 'closed');
    assert.deepEqual(getAccount(tom, alice), closed);
  });

  it("does not get other senders' messages in the account of a removed domain", async () => {
    const una = 'una.both@client.example';
    await requestMailbox(una, false, clerk);
    await changeDomain('town.example', { type: 'RemoveMailDomain', at: nowMs });
    assert.equal(getAccount(una, alice).status, 'absent');
  });
});
