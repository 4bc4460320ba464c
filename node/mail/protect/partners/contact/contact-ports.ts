/** What the gateway's side of the contact page and of upload links depends on, and how it emails visitors. */
import type { MailContext } from '#node/mail/context/context.ts';
import type { WriteSystemMail } from '#node/mail/notices/system-mail.ts';
import type { KeysPort } from '#node/pki/keys/port.ts';

export interface ContactPorts
  extends Pick<MailContext, 'settings' | 'node' | 'hostname' | 'models' | 'nowMs' | 'log'> {
  readonly keys: Pick<KeysPort, 'sealToken' | 'openToken'>;
  readonly write: WriteSystemMail;
}

/** The sender of emails to visitors. It is not the mailbox, whose address is private, and a reply would be unencrypted. */
export const noReplyAddress = (domain: string): string => `noreply@${domain}`;
