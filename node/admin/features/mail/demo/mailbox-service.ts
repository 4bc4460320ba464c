/** The demo mailbox: shows what left the gateway, and sends sample messages. */
import { randomUUID } from 'node:crypto';
import { decodeEncodedWords } from '#domain/formats/mime/encoded-word.ts';
import { firstValue } from '#domain/formats/mime/header.ts';
import { octetsOf } from '#domain/formats/mime/octets.ts';
import { parseMime } from '#domain/formats/mime/tree.ts';
import { fromBase64Url } from '#domain/kernel/canonical-json.ts';
import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import {
  DEMO_PARTNER,
  DEMO_PARTNER_NAME,
  DEMO_PARTNER_PGP,
  DEMO_USER,
} from '#node/mail/demo/demo-material.ts';
import type { StoredMessage } from '#node/mail/demo/message-store.ts';
import type { KnownToPartner, PartnerReading } from '#node/mail/demo/read-as-partner.ts';
import { ipcClient } from '#node/platform/ipc/client.ts';
import { tokenFileOf } from '#node/platform/ipc/server.ts';

export interface MailboxRow {
  readonly id: string;
  readonly arrivedAtMs: number;
  readonly sender: string;
  readonly recipients: readonly string[];
  readonly subject: string;
  readonly protection: StoredMessage['protection'];
  readonly sizeBytes: number;
}

export interface MailboxMail extends MailboxRow {
  /** The raw message, decoded as Latin-1 and possibly truncated. */
  readonly source: string;
  readonly truncated: boolean;
  /** The gateway's status header field, if present, as a mail client would show it. */
  readonly statusHeader: string;
  /** Whether the demo recipient can send an encrypted reply. */
  readonly answerable: boolean;
  readonly reading: MailboxReading;
}

/** The message as the recipient's mail client would show it. Only the demo recipient has keys to decrypt it. */
interface MailboxReading {
  readonly subject: string;
  /** The plain text; empty if there is none or it could not be decrypted. */
  readonly text: string;
  /** The technology of the outermost layer; null if the message is unprotected. */
  readonly technology: 'smime' | 'openpgp' | null;
  readonly encryption: 'opened' | 'not-opened' | 'none';
  readonly signature: 'valid' | 'gateway' | 'not-verified' | 'none';
  /** Why the signature is not valid, as a code from domain/mail/verdict.ts. */
  readonly problem: string | null;
  readonly signerAddress: string;
  readonly signerIssuer: string;
  readonly algorithms: readonly string[];
}

const DEMO_RECIPIENTS = [DEMO_PARTNER, DEMO_PARTNER_PGP];
const SOURCE_CHARS_MAX = 200_000; // More than anyone reads in the UI.

export type MailboxService = ReturnType<typeof mailboxService>;

export function mailboxService(deps: ServiceDeps) {
  const ipc = ipcClient(deps.layout.mailboxSocket, tokenFileOf(deps.layout.mailboxSocket));
  const call = <T>(method: string, params: unknown): Promise<T> =>
    ipc.call<T>(method, params).catch((error: Error & { code?: string }) => {
      if (error.code === 'no-such-mail') throw new AdminRefusal('unknown', 'This message no longer exists.');
      if (error.code === 'not-answerable') throw new AdminRefusal('not-allowed', error.message);
      throw new AdminRefusal('unavailable', 'The mailbox is not responding.');
    });
  const find = async (id: string): Promise<StoredMessage | undefined> =>
    (await call<StoredMessage[]>('list', {})).find((mail) => mail.id === id);
  return {
    async list(): Promise<readonly MailboxRow[]> {
      return (await call<StoredMessage[]>('list', {})).map(rowOf);
    },
    async get(id: string): Promise<MailboxMail | null> {
      const mail = await find(id);
      if (!mail) return null;
      const { raw } = await call<{ raw: Uint8Array }>('get', { id });
      const reading = await call<PartnerReading>('open', { id, known: keysKnownToRecipient(deps, mail) });
      return mailOf(mail, raw, reading);
    },
    /** Sends a message from the demo user to the demo recipient through the gateway. */
    sendSample: ({ technology }: { technology: 'smime' | 'openpgp' }) => sendSample(deps, technology),
    /** Has the demo recipient send an encrypted, signed reply to message `id` through the gateway. */
    async answerEncrypted({ id }: { id: string }) {
      const mail = await find(id);
      if (!mail) throw new AdminRefusal('unknown', 'This message no longer exists.');
      const { raw, from, to } = await call<{ raw: Uint8Array; from: string; to: string }>('answer', {
        id,
        known: keysKnownToRecipient(deps, mail),
      });
      await submit(portOf(deps, 'outside'), from, to, Buffer.from(raw));
    },
    async clear() {
      await call('clear', {});
    },
  };
}

