/**
 * The demo mailbox: an SMTP sink on loopback that accepts everything the gateway sends, so that nothing leaves the
 * machine, and shows it in the admin UI.
 *
 * It also acts as the demo partner's mail client: it displays messages as the partner would see them, and can reply.
 */

import { once } from 'node:events';
import { SMTPServer, type SMTPServerDataStream, type SMTPServerSession } from 'smtp-server';
import type { Layout } from '#node/platform/config/layout.ts';
import type { Handlers } from '#node/platform/ipc/port.ts';
import { startIpcServer } from '#node/platform/ipc/server.ts';
import type { StartProcess } from '#node/platform/runtime/running-process.ts';
import { type DemoPartner, loadDemoPartner } from './demo-partner.ts';
import { type MessageContent, readMessageContent } from './message-content.ts';
import { createMessageStore, type MessageStore, type StoredMessage } from './message-store.ts';
import type { MailboxPort, MessageRequest } from './port.ts';
import { type ReadRequest, readAsPartner } from './read-as-partner.ts';
import { replyAsPartner } from './reply-as-partner.ts';

const LOOPBACK = '127.0.0.1';
const SIZE_BYTES_MAX = 150 * 1024 * 1024; // The gateway's size limit plus the overhead of base64 and signatures.
const CLOSE_WAIT_MS = 1000;

export const start: StartProcess = async ({ settings, layout, log }) => {
  const partner = await loadDemoPartner(layout, Date.now());
  const messages = createMessageStore();
  const sink = createSink(messages);
  sink.on('error', (error) => log.warn({ error: error.message }, 'mailbox connection failed'));
  sink.listen(settings.mailboxPort, LOOPBACK);
  await once(sink.server, 'listening');
  const service = await startIpcServer<MailboxPort>(layout.mailboxSocket, {
    calls: createCalls(messages, layout, partner),
    onError: (error, method) => log.error({ method, error: (error as Error).message }, 'mailbox call failed'),
  });
  log.info({ port: settings.mailboxPort }, 'demo mailbox listening');
  return {
    async stop() {
      await new Promise<void>((resolve) => sink.close(() => resolve()));
      await service.close();
    },
  };
};

function createSink(messages: MessageStore): SMTPServer {
  return new SMTPServer({
    name: 'mailbox.localhost',
    banner: 'demo mailbox',
    disabledCommands: ['AUTH', 'STARTTLS'], // The built-in TLS key is public, and loopback needs none.
    disableReverseLookup: true,
    size: SIZE_BYTES_MAX,
    closeTimeout: CLOSE_WAIT_MS,
    onData: (stream, session, done) => {
      readMessage(stream).then(
        (raw) => {
          if (stream.sizeExceeded) {
            done(Object.assign(new Error('5.3.4 Message too big'), { responseCode: 552 }));
            return;
          }
          messages.add({ ...toEnvelope(session), atMs: Date.now(), raw });
          done();
        },
        (error: Error) => done(error),
      );
    },
  });
}

function createCalls(messages: MessageStore, layout: Layout, partner: DemoPartner): Handlers<MailboxPort> {
  const find = (id: string): { message: StoredMessage; raw: Buffer } => {
    const message = messages.list().find((item) => item.id === id);
    const raw = messages.raw(id);
    if (!message || raw === null)
      throw Object.assign(new Error(`no message ${id}`), { code: 'no-such-mail' });
    return { message, raw };
  };
  const toReadRequest = ({ id, trustStore }: MessageRequest): ReadRequest => {
    const { message, raw } = find(id);
    return { raw, recipients: message.recipients, trustStore, atMs: Date.now() };
  };
  const loadContent = async (id: string): Promise<MessageContent> => {
    const trustStore = { caCertificates: [], openPgpKeys: [] }; // Needed only to verify signatures.
    return readMessageContent(
      (await readAsPartner(layout, partner, toReadRequest({ id, trustStore }))).octets,
    );
  };
  return {
    list: () => messages.list(),
    get: ({ id }) => ({ raw: find(id).raw }),
    async open(request) {
      const { view, octets } = await readAsPartner(layout, partner, toReadRequest(request));
      const { hasHtml, attachments } = await readMessageContent(octets);
      return { ...view, hasHtml, attachments };
    },
    document: async ({ id }) => ({ html: (await loadContent(id)).document() }),
    attachment: async ({ id, index }) => (await loadContent(id)).attachment(index),
    reply: (request) =>
      replyAsPartner(layout, partner, find(request.id).message.sender, toReadRequest(request)),
    clear: () => messages.clear(),
  };
}

async function readMessage(stream: SMTPServerDataStream): Promise<Buffer> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of stream as AsyncIterable<Buffer>) {
    bytes += chunk.length;
    if (bytes <= SIZE_BYTES_MAX) chunks.push(chunk);
  }
  return Buffer.concat(chunks);
}

function toEnvelope(session: SMTPServerSession): { sender: string | null; recipients: string[] } {
  const { mailFrom, rcptTo } = session.envelope;
  const sender = mailFrom === false || mailFrom.address === '' ? null : mailFrom.address;
  return { sender, recipients: rcptTo.map(({ address }) => address) };
}
