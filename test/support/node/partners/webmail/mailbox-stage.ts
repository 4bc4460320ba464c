/** A webmail server with one mailbox whose owner is signed in, without a gateway: the real store, front end and session process. */

import { createHmac, randomBytes } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { toOctets } from '#domain/formats/mime/octets.ts';
import { parseMime } from '#domain/formats/mime/tree.ts';
import { extractMessageContent } from '#domain/partners/pdf/message-content.ts';
import { mailboxName } from '#domain/partners/webmail/mailbox-name.ts';
import type { MessageHeader } from '#domain/partners/webmail/message-header.ts';
import { encryptWithPassword } from '#node/formats/crypto/password-lock.ts';
import { createSubmissionReceiver } from '#node/partners/webmail/compose/submissions.ts';
import { FRONT_END_METHODS, type FrontEndPort } from '#node/partners/webmail/front-end/front-end-calls.ts';
import { startFrontEnd } from '#node/partners/webmail/front-end/server.ts';
import type { Note } from '#node/partners/webmail/protocol/notes.ts';
import type { SharedSettings } from '#node/partners/webmail/protocol/shared-settings.ts';
import { selectBranding } from '#node/partners/webmail/protocol/site-branding.ts';
import { startSessions } from '#node/partners/webmail/sessions.ts';
import { openFailedSignIns } from '#node/partners/webmail/store/failed-sign-ins.ts';
import { MailboxStore } from '#node/partners/webmail/store/mailbox-store.ts';
import { openOutbox } from '#node/partners/webmail/store/outbox.ts';
import { dataLayout } from '#node/platform/config/layout.ts';
import { settingsSchema } from '#node/platform/config/settings.ts';
import { portClient } from '#node/platform/ipc/port.ts';
import { createProcessLog } from '#node/platform/runtime/log.ts';
import { newBoxKey } from '#node/storage/spool/sealed-box.ts';
import { Sealer } from '#node/storage/spool/sealed-file.ts';
import { freePort } from '#test/support/free-port.ts';
import { type Visitor, visitorAt } from '#test/support/gateway/webmail-stage.ts';

export const ADDRESS = 'mia@client.example';
export const PASSWORD = 'green piano over seven hills';
/** This server's clock is wrong on purpose. */
export const CLOCK_LATE_MS = 3_600_000;
const branding = {
  organisation: 'Kanzlei Berg',
  colour: '#1f4e79',
  logo: null,
  footer: 'Kanzlei Berg, Hafenstraße 4, Hamburg',
};

interface Account {
  readonly mailbox: string;
  readonly publicKey: Buffer;
}

export interface MailboxStage {
  readonly url: string;
  readonly store: MailboxStore;
  /** Changes apply to later sessions. */
  readonly shared: SharedSettings;
  readonly mailbox: string;
  /** Notifications for the gateways. */
  readonly notes: readonly Note[];
  readonly visitor: Visitor;
  /** Returns its name. */
  put(
    mail: string | Uint8Array,
    facts?: { kind?: 'm' | 's'; atMs?: number; expiresAtMs?: number | null; into?: Account },
  ): Promise<string>;
  /** Opens another account, by default with the same password. */
  openAccount(address: string, suffix?: string, password?: string): Promise<Account>;
  signIn(address?: string): Promise<Visitor>;
  close(): Promise<void>;
}

