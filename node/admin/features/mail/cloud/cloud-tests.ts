/**
 * Tests the return route to a cloud mail server with a real message that has a null sender, like a bounce. Such
 * messages are accepted on the gateway's certificate alone. The server's reply is read from the trace.
 */

import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { cloudServerDecider, cloudServerStream } from '#domain/mail/cloud/cloud-server.ts';
import { findReplyHint, type ReplyHint } from '#domain/mail/cloud-setup/reply-hints.ts';
import { buildNotice } from '#domain/mail/notices/notice.ts';
import { parseAddressInput } from '#node/admin/features/users/users/parse-address.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { perform, type ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import type { QueryGateways } from '#node/history/traces/queries/cluster-traces.ts';
import { findLetterhead } from '#node/mail/notices/letterhead.ts';
import { readTextIfExists } from '#node/platform/files/read-if-exists.ts';
import { routeDigest } from '#node/storage/queue/cloud-file.ts';
import { submitQueueCommand } from '#node/storage/queue/queue-command.ts';
import { buildQueueId, type QueueHeader } from '#node/storage/queue/queue-header.ts';
import { createQueueWriter } from '#node/storage/queue/queue-writer.ts';
import type { NamedCloudServer } from '#projections/cloud-servers.ts';

const RESPONSE_TIMEOUT_MS = 60_000; // About as long as a user will wait.
const POLL_MS = 250;
const SEND_RELOAD_DELAY_MS = 1000; // Four polls of node/mail/send/cloud-routes.ts. Too short a wait can only fail the test.
const REPLY_EVENTS = ['delivered', 'deferred', 'bounced', 'held'];

export interface BounceTestRequest {
  readonly name: string;
  readonly test: 'bounce-in' | 'bounce-out';
  readonly address: string;
}

/** The cloud service's reply to a test bounce sent over the return route. */
export interface BounceTestResult {
  /** Whether the cloud service accepted the message. */
  readonly taken: boolean;
  readonly host: string;
  /** The SMTP reply. */
  readonly answer: string;
  /** What a rejection means, if known. */
  readonly hint?: ReplyHint;
}

export function requireCloudServer({ cloudServers }: ServiceDeps['models'], name: string): NamedCloudServer {
  const server = cloudServers.get(name);
  if (!server) throw new AdminRefusal('unknown', 'cloud.notFound');
  return server;
}

export function createCloudTests(deps: ServiceDeps, queryGateways: QueryGateways) {
  const { models, layout, settings } = deps;

  return {
    /** Sends a message with a null sender over the return route, and records a pass if the cloud service accepts it. */
    async sendBounce(request: BounceTestRequest, actor: Actor): Promise<BounceTestResult> {
      // The demo mailbox would accept the message, and the test would pass.
      if (settings.tryOut) throw new AdminRefusal('not-allowed', 'cloud.notInDemoMode');
      const { name, test } = request;
      const header = await enqueueTest(deps, name, validateAddress(deps, request));
      const result = await waitForReply(queryGateways, header);
      if (result?.taken) {
        const command = { type: 'PassCloudTest', test, at: Date.now() } as const;
        await perform(deps, cloudServerDecider, cloudServerStream(name), command, actor);
        return result;
      }
      const reason = 'the cloud route test has ended';
      const removal = { command: 'delete', queueId: header.queueId, by: actor.actor, reason } as const;
      submitQueueCommand(layout, removal, Date.now());
      const failure = result ?? { taken: false, host: '', answer: 'no response within a minute' };
      return { ...failure, hint: findReplyHint(failure.answer) };
    },
    /** Whether a message from this tenant has arrived. The pipeline records the first one. */
    checkArrival: async ({ name }: { name: string }, _actor: Actor): Promise<boolean> =>
      requireCloudServer(models, name).passed.arrival !== undefined,
  };
}

/** Returns the address if it suits the test. */
function validateAddress({ models }: ServiceDeps, { name, test, address: input }: BounceTestRequest): string {
  const { domains } = requireCloudServer(models, name).settings;
  const address = parseAddressInput(input);
  const isCloudAddress = domains.includes(address.slice(address.lastIndexOf('@') + 1));
  if (isCloudAddress === (test === 'bounce-in')) return address;
  throw new AdminRefusal(
    'malformed',
    isCloudAddress ? 'cloud.needsExternalAddress' : 'cloud.needsCloudAddress',
  );
}

/** Waits until `send` has picked up recent changes to the route. */
async function waitForRoute({ layout }: ServiceDeps, digest: string): Promise<void> {
  const deadlineMs = performance.now() + RESPONSE_TIMEOUT_MS;
  const isRoutePublished = (): boolean => readTextIfExists(layout.receiveCloud)?.includes(digest) ?? false;
  while (!isRoutePublished() && performance.now() < deadlineMs) await sleep(POLL_MS);
  await sleep(SEND_RELOAD_DELAY_MS);
}

async function enqueueTest(deps: ServiceDeps, serverName: string, to: string): Promise<QueueHeader> {
  const { models, layout, settings } = deps;
  const { settings: serverSettings, certificate } = requireCloudServer(models, serverName);
  const digest = routeDigest(serverSettings, certificate?.certificate);
  await waitForRoute(deps, digest);
  const nowMs = Date.now();
  const id = randomBytes(8).toString('hex');
  const spoolId = `${settings.node}.0.cloud-test-${id}`;
  const header = buildTestHeader(spoolId, to, { server: serverName, way: digest }, nowMs);
  const from = `MAILER-DAEMON@${requireCloudServer(models, serverName).settings.domains[0]}`;
  const notice = { kind: 'adminReport', language: 'en', from, to } as const;
  const message = buildNotice({
    ...notice,
    content: {
      subject: 'Test of the mail gateway',
      text: 'This message tests the route from the mail gateway to the cloud service. No action is needed.',
    },
    letterhead: findLetterhead(models, notice),
    nowMs,
    messageId: `<${id}@${settings.hostname}>`,
  });
  const queue = createQueueWriter(layout);
  try {
    await queue.write([{ header, chunks: message }]);
  } finally {
    await queue.close();
  }
  return header;
}

/** `way` is the digest of the route that is tested. */
function buildTestHeader(
  spoolId: string,
  to: string,
  test: { server: string; way: string },
  nowMs: number,
): QueueHeader {
  return {
    v: 1,
    queueId: buildQueueId(spoolId, 0, [to]),
    spoolId,
    envelope: {
      sender: null,
      recipients: [{ address: to, notify: ['NEVER'] }],
      body: '7BIT',
      smtpUtf8: false,
      requireTls: false,
      dsn: {},
    },
    createdAtMs: nowMs,
    zone: 'inside',
    kind: 'notice',
    traceId: spoolId,
    cloud: { out: null, marks: {}, test },
  };
}

async function waitForReply(
  queryGateways: QueryGateways,
  { spoolId }: QueueHeader,
): Promise<BounceTestResult | null> {
  const deadlineMs = performance.now() + RESPONSE_TIMEOUT_MS;
  while (performance.now() < deadlineMs) {
    const responses = await queryGateways({ ask: 'parts', spoolIds: [spoolId] });
    const messages = responses.flatMap(({ sources }) => sources ?? []).flatMap((source) => source.mails);
    const last = messages
      .flatMap((message) => message.parts.sent)
      .findLast(({ event }) => REPLY_EVENTS.includes(event));
    if (last) return { taken: last.event === 'delivered', host: last.nextHop, answer: last.reply };
    await sleep(POLL_MS);
  }
  return null;
}