/** What the demo recipient knows about us: our CA certificate and the sender's OpenPGP key. */
function keysKnownToRecipient({ models }: ServiceDeps, { sender }: StoredMessage): KnownToPartner {
  const keys = sender === null ? [] : models.ownKeys.ofAddress(sender);
  return {
    authorities: [...models.authorities.authorities()].map((authority) => fromBase64Url(authority.facts.der)),
    openPgpKeys: keys
      .filter((key) => key.facts.technology === 'openpgp' && key.status === 'active')
      .map((key) => fromBase64Url(key.facts.publicKey)),
  };
}

function rowOf({ id, atMs, sender, recipients, subject, protection, sizeBytes }: StoredMessage): MailboxRow {
  return {
    id,
    arrivedAtMs: atMs,
    sender: sender ?? '',
    recipients,
    subject: decodeEncodedWords(subject),
    protection,
    sizeBytes,
  };
}

function mailOf(mail: StoredMessage, raw: Uint8Array, reading: PartnerReading): MailboxMail {
  const parsed = parseMime(octetsOf(raw));
  const report = parsed.kind === 'continue' ? firstValue(parsed.mail.header, 'x-sealgate-report') : null;
  const isProtected = mail.protection !== 'clear' && mail.protection !== 'opened';
  return {
    ...rowOf(mail),
    source: Buffer.from(raw).toString('latin1').slice(0, SOURCE_CHARS_MAX),
    truncated: raw.length > SOURCE_CHARS_MAX,
    statusHeader: report ?? '',
    answerable: isProtected && mail.recipients.some((address) => DEMO_RECIPIENTS.includes(address)),
    reading,
  };
}

function portOf({ settings }: ServiceDeps, zone: 'inside' | 'outside'): number {
  const listener = settings.receive.listeners.find((l) => l.zone === zone);
  if (!listener) throw new AdminRefusal('not-allowed', `There is no ${zone} listener.`);
  return listener.port;
}

async function sendSample(deps: ServiceDeps, technology: 'smime' | 'openpgp'): Promise<void> {
  const to = technology === 'smime' ? DEMO_PARTNER : DEMO_PARTNER_PGP;
  const { default: MailComposer } = await import('nodemailer/lib/mail-composer/index.js'); // Loaded only in demo mode.
  const mail = new MailComposer({
    from: { name: 'Alice Example', address: DEMO_USER },
    to: { name: DEMO_PARTNER_NAME, address: to },
    subject: 'Laboratory results',
    messageId: `<${randomUUID()}@example.org>`,
    text: 'Dear Bob,\n\nHere are the results we discussed. Only you can read them.\n\nAlice\n',
  }).compile();
  await submit(portOf(deps, 'inside'), DEMO_USER, to, await mail.build());
}

async function submit(port: number, from: string, to: string, mail: Buffer): Promise<void> {
  const { default: SMTPConnection } = await import('nodemailer/lib/smtp-connection/index.js');
  const connection = new SMTPConnection({
    host: '127.0.0.1',
    port,
    ignoreTLS: true,
    name: 'try-out.localhost',
  });
  try {
    await new Promise<void>((resolve, reject) => {
      connection.once('error', reject);
      connection.connect(() => resolve());
    });
    await new Promise<void>((resolve, reject) => {
      connection.send({ from, to: [to] }, mail, (error) => (error ? reject(error) : resolve()));
    });
  } catch (error) {
    throw new AdminRefusal(
      'not-allowed',
      `The gateway did not accept the message: ${(error as Error).message}`,
    );
  } finally {
    connection.quit();
  }
}
