/** The demo mailbox: shows what left the gateway, and sends messages through it. */

import { decodeEncodedWords } from '#domain/formats/mime/encoded-word.ts';
import { firstValue } from '#domain/formats/mime/header.ts';
import { toOctets } from '#domain/formats/mime/octets.ts';
import { parseMime } from '#domain/formats/mime/tree.ts';
import { fromBase64Url } from '#domain/kernel/canonical-json.ts';
import { parseAddressInput } from '#node/admin/features/users/users/parse-address.ts';
import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { quotedText } from '#node/admin/server/api/refusal-text.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { resolveShortId } from '#node/admin/server/api/short-id.ts';
import { DEMO_PARTNER, DEMO_PARTNER_PGP } from '#node/mail/demo/demo-material.ts';
import type { AttachmentInfo, MessageFile } from '#node/mail/demo/message-content.ts';
import type { StoredMessage } from '#node/mail/demo/message-store.ts';
import type { MailboxPort } from '#node/mail/demo/port.ts';
import type { PartnerTrustStore } from '#node/mail/demo/read-as-partner.ts';
import { createIpcClient } from '#node/platform/ipc/client.ts';
import type { Call } from '#node/platform/ipc/port.ts';
import { findPdfPassword, withKnownPassword } from './pdf-passwords.ts';
import { SAMPLE_MESSAGES, type SampleKind } from './sample-messages.ts';
import { type DemoDeps, type SentMessage, submitDraft, submitMessage } from './submit-draft.ts';

export interface MailboxRow {
  readonly id: string;
  readonly arrivedAtMs: number;
  readonly sender: string;
  readonly recipients: readonly string[];
  readonly subject: string;
  readonly protection: StoredMessage['protection'];
  readonly sizeBytes: number;
  readonly kind: StoredMessage['kind'];
  /** Its own Message-ID, followed by that of the message to which it refers. */
  readonly messageIds: readonly string[];
  /** The one-time code, if `kind` is `code`. */
  readonly code: string | null;
}

export interface MailboxMessage extends MailboxRow {
  /** The raw message, decoded as Latin-1 and possibly truncated. */
  readonly source: string;
  readonly truncated: boolean;
  /** The gateway's status header field, if present, as a mail client would show it. */
  readonly statusHeader: string;
  /** Whether the demo recipient can send an encrypted reply. */
  readonly answerable: boolean;
  /** The message as its recipient would see it. */
  readonly reading: RenderedMessage;
  /** The trace of this message or of the one that caused it; null if there is none. */
  readonly spoolId: string | null;
  /** For a PDF message: its password and the sender's notification that has it, while that is in the mailbox. */
  readonly pdfPassword: { readonly password: string; readonly noticeId: string } | null;
}

/** The message as the recipient's mail client would show it. Only the demo recipient has keys to decrypt it. */
interface RenderedMessage {
  readonly subject: string;
  /** The plain text; empty if there is none or it could not be decrypted. */
  readonly text: string;
  /** The technology of the outermost layer; null if the message is unprotected. */
  readonly technology: 'smime' | 'openpgp' | null;
  readonly encryption: 'opened' | 'not-opened' | 'none';
  readonly signature: 'valid' | 'gateway' | 'not-verified' | 'none';
  /** Why the signature is not valid, as a code from domain/mail/structure/verdict.ts. */
  readonly problem: string | null;
  readonly signerAddress: string;
  readonly signerIssuer: string;
  readonly algorithms: readonly string[];
  /** Whether the body has more than plain text. The admin server has it at `/demo-mailbox/ID/body`. */
  readonly hasHtml: boolean;
  readonly attachments: readonly AttachmentInfo[];
}

interface ComposedMessage {
  readonly from: string;
  readonly to: readonly string[];
  readonly subject: string;
  readonly text: string;
  readonly attachment?: { readonly name: string; readonly base64: string } | undefined;
}

const DEMO_RECIPIENTS = [DEMO_PARTNER, DEMO_PARTNER_PGP];
const SOURCE_CHARS_MAX = 200_000; // More than anyone reads in the UI.

export type MailboxService = ReturnType<typeof createMailboxService>;

