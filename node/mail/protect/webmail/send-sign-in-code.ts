/**
 * Mails the code that a webmail server asks for behind a password: it sends nothing itself. One that is older than it is good for is
 * forgotten: the gateways were away, and its reader has signed in anew.
 */

import { noticeTexts } from '#domain/partners/notices/notice-texts.ts';
import type { WebmailAccount } from '#domain/partners/webmail/webmail-account.ts';
import { CODE_MINUTES, type Note } from '#node/partners/webmail/protocol/notes.ts';
import { noticePieces } from '../notices/system-mail.ts';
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
  const t = noticeTexts(language);
  await write({
    id: `webmail code ${mailbox} ${atMs}`,
    spoolId: `${node}.0.webmail-code`,
    ...{ kind: 'notice', sender: null, to, zone: 'outside', expiresAtMs },
    pieces: noticePieces(nowMs, {
      from,
      to,
      subject: t('code.webmail.subject'),
      text: t('code.webmail.text', { code: `${code.slice(0, 4)} ${code.slice(4)}`, minutes: CODE_MINUTES }),
    }),
  });
}
