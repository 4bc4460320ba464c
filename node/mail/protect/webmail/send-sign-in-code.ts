/**
 * Mails the code that a webmail server asks for behind a password: it sends nothing itself. One that is older than it is good for is
 * forgotten: the gateways were away, and its reader has signed in anew.
 */
import { buildNotice } from '#domain/mail/notice.ts';
import { WEBMAIL_CODE_TEXTS } from '#domain/partners/webmail/code-mail.ts';
import type { WebmailAccount } from '#domain/partners/webmail/webmail-account.ts';
import { CODE_MINUTES, type Note } from '#node/partners/webmail/protocol/notes.ts';
import type { SenderPorts } from './notify-sender.ts';

/** Resolves when it is queued. */
export async function mailCode(
  { write, models, node, nowMs }: Pick<SenderPorts, 'write' | 'models' | 'node' | 'nowMs'>,
  { mailbox, code, language, atMs }: Extract<Note, { readonly note: 'code' }>,
  { address: to, sender }: Pick<WebmailAccount, 'address' | 'sender'>,
): Promise<void> {
  const expiresAtMs = atMs + CODE_MINUTES * 60_000;
  if (nowMs() >= expiresAtMs) return;
  const [domain = ''] = [...models.people.domains()].map((one) => one.domain).sort();
  // A partner knows nobody else here; and every domain has a postmaster (RFC 5321 §4.5.1).
  const from = sender === '' ? `postmaster@${domain}` : sender;
  const { subject, text } = WEBMAIL_CODE_TEXTS[language];
  await write({
    id: `webmail code ${mailbox} ${atMs}`,
    spoolId: `${node}.0.webmail-code`,
    ...{ kind: 'notice', sender: null, to, zone: 'outside', expiresAtMs },
    pieces: (messageId) =>
      buildNotice({
        ...{ from, to, subject, messageId, kind: 'auto-generated', nowMs: nowMs() },
        text: text(`${code.slice(0, 4)} ${code.slice(4)}`, CODE_MINUTES),
      }),
  });
}