export async function mailboxStage(changes: Partial<SharedSettings> = {}): Promise<MailboxStage> {
  const folder = mkdtempSync(join(tmpdir(), 'sealgate-mailbox-'));
  const layout = dataLayout(folder);
  const port = await freePort();
  const settings = { ...settingsSchema.parse({ webmail: { port, freeBytesMin: 0 } }), data: folder };
  const log = createProcessLog('test');
  const nameKey = randomBytes(32).toString('base64url');
  const shared: SharedSettings = {
    v: 1,
    url: `http://localhost:${port}/`, // A URL for which a local browser may create passkeys.
    nameKey,
    spoolKey: newBoxKey().publicKey.toString('base64url'),
    looks: { en: branding, de: branding, nl: branding, fr: branding },
    charactersMin: 12,
    secondFactor: 'none',
    keepDays: 90,
    filesMax: 20,
    attachmentsBytesMax: 25e6,
    domains: ['example.org'],
    ...changes,
  };
  const notes: Note[] = [];
  const store = await MailboxStore.open(layout.webmail, 0);
  const openAccount = async (address: string, suffix = '', password = PASSWORD): Promise<Account> => {
    const { privateKey, publicKey } = newBoxKey();
    const digest = createHmac('sha256', Buffer.from(nameKey, 'base64url'))
      .update(address)
      .digest('hex')
      .slice(0, 32);
    const mailbox = mailboxName(digest, suffix);
    const lock = await encryptWithPassword(password, privateKey, false);
    const record = {
      v: 1,
      mailbox,
      publicKey: publicKey.toString('base64url'),
      series: 1,
      isClosed: false,
      changes: 1,
      lock,
      language: 'en',
    } as const;
    await store.mergeMailbox({ record, chosen: { lock, atMs: Date.now() + CLOCK_LATE_MS } });
    return { mailbox, publicKey };
  };
  const { mailbox, publicKey } = await openAccount(ADDRESS);
  const posts = openOutbox(join(layout.webmail, 'posts'));
  const sessions = startSessions({
    context: { settings, layout, log },
    store,
    failedSignIns: openFailedSignIns(join(folder, 'failed.json')),
    getSharedSettings: () => shared,
    writeNote: (note) => void notes.push(note),
    createComposeCalls: createSubmissionReceiver({
      store,
      outbox: posts,
      scratch: join(layout.webmail, 'incoming'),
      freeBytesMin: 0,
      log,
    }),
    awaitedRows: { waitForCopy: async () => {} },
    isGatewayConnected: () => true,
    relay: async () => null,
    clockLagMs: () => CLOCK_LATE_MS,
  });
  const calls: Readonly<Record<string, (params: never) => unknown>> = {
    ...sessions,
    relay: () => null,
    getSharedSettings: () => shared,
    branding: (request) => selectBranding(shared, request),
  };
  const start = { address: '127.0.0.1', port, certificate: null, behindTls: false, trustedProxies: [] };
  await startFrontEnd(
    start,
    portClient<FrontEndPort>(FRONT_END_METHODS, async (method, params) => calls[method]?.(params)),
    log,
  );
  const url = `http://127.0.0.1:${port}`;
  const signIn = async (address = ADDRESS): Promise<Visitor> => {
    const visitor = visitorAt(url);
    const { status } = await visitor.signIn(address, PASSWORD);
    if (status !== 303) throw new Error(`sign-in: ${status}`);
    return visitor;
  };
  let count = 0;
  return {
    url,
    store,
    shared,
    mailbox,
    notes,
    openAccount,
    signIn,
    visitor: await signIn(),
    async put(
      mail,
      { kind = 'm', atMs = Date.now(), expiresAtMs = null, into = { mailbox, publicKey } } = {},
    ) {
      const bytes = typeof mail === 'string' ? Buffer.from(mail.replace(/\r?\n/g, '\r\n')) : mail;
      count += 1;
      const item = { name: `${kind}.${count}`, version: 1, atMs, expiresAtMs };
      const sealer = new Sealer(into.publicKey);
      const sealed = [...sealer.begin(buildHeader(bytes, atMs)), ...sealer.push(bytes), ...sealer.end()];
      await store.putItem(
        into.mailbox,
        item,
        (async function* () {
          yield* sealed;
        })(),
      );
      return item.name;
    },
    async close() {
      sessions.stop();
      await store.close();
      rmSync(folder, { recursive: true, force: true });
    },
  };
}

/** As the pipeline writes it. */
function buildHeader(bytes: Uint8Array, atMs: number): MessageHeader {
  const parsed = parseMime(toOctets(bytes));
  const content = parsed.kind === 'failed' ? null : extractMessageContent(parsed.value);
  const { from = '', to = '', cc = '', subject = '' } = content?.headers ?? {};
  const fileNames = content?.attachments.map(({ name }) => name) ?? [];
  return {
    v: 1,
    from,
    to,
    cc,
    subject,
    atMs,
    sizeBytes: bytes.length,
    files: fileNames.length,
    fileNames,
    writer: 'anna@example.org',
    messageId: '',
  };
}
