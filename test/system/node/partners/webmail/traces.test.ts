/**
 * Once an external user has signed out, nothing that the user read, wrote or typed remains on a webmail server: not on disk,
 * in the log or in process memory. All processes are real, and the message is delivered as a gateway would deliver it.
 */
import assert from 'node:assert/strict';
import { connect } from 'node:net';
import { after, before, it } from 'node:test';
import type { MessageHeader } from '#domain/partners/webmail/message-header.ts';
import { encryptWithPassword } from '#node/formats/crypto/password-lock.ts';
import { openWebmailConnection } from '#node/mail/send/connections/webmail-connection.ts';
import { NO_REQUIREMENT } from '#node/mail/smtp-client/tls/tls-requirement.ts';
import { deriveMailboxName } from '#node/partners/webmail/front-end/visitor.ts';
import type { Delivery } from '#node/partners/webmail/protocol/delivery.ts';
import { parsePairingToken } from '#node/partners/webmail/protocol/pairing-token.ts';
import { createTlsIdentity } from '#node/pki/tls/tls-identity.ts';
import type { WebmailRoute } from '#node/storage/queue/webmail-state.ts';
import { newBoxKey } from '#node/storage/spool/sealed-box.ts';
import { Sealer } from '#node/storage/spool/sealed-file.ts';
import { filledForm } from '#test/support/gateway/compose-form.ts';
import { until } from '#test/support/gateway/until.ts';
import { type WebmailServer, webmailServer } from '#test/support/gateway/webmail-server.ts';
import { visitorAt } from '#test/support/gateway/webmail-stage.ts';
import {
  settingsNamed,
  type TestCourier,
  testCourier,
} from '#test/support/node/partners/webmail/link-stage.ts';
import { mailboxRecord } from '#test/support/node/partners/webmail/store-folder.ts';
import { readCommand, tracesIn, tracesInFolder, tracesInMemory, withChildren } from './search-traces.ts';

const WAIT_MS = 90_000;
/** One marker occurs in all content, and the other in the user's passwords. */
const CONTENT_MARKER = 'plimbavor';
const PASSWORD_MARKER = 'quornictul';
const MIA = `mia.${CONTENT_MARKER}@client.example`;
const INITIAL_PASSWORD = `told-${PASSWORD_MARKER}-7391`;
const CHOSEN_PASSWORD = `green ${PASSWORD_MARKER} over seven hills`;
const MARKERS = [CONTENT_MARKER, PASSWORD_MARKER];

let server: WebmailServer;
let gateway: TestCourier;
before(async () => {
  [server, gateway] = await Promise.all([webmailServer(), testCourier()]);
  await server.start();
});
after(async () => {
  await gateway?.remove();
  await server?.remove();
});

async function deliver(route: WebmailRoute): Promise<void> {
  const { privateKey, publicKey } = newBoxKey();
  const lock = await encryptWithPassword(INITIAL_PASSWORD, privateKey, false);
  const mailbox = deriveMailboxName(MIA, settingsNamed().nameKey);
  const record = mailboxRecord(mailbox, { publicKey: publicKey.toString('base64url'), lock });
  const item = { name: 'm.1', atMs: Date.now(), expiresAtMs: Date.now() + 86_400_000_000 };
  const deliveryJson = Buffer.from(JSON.stringify({ v: 1, record, item } satisfies Delivery));
  const mail = Buffer.from(
    `From: ${CONTENT_MARKER} <anna@example.org>\r\nSubject: A ${CONTENT_MARKER}\r\nContent-Type: multipart/mixed; boundary=x\r\n\r\n--x\r\n\r\n` +
      `One ${CONTENT_MARKER}.\r\n--x\r\nContent-Disposition: attachment; filename=${CONTENT_MARKER}.txt\r\n\r\nIts ${CONTENT_MARKER}.\r\n--x--\r\n`,
  );
  const header: MessageHeader = {
    v: 1,
    from: `${CONTENT_MARKER} <anna@example.org>`,
    to: MIA,
    cc: '',
    subject: `A ${CONTENT_MARKER}`,
    atMs: item.atMs,
    sizeBytes: mail.length,
    files: 1,
    fileNames: [`${CONTENT_MARKER}.txt`],
    writer: 'anna@example.org',
    messageId: '',
  };
  const sealer = new Sealer(publicKey);
  const length = Buffer.alloc(4);
  length.writeUInt32BE(deliveryJson.length);
  const content = Buffer.concat([
    length,
    deliveryJson,
    ...sealer.begin(header),
    ...sealer.push(mail),
    ...sealer.end(),
  ]);
  const { host, port } = route;
  const dialled = {
    socket: connect({ host, port }),
    hostname: host,
    address: host,
    port,
    requirement: NO_REQUIREMENT,
  };
  const link = await openWebmailConnection(dialled, route, { idleTimeoutMs: 10_000 });
  const { results: answers } = await link.deliver({ addresses: [MIA] } as never, content, content.length);
  link.drop();
  assert.equal(answers[0]?.outcome, 'accepted', JSON.stringify(answers));
}

