/**
 * The job that turns requests into emails with proofs of delivery.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { after, before, it } from 'node:test';
import { HOUR_MS, MINUTE_MS } from '#domain/kernel/time-units.ts';
import { ERASED_ADDRESS } from '#domain/users/erasure/pseudonym.ts';
import { issueProofsJob } from '#node/mail/protect/reports/proofs/issue-proofs.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import {
  listProofRequests,
  sealProofRequest,
  storeProofRequest,
} from '#node/storage/queue/proof-requests.ts';
import {
  alice,
  type SendingStage,
  sendingStage,
} from '#test/integration/node/mail/pipeline/sending-stage.ts';
import { extractProofs } from '#test/support/gateway/proofs.ts';
import { readByPython } from '#test/support/mail-reader.ts';

const bob = 'bob@partner.example';

let stage: SendingStage;
before(async () => {
  stage = await sendingStage();
});
after(() => stage?.stop());

/** Requests a proof for each of `delivered`, about a message to `recipients`. */
async function requestProofs(
  recipients: string[],
  timeStamp?: string,
  delivered = recipients,
): Promise<void> {
  const actions = [{ do: 'nothing' }, { do: 'proof', timeStamp }];
  await stage.publish({ rules: [{ name: 'proof', when: { always: true }, passes: [{ actions }] }] });
  const { mail } = await stage.send(`From: ${alice}\nSubject: Offer\n\ntext\n`, recipients);
  const delivery = { kind: 'webmail', storedAt: new Date().toISOString(), firstOpenedAt: null } as const;
  const deliveries = delivered.map((recipient) => ({ recipient, delivery, handedOver: null }));
  const { layout } = stage.gateway;
  const sealed = sealProofRequest(layout, {
    evidence: mail.outgoing[0]!.proof!.evidence,
    recipients,
    deliveries,
  });
  await storeProofRequest(layout, mail.header.spoolId, sealed);
}

function startJob(settings: Partial<Settings> = {}, failingWrite = 0) {
  const emails: string[] = [];
  const traces: object[] = [];
  let delayMs = 0;
  let writeCount = 0;
  const job = issueProofsJob({
    settings: { tryOut: false, ...settings } as Settings,
    layout: stage.gateway.layout,
    models: stage.models,
    keys: stage.gateway.ports.keys,
    pdfKeys: stage.ports.pdfKeys,
    hostname: 'gw.example.org',
    nowMs: () => Date.now() + delayMs,
    log: { warn() {}, error() {} } as unknown as Log,
    journal: { write: (record) => void traces.push(record) },
    onIssued() {},
    timeStamp: async () => ({ token: null, reason: 'unreachable', isLate: false }),
    async write({ buildChunks }) {
      if (++writeCount === failingWrite) throw new Error('the queue is full');
      emails.push(Buffer.concat(buildChunks('<1@gw.example.org>')).toString('latin1'));
    },
  });
  return {
    emails,
    traces,
    async runAfter(ms: number): Promise<void> {
      delayMs = ms;
      await job.run(new AbortController().signal);
    },
  };
}

const readText = (email = ''): string => readByPython([Buffer.from(email, 'latin1')])[0]!.texts.join();
const listRecipients = (email: string): string[] =>
  extractProofs(email).map(({ statement }) => statement.recipient);

it('puts 20 proofs into an email, and repeats none when the next email fails', async () => {
  const recipients = Array.from({ length: 21 }, (_, index) => `client-${index}@partner.example`);
  await requestProofs(recipients);
  const { emails, runAfter } = startJob({}, 2);
  await runAfter(0);
  assert.equal(listProofRequests(stage.gateway.layout).length, 1);
  await runAfter(MINUTE_MS);
  assert.deepEqual(emails.map(listRecipients), [recipients.slice(0, 20), recipients.slice(20)]);
  assert.deepEqual(listProofRequests(stage.gateway.layout), []);
});

it('sends the proof without a required timestamp after an hour, and says so', async () => {
  await requestProofs([bob], 'required');
  const { emails, runAfter } = startJob();
  await runAfter(HOUR_MS - MINUTE_MS);
  assert.equal(emails.length, 0);
  await runAfter(HOUR_MS + MINUTE_MS);
  assert.match(readText(emails[0]), /no timestamp authority provided one/);
});

it('marks the proof and its email as a demonstration in demo mode', async () => {
  await requestProofs([bob]);
  const { emails, runAfter } = startJob({ tryOut: true });
  await runAfter(0);
  assert.equal(extractProofs(emails[0]!)[0]?.statement.isDemo, true);
  assert.match(readText(emails[0]), /demo mode/);
});

it('certifies only recipients that the pipeline saw, and discards a damaged request', async () => {
  await requestProofs([bob], undefined, ['mallory@partner.example', bob]);
  await storeProofRequest(stage.gateway.layout, 'damaged', 'AAAA');
  const { emails, traces, runAfter } = startJob();
  await runAfter(0);
  assert.partialDeepStrictEqual(traces, [{ act: 'discarded', reason: 'the request is damaged' }]);
  assert.deepEqual(emails.map(listRecipients), [[bob]]);
  assert.deepEqual(listProofRequests(stage.gateway.layout), []);
});

it('names no address that has been erased since', async (t) => {
  await requestProofs([bob, 'carol@partner.example']);
  t.mock.method(stage.models.erasures, 'containsErasedAddress', (value: unknown) =>
    JSON.stringify(value).includes(bob),
  );
  const { emails, traces, runAfter } = startJob();
  await runAfter(0);
  assert.partialDeepStrictEqual(traces, [{ act: 'discarded', recipient: ERASED_ADDRESS }, { act: 'issued' }]);
  assert.deepEqual(emails.map(listRecipients), [['carol@partner.example']]);
});

it('issues no proof for a forwarded proof', async () => {
  await requestProofs([bob]);
  const { emails, runAfter } = startJob();
  await runAfter(0);
  const [, messageId] = /^Message-ID:\s+(<.+>)/m.exec(emails[0]!) ?? assert.fail(emails[0]);
  const { mail } = await stage.send(`From: ${alice}\nIn-Reply-To: ${messageId}\n\ntext\n`, [bob]);
  assert.deepEqual(
    mail.outgoing.map(({ proof }) => proof),
    [undefined],
  );
});

it('issues a proof that was requested before the cluster key was rotated', async () => {
  await requestProofs([bob]);
  const { keys } = stage.gateway.ports;
  const holders = [{ node: 'gateway-1', nodeKey: await keys.nodeKey({}) }];
  await keys.rotateClusterKey({ replacement: 'r1', keyVersion: 1, holders });
  await keys.refreshSecrets({ keyVersion: 1 });
  const { emails, runAfter } = startJob();
  await runAfter(0);
  assert.deepEqual(emails.map(listRecipients), [[bob]]);
});
