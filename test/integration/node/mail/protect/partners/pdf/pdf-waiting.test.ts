/**
 * Messages that wait for a PDF password, with a fake clock: reminders, invitation expiry, the messenger, and the log
 * becoming writable again (docs/reference/pdfmail.md).
 *
 * @story
 */
import assert from 'node:assert/strict';
import { createPublicKey, type KeyObject, verify } from 'node:crypto';
import { mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { createServer, type IncomingHttpHeaders, type Server } from 'node:http';
import { dirname, join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import pino from 'pino';
import { LogError, type LogStatus } from '#consensus/event-log.ts';
import { DEFAULT_PDF_POLICY, type PdfPolicy, pdfPolicySetting } from '#domain/partners/pdf/pdf-policy.ts';
import { NO_PDF_COMMANDS } from '#domain/partners/pdf/subject-commands.ts';
import type { PdfPasswordRequest } from '#node/mail/pipeline/contracts/passwords.ts';
import type { PdfPasswordPorts } from '#node/mail/protect/partners/pdf/password-ports.ts';
import { createPdfPasswordHandler } from '#node/mail/protect/partners/pdf/pdf-passwords.ts';
import { createPdfReminderSender } from '#node/mail/protect/partners/pdf/pdf-reminders.ts';
import type { PdfWaitPorts } from '#node/mail/protect/partners/pdf/pending-passwords.ts';
import { createPdfKeysClient } from '#node/pki/keys/client.ts';
import { settingsSchema } from '#node/platform/config/settings.ts';
import { parseAllowedRanges } from '#node/platform/fetch/address-guard.ts';
import { guardedPost } from '#node/platform/fetch/guarded-request.ts';
import { execute } from '#node/storage/ledger/execute.ts';
import { type Outbox, openOutbox } from '#node/storage/pending/outbox.ts';
import type { QueueHeader } from '#node/storage/queue/queue-header.ts';
import {
  exportRawPublicKey,
  importBoxPrivateKey,
  newBoxKey,
  openWithPrivateKey,
} from '#node/storage/spool/sealed-box.ts';
import { openSealedFile } from '#node/storage/spool/sealed-file.ts';
import { ReadModels } from '#projections/read-models.ts';
import { until } from '#test/support/gateway/until.ts';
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
let outbox: Outbox;
let pendingEventCount = 0;
let ports: PdfPasswordPorts & Pick<PdfWaitPorts, 'layout' | 'hostname' | 'signSystemMail'>;

/** The messenger records its requests and responds as configured. */
let messenger: Server;
let messengerUrl = '';
let messengerStatus = 200;
const orders: { headers: IncomingHttpHeaders; body: Buffer }[] = [];

async function updateModels(): Promise<void> {
  const events = await gateway.events();
  for (const event of events.slice(Number(appliedPosition))) {
    models.apply(event);
    appliedPosition = event.position;
  }
}

before(async () => {
  gateway = await scratchGateway();
  pdfKeys = createPdfKeysClient(gateway.layout);
  messenger = createServer((request, response) => {
    const pieces: Buffer[] = [];
    request.on('data', (piece: Buffer) => pieces.push(piece));
    request.on('end', () => {
      orders.push({ headers: request.headers, body: Buffer.concat(pieces) });
      response.writeHead(messengerStatus).end();
    });
  });
  await new Promise<void>((resolve) => messenger.listen(0, '127.0.0.1', resolve));
  messengerUrl = `http://127.0.0.1:${(messenger.address() as { port: number }).port}/orders`;
  queueKey = importBoxPrivateKey(newBoxKey().privateKey);
  mkdirSync(dirname(gateway.layout.queuePublicKey), { recursive: true });
  writeFileSync(gateway.layout.queuePublicKey, exportRawPublicKey(queueKey));
  const { ledger, keys } = gateway.ports;
  const allowedRanges = parseAllowedRanges(['127.0.0.0/8']);
  ports = {
    models,
    feed: { waitForPosition: updateModels },
    ledger: {
      readStream: ledger.readStream,
      append: async (...args) => {
        if (isCutOff) throw new LogError('no-quorum', 'cut off');
        return ledger.append(...args);
      },
      head: async () => ({ position: appliedPosition, hash: new Uint8Array(32), generation: 1 }),
    },
    keys,
    pdfKeys,
    fetch: { post: (request) => guardedPost(request, allowedRanges) },
    outbox: { record: (fact) => outbox.record(fact), has: (id) => outbox.has(id) },
    node: 'gateway-1',
    nowMs: () => nowMs,
    log: pino({ level: 'silent' }),
    layout: gateway.layout,
    hostname: 'gateway.example.org',
    settings: settingsSchema.parse({}),
    signSystemMail: async (copy) => copy,
  };
  mkdirSync(dirname(gateway.layout.spoolOutbox), { recursive: true });
  outbox = openOutbox({
    layout: gateway.layout,
    ledger: { ...ports.ledger, status: async () => ({ writable: !isCutOff }) as LogStatus },
    onSizeChange: (count) => {
      pendingEventCount = count;
    },
    log: ports.log,
  });
  await updateModels();
});
after(async () => {
  await outbox.stop();
  pdfKeys.close();
  await new Promise((resolve) => messenger.close(resolve));
  await gateway.stop();
});

async function setPolicy(change: Partial<PdfPolicy>): Promise<void> {
  const policy = { ...DEFAULT_PDF_POLICY, ...change };
  const command = { value: policy, at: nowMs };
  await execute(
    gateway.ports.ledger,
    pdfPolicySetting,
    pdfPolicySetting.stream,
    command,
    meta({ atMs: nowMs }),
  );
  await updateModels();
}

let messageCount = 0;
function buildRequest(recipient: string): PdfPasswordRequest {
  messageCount += 1;
  const spoolId = `gateway-1.1.MAIL${messageCount}`;
  const base = {
    sender: alice,
    recipient,
    pairSender: null,
    receivedAtMs: nowMs,
    messageId: '',
    subject: '',
    addresses: { replyTo: [], others: [] },
    signIn: [],
  };
  return { ...base, spoolId, commands: NO_PDF_COMMANDS };
}

/** The queued messages, each with its header and text. */
async function listQueued(): Promise<{ header: QueueHeader; text: string }[]> {
  const queued: { header: QueueHeader; text: string }[] = [];
  for (const name of readdirSync(gateway.layout.queueReady).sort()) {
    const file = await openSealedFile<QueueHeader>(join(gateway.layout.queueReady, name), async (box) =>
      openWithPrivateKey(queueKey, box),
    );
    const text = Buffer.concat([...file.octets.chunks()].map((c) => Buffer.from(c))).toString('latin1');
    queued.push({ header: file.header, text });
    file.close();
  }
  return queued;
}

describe('an open invitation', () => {
  const bob = 'bob@partner.example';
  it('is repeated once on each reminder day, whichever gateway polls', async () => {
    await setPolicy({ selfRegistration: true, portalUrl: 'https://portal.example.org' });
    const result = await createPdfPasswordHandler(ports)(buildRequest(bob));
    assert.ok(result.kind === 'deferred' && result.reason === 'registration');
    assert.match(result.invitationLink ?? '', /^https:\/\/portal\.example\.org\/register\//);
    const second = await createPdfPasswordHandler(ports)(buildRequest(bob));
    assert.ok(second.kind === 'deferred' && second.invitationLink === null, 'one invitation for all');
    const sendRemindersElsewhere = createPdfReminderSender({ ...ports, node: 'gateway-2' });
    const sendReminders = createPdfReminderSender(ports);
    mkdirSync(gateway.layout.queueReady, { recursive: true });
    for (const day of [1, 3.1, 4, 10.1, 11]) {
      nowMs = AT + day * DAY_MS;
      await Promise.all([sendReminders(), sendRemindersElsewhere()]);
    }
    const reminders = await listQueued();
    assert.equal(reminders.length, 2);
    for (const { header, text } of reminders) {
      assert.equal(header.envelope.sender, alice);
      assert.deepEqual(header.envelope.recipients, [{ address: bob }]);
      assert.match(text, /Reminder/);
    }
  });
  it('expires after 14 days', async () => {
    nowMs = AT + 14.1 * DAY_MS;
    await createPdfReminderSender(ports)();
    assert.equal(models.pdf.getInvitation(alice, bob).status, 'expired');
    await setPolicy({});
  });
});

describe('a password that is delivered by the messenger', () => {
  it('is requested once with a signed request, and its PDF waits until the messenger accepts it', async () => {
    await setPolicy({ delivery: 'messenger', messengerUrl });
    messengerStatus = 503;
    const request = buildRequest('carol@partner.example');
    const first = await createPdfPasswordHandler(ports)(request);
    assert.ok(first.kind === 'deferred' && first.reason === 'messenger');
    messengerStatus = 204;
    const second = await createPdfPasswordHandler(ports)(request);
    assert.ok(second.kind === 'ready' && second.isNew && second.delivery === 'messenger');
    assert.equal(orders.length, 2);
    const [rejected, accepted] = orders;
    if (!rejected || !accepted) return assert.fail();
    assert.equal(
      accepted.headers['sealgate-order'],
      rejected.headers['sealgate-order'],
      'a repeated order has the same ID',
    );
    const { publicKey } = await gateway.ports.keys.signMessengerRequest({ data: new Uint8Array(0) });
    const key = createPublicKey({
      key: { kty: 'OKP', crv: 'Ed25519', x: Buffer.from(publicKey).toString('base64url') },
      format: 'jwk',
    });
    const signed = Buffer.concat([
      Buffer.from(`${accepted.headers['sealgate-timestamp']}.${accepted.headers['sealgate-order']}.`),
      accepted.body,
    ]);
    const signature = Buffer.from(String(accepted.headers['sealgate-signature']), 'base64url');
    assert.ok(verify(null, signed, key, signature));
    const body = JSON.parse(accepted.body.toString('utf8')) as Record<string, string>;
    const { stream, version } = second;
    assert.equal(body.password, await pdfKeys.pdfPassword({ stream, version }));
    assert.equal(body.recipient, 'carol@partner.example');
    const third = await createPdfPasswordHandler(ports)(buildRequest('carol@partner.example'));
    assert.equal(third.kind, 'ready');
    assert.equal(orders.length, 2, 'ordered once');
    await setPolicy({});
  });
});

describe('a password that the messenger accepts while there is no quorum', () => {
  it('lets its PDF go out, is requested once, and the handover is recorded later', async () => {
    await setPolicy({ delivery: 'messenger', messengerUrl });
    const ordersBefore = orders.length;
    messengerStatus = 503;
    const request = buildRequest('greta@partner.example');
    const first = await createPdfPasswordHandler(ports)(request);
    assert.ok(
      first.kind === 'deferred' && first.reason === 'messenger',
      'created, but not yet accepted by the messenger',
    );
    isCutOff = true;
    messengerStatus = 204;
    const second = await createPdfPasswordHandler(ports)(request);
    assert.equal(second.kind, 'ready');
    assert.equal(
      (await createPdfPasswordHandler(ports)(buildRequest('greta@partner.example'))).kind,
      'ready',
    );
    assert.equal(orders.length, ordersBefore + 2, 'one rejected order and one accepted order');
    assert.equal(pendingEventCount, 1);
    const arePasswordsHandedOver = (): boolean =>
      models.pdf.getPair(alice, 'greta@partner.example').passwords.every((p) => p.handedOver);
    assert.equal(arePasswordsHandedOver(), false);
    isCutOff = false;
    await until(
      async () => {
        await updateModels();
        return arePasswordsHandedOver() && pendingEventCount === 0;
      },
      60_000,
      () => `${pendingEventCount} pending events`,
    );
    const handovers = (await gateway.kinds()).filter((kind) => kind === 'PdfPasswordHandedOver');
    assert.equal(handovers.length, 2, 'this handover and that of the previous test');
    await setPolicy({});
  });
});

describe('without a quorum', () => {
  it('the first PDF for a recipient waits, and one for a recipient who has a password is sent', async () => {
    const known = await createPdfPasswordHandler(ports)(buildRequest('dora@partner.example'));
    assert.equal(known.kind, 'ready');
    isCutOff = true;
    const again = await createPdfPasswordHandler(ports)(buildRequest('dora@partner.example'));
    assert.ok(again.kind === 'ready' && !again.isNew);
    const fresh = await createPdfPasswordHandler(ports)(buildRequest('erik@partner.example'));
    assert.ok(fresh.kind === 'deferred' && fresh.reason === 'quorum');
    isCutOff = false;
    const later = await createPdfPasswordHandler(ports)(buildRequest('erik@partner.example'));
    assert.ok(later.kind === 'ready' && later.isNew);
  });
});

describe('several gateways', () => {
  it('create one password if they send to the same new recipient at the same time', async () => {
    const responses = await Promise.all(
      [1, 2, 3].map((n) =>
        createPdfPasswordHandler({ ...ports, node: `gateway-${n}` })(buildRequest('fritz@partner.example')),
      ),
    );
    const ready = responses.filter((response) => response.kind === 'ready');
    assert.equal(ready.length, 3);
    assert.deepEqual(new Set(ready.map((response) => response.version)), new Set([1]));
    assert.equal(ready.filter((response) => response.isNew).length, 1, 'only one sender is notified');
  });
});
