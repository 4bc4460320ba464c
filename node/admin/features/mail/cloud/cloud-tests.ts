/**
 * Tests the return route to a cloud mail server with a real message that has a null sender, like a bounce. Such
 * messages are accepted on the gateway's certificate alone. The server's reply is read from the trace.
 */

import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { cloudServerDecider, cloudServerStream } from '#domain/mail/cloud/cloud-server.ts';
import { hintOf, type ReplyHint } from '#domain/mail/cloud-setup/reply-hints.ts';
import { buildNotice } from '#domain/mail/notice.ts';
import type { QueryGateways } from '#node/admin/features/mail/messages/cluster-traces.ts';
import { addressOf } from '#node/admin/features/users/users/parse-address.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { perform, type ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { letterheadOf } from '#node/mail/protect/notices/letterhead.ts';
import { readTextIfExists } from '#node/platform/files/read-if-exists.ts';
import { routeDigest } from '#node/storage/queue/cloud-file.ts';
import { dropQueueCommand } from '#node/storage/queue/queue-command.ts';
import { type QueueHeader, queueIdOf } from '#node/storage/queue/queue-header.ts';
import { queueWriter } from '#node/storage/queue/queue-writer.ts';
import type { NamedCloudServer } from '#projections/cloud-servers.ts';

const RESPONSE_TIMEOUT_MS = 60_000; // About as long as a user will wait.
const POLL_MS = 250;
const SEND_POLL_MS = 1000; // Four polls of node/mail/send/cloud-routes.ts. Too short a wait can only fail the test.
const REPLY_EVENTS = ['delivered', 'deferred', 'bounced', 'held'];

export interface BounceTestRequest {
  readonly name: string;
  readonly test: 'bounce-in' | 'bounce-out';
  readonly address: string;
}

/** The cloud service's reply to a test bounce sent over the return route. */
export interface BounceAnswer {
  readonly taken: boolean;
  readonly host: string;
  readonly answer: string;
  /** What a rejection means, if known. */
  readonly hint?: ReplyHint;
}

export function requireCloudServer({ cloudServers }: ServiceDeps['models'], name: string): NamedCloudServer {
  const server = cloudServers.get(name);
  if (!server) throw new AdminRefusal('unknown', 'cloud.notFound');
  return server;
}

export function cloudTests(deps: ServiceDeps, queryGateways: QueryGateways) {
  const { models, layout, settings } = deps;

  /** Returns the address if it suits the test. */
  function validateAddress({ name, test, address: input }: BounceTestRequest): string {
    const { domains } = requireCloudServer(models, name).settings;
    const address = addressOf(input);
    const isPresent = domains.includes(address.slice(address.lastIndexOf('@') + 1));
    if (isPresent === (test === 'bounce-in')) return address;
    throw new AdminRefusal('malformed', isPresent ? 'cloud.needsExternalAddress' : 'cloud.needsCloudAddress');
  }

  /** Waits until `send` has picked up recent changes to the route. */
  async function waitForRoute(routeHash: string): Promise<void> {
    const untilMs = performance.now() + RESPONSE_TIMEOUT_MS;
    const isPresent = (): boolean => readTextIfExists(layout.receiveCloud)?.includes(routeHash) ?? false;
    while (!isPresent() && performance.now() < untilMs) await sleep(POLL_MS);
    await sleep(SEND_POLL_MS);
  }

  async function enqueueTest(server: string, to: string): Promise<QueueHeader> {
    const { settings: serverSettings, certificate } = requireCloudServer(models, server);
    const routeHash = routeDigest(serverSettings, certificate?.certificate);
    await waitForRoute(routeHash);
    const nowMs = Date.now();
    const id = randomBytes(8).toString('hex');
    const spoolId = `${settings.node}.0.cloud-test-${id}`;
    const header: QueueHeader = {
      v: 1,
      queueId: queueIdOf(spoolId, 0, [to]),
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
      cloud: { out: null, marks: {}, test: { server, way: routeHash } },
    };
    const from = `MAILER-DAEMON@${requireCloudServer(models, server).settings.domains[0]}`;
    const notice = { kind: 'adminReport', language: 'en', from, to } as const;
    const mail = buildNotice({
      ...notice,
      content: {
        subject: 'Test of the mail gateway',
        text: 'This message tests the route from the mail gateway to the cloud service. No action is needed.',
      },
      letterhead: letterheadOf(models, notice),
      nowMs,
      messageId: `<${id}@${settings.hostname}>`,
    });
    const queue = queueWriter(layout);
    try {
      await queue.write([{ header, pieces: mail }]);
    } finally {
      await queue.close();
    }
    return header;
  }

  async function waitForReply({ spoolId }: QueueHeader): Promise<BounceAnswer | null> {
    for (const untilMs = performance.now() + RESPONSE_TIMEOUT_MS; performance.now() < untilMs; ) {
      const responses = await queryGateways({ ask: 'parts', spoolIds: [spoolId] });
      const mails = responses.flatMap(({ sources }) => sources ?? []).flatMap((source) => source.mails);
      const last = mails
        .flatMap((mail) => mail.parts.sent)
        .findLast(({ event }) => REPLY_EVENTS.includes(event));
      if (last) return { taken: last.event === 'delivered', host: last.nextHop, answer: last.reply };
      await sleep(POLL_MS);
    }
    return null;
  }

  return {
    /** Sends a message with a null sender over the return route, and records a pass if the cloud service accepts it. */
    async sendBounce(request: BounceTestRequest, by: Actor): Promise<BounceAnswer> {
      const { name, test } = request;
      const header = await enqueueTest(name, validateAddress(request));
      const answer = await waitForReply(header);
      if (answer?.taken) {
        const command = { type: 'PassCloudTest', test, at: Date.now() } as const;
        await perform(deps, cloudServerDecider, cloudServerStream(name), command, by);
        return answer;
      }
      const reason = 'the cloud route test has ended';
      const removal = { command: 'delete', queueId: header.queueId, by: by.actor, reason } as const;
      dropQueueCommand(layout, removal, Date.now());
      const failure = answer ?? { taken: false, host: '', answer: 'no response within a minute' };
      return { ...failure, hint: hintOf(failure.answer) };
    },
    /** Whether a message from this tenant has arrived. The pipeline records the first one. */
    checkArrival: async ({ name }: { name: string }, _by: Actor): Promise<boolean> =>
      requireCloudServer(models, name).passed.arrival !== undefined,
  };
}