export function createMailboxService(deps: DemoDeps) {
  const ipc = createIpcClient<MailboxPort>(deps.layout.mailboxSocket);
  const call: Call<MailboxPort> = (method, params) =>
    ipc.call(method, params).catch((error: Error & { code?: string }) => {
      if (error.code === 'no-such-mail') throw new AdminRefusal('unknown', 'demo.noMessage');
      if (error.code === 'not-answerable') throw new AdminRefusal('not-allowed', quotedText(error));
      throw new AdminRefusal('unavailable', 'demo.notResponding');
    });
  const list = (): Promise<readonly StoredMessage[]> => call('list', {});
  /** Accepts an ID prefix. */
  const find = async (id: string): Promise<StoredMessage> =>
    resolveShortId(id, await list(), 'demo.noMessage');
  const fetchRaw = async ({ id }: StoredMessage): Promise<Uint8Array> => (await call('get', { id })).raw;
  return {
    async list(): Promise<readonly MailboxRow[]> {
      return (await list()).map(toMailboxRow);
    },
    async get(id: string): Promise<MailboxMessage> {
      const messages = await list();
      const message = resolveShortId(id, messages, 'demo.noMessage');
      const knownKeys = keysKnownToRecipient(deps, message);
      const rendered = await call('open', { id: message.id, trustStore: knownKeys });
      return {
        ...toMailboxMessage(message, await fetchRaw(message)),
        reading: rendered,
        spoolId: await findTrace(deps, message),
        pdfPassword: findPdfPassword(message, messages),
      };
    },
    /** The sanitised body as an HTML document. */
    async getBodyHtml(id: string): Promise<Uint8Array> {
      return (await call('document', { id })).html;
    },
    /** An attachment by its position or, without one, the whole message as it was sent. */
    async getFile(id: string, index?: number): Promise<MessageFile> {
      const message = await find(id);
      if (index === undefined)
        return { name: 'message.eml', type: 'message/rfc822', content: await fetchRaw(message) };
      const file = await call('attachment', { id: message.id, index });
      if (!file) throw new AdminRefusal('unknown', 'demo.noAttachment');
      return file;
    },
    /** Sends a message from the demo user to a sample recipient through the gateway. */
    async sendSample({ technology }: { technology: SampleKind }): Promise<SentMessage> {
      const sample = SAMPLE_MESSAGES[technology];
      return submitDraft(deps, technology === 'pdf' ? withKnownPassword(deps, sample, await list()) : sample);
    },
    async send({ from, to, subject, text, attachment }: ComposedMessage): Promise<SentMessage> {
      return submitDraft(deps, {
        from: { name: '', address: parseAddressInput(from) },
        to: to.map((address) => ({ name: '', address: parseAddressInput(address) })),
        subject,
        text,
        attachment: attachment && {
          name: attachment.name,
          content: Buffer.from(attachment.base64, 'base64'),
        },
      });
    },
    /** Has the demo recipient send an encrypted, signed reply to message `id` through the gateway. */
    async replyEncrypted({ id }: { id: string }) {
      const message = await find(id);
      const { raw, from, to } = await call('reply', {
        id: message.id,
        trustStore: keysKnownToRecipient(deps, message),
      });
      await submitMessage(deps, 'outside', { from, to: [to] }, Buffer.from(raw));
    },
    async clear() {
      await call('clear', {});
    },
  };
}

/** What the demo recipient knows about us: our CA certificate and the sender's OpenPGP key. */
function keysKnownToRecipient({ models }: ServiceDeps, { sender }: StoredMessage): PartnerTrustStore {
  const keys = sender === null ? [] : models.ownKeys.listByAddress(sender);
  return {
    caCertificates: [...models.cas.listActive()].map((authority) => fromBase64Url(authority.facts.der)),
    openPgpKeys: keys
      .filter((key) => key.facts.technology === 'openpgp' && key.status === 'active')
      .map((key) => fromBase64Url(key.facts.publicKey)),
  };
}

function toMailboxRow(message: StoredMessage): MailboxRow {
  const { id, atMs, sender, recipients, subject, protection, sizeBytes, kind, messageIds, code } = message;
  return {
    id,
    arrivedAtMs: atMs,
    sender: sender ?? '',
    recipients,
    subject: decodeEncodedWords(subject),
    protection,
    sizeBytes,
    kind,
    messageIds,
    code,
  };
}

function toMailboxMessage(
  message: StoredMessage,
  raw: Uint8Array,
): Omit<MailboxMessage, 'reading' | 'spoolId' | 'pdfPassword'> {
  const parsed = parseMime(toOctets(raw));
  const report = parsed.kind === 'continue' ? firstValue(parsed.value.header, 'x-sealgate-report') : null;
  const hasKeys = /^(?:smime|openpgp)-/.test(message.protection);
  return {
    ...toMailboxRow(message),
    source: Buffer.from(raw.subarray(0, SOURCE_CHARS_MAX)).toString('latin1'),
    truncated: raw.length > SOURCE_CHARS_MAX,
    statusHeader: decodeEncodedWords(report ?? ''),
    answerable: hasKeys && message.recipients.some((address) => DEMO_RECIPIENTS.includes(address)),
  };
}

async function findTrace(
  { traces }: DemoDeps,
  { spoolId, messageIds }: StoredMessage,
): Promise<string | null> {
  if (spoolId !== null) return spoolId;
  for (const messageId of messageIds) {
    const { rows } = await traces.search({ search: messageId, state: null, before: null, limit: 1 });
    if (rows[0]) return rows[0].spoolId;
  }
  return null;
}
