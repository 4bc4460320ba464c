/** Finds the passwords of the demo mailbox's PDF messages in the notifications to their senders. */

import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import type { StoredMessage } from '#node/mail/demo/message-store.ts';
import type { Draft } from './submit-draft.ts';

/** The PDF passwords that a sender has been given for a recipient, newest first. */
function listPdfPasswords(
  sender: string | null,
  recipient: string | undefined,
  messages: readonly StoredMessage[],
) {
  return messages
    .filter(({ recipients }) => sender !== null && recipients.includes(sender))
    .flatMap((notice) =>
      notice.passwords
        .filter((shared) => shared.method === 'pdf' && shared.recipient === recipient)
        .map(({ password }) => ({ password, notice })),
    );
}

/** The sender is notified of a password only with the first PDF that uses it, so later PDFs fall back to an earlier notification. */
export function findPdfPassword(
  message: StoredMessage,
  messages: readonly StoredMessage[],
): { password: string; noticeId: string } | null {
  if (message.protection !== 'pdf-encrypted') return null;
  const [messageId = ''] = message.messageIds;
  const candidates = listPdfPasswords(message.sender, message.recipients[0], messages);
  const match =
    candidates.find(({ notice }) => notice.messageIds.includes(messageId)) ??
    candidates.find(({ notice }) => notice.atMs <= message.atMs);
  return match ? { password: match.password, noticeId: match.notice.id } : null;
}

/** Requests a new PDF password, as a sender would, if the notification with the current one has left the mailbox. */
export function withKnownPassword(
  { models }: ServiceDeps,
  draft: Draft,
  messages: readonly StoredMessage[],
): Draft {
  const sender = draft.from.address;
  const recipient = draft.to[0]?.address ?? '';
  const hasPassword = models.pdf.getPair(sender, recipient).passwords.length > 0;
  if (!hasPassword || listPdfPasswords(sender, recipient, messages).length > 0) return draft;
  return { ...draft, subject: `${draft.subject} {${models.pdf.policy.commands.reset}}` };
}
