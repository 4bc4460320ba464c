/** The calls that `web` makes to the demo mailbox. Errors: `no-such-mail`, `not-answerable`. */
import type { MessageContent, MessageFile } from './message-content.ts';
import type { StoredMessage } from './message-store.ts';
import type { PartnerTrustStore, PartnerView } from './read-as-partner.ts';

export type DecryptedDemoMessage = PartnerView & Pick<MessageContent, 'hasHtml' | 'attachments'>;

export interface MessageRequest {
  readonly id: string;
  /** The CAs and keys that the partner trusts. */
  readonly trustStore: PartnerTrustStore;
}

export interface MailboxPort {
  /** Newest first. */
  list(request: Record<never, never>): readonly StoredMessage[];
  get(request: { id: string }): { raw: Uint8Array };
  open(request: MessageRequest): DecryptedDemoMessage;
  document(request: { id: string }): { html: Uint8Array };
  attachment(request: { id: string; index: number }): MessageFile | null;
  /** Writes the demo partner's reply, without sending it. */
  reply(request: MessageRequest): { raw: Uint8Array; from: string; to: string };
  clear(request: Record<never, never>): void;
}