it('a webmail server keeps nothing readable of a user who has signed out', async () => {
  const token =
    parsePairingToken(/SGW1\.\S+/.exec(server.output())?.[0] ?? '') ?? assert.fail(server.output());
  const { certificate, key } = await createTlsIdentity('gateway', Date.now());
  const route: WebmailRoute = { name: 'dmz', ...token, identity: { certificate, key } };
  gateway.follow(route);
  const isPaired = async (): Promise<boolean> => (await (await fetch(server.url)).text()).includes('Example');
  await until(isPaired, WAIT_MS, server.output);
  await deliver(route);

  const visitor = visitorAt(server.url);
  assert.equal((await visitor.signIn(MIA, INITIAL_PASSWORD)).status, 303);
  const form = { token: await visitor.token('/password'), password: CHOSEN_PASSWORD, again: CHOSEN_PASSWORD };
  assert.equal((await visitor.post('/password', form)).status, 303);
  assert.ok((await (await visitor.get('/inbox')).text()).includes(`A ${CONTENT_MARKER}`));
  assert.ok((await (await visitor.get('/letters/m.1')).text()).includes(`One ${CONTENT_MARKER}.`));
  assert.ok((await (await visitor.get('/letters/m.1/files/0')).text()).includes(`Its ${CONTENT_MARKER}.`));
  const typed = { message: `No ${CONTENT_MARKER} here.` };
  const photo = { [`${CONTENT_MARKER}.jpg`]: Buffer.from(CONTENT_MARKER) };
  const reply = await filledForm(visitor, '/write?kind=answer&about=m.1', typed, photo);
  assert.equal((await visitor.post(reply.action, reply.form)).status, 303);

  const descendants = withChildren(process.pid).slice(1);
  const serverPid =
    descendants.find((pid) => readCommand(pid).includes('webmail')) ?? assert.fail('no webmail process');
  assert.deepEqual(
    tracesInMemory(serverPid, MARKERS),
    [],
    'the parent process holds no marker, even during the session',
  );
  const holders = withChildren(serverPid).filter((pid) => tracesInMemory(pid, MARKERS).length > 0);
  assert.ok(holders.length >= 2, 'the session process and the front end hold a marker during the session');
  assert.equal((await visitor.post('/sign-out', { token: await visitor.token('/account') })).status, 303);
  const haveHoldersExited = (): boolean => holders.every((pid) => readCommand(pid).join('') === '');
  await until(haveHoldersExited, WAIT_MS, () => holders.map((pid) => readCommand(pid).at(-2)).join('\n'));
  for (const pid of withChildren(serverPid))
    assert.deepEqual(tracesInMemory(pid, MARKERS), [], readCommand(pid).slice(-2).join(' '));
  assert.deepEqual(tracesInFolder(server.folder, MARKERS), []);
  assert.deepEqual(tracesIn(Buffer.from(server.output()), MARKERS), []);
});
