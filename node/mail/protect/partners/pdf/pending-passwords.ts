/**
 * Releases messages that wait for a PDF password once the recipient has registered, the invitation has expired, or the
 * event log or messenger is available again. Also sends reminders, expires invitations and resends passwords on
 * request.
 *
 * Only the gateway that records a reminder or notice sends it, so concurrent polls produce no duplicates.
 * A pair is one sender and one recipient, who share a PDF password.
 * The messenger is an external service, such as an SMS gateway, that delivers passwords to recipients.
 */

import { HOUR_MS } from '#domain/kernel/time-units.ts';
import type { PdfWait } from '#domain/mail/stages.ts';
import { currentPassword } from '#domain/partners/pdf/pdf-pair.ts';
import { allowsPdfRegistration } from '#domain/partners/pdf/pdf-policy.ts';
import type { WebmailAccount } from '#domain/partners/webmail/webmail-account.ts';
import { runAll } from '#node/platform/runtime/run-all.ts';
import type { Job } from '#node/platform/runtime/scheduler.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import { releaseQuarantineEntry } from '#node/storage/spool/quarantine-folder.ts';
import { getCurrentAccountForSender, listAccountsForSender } from '#projections/webmail-owners.ts';
import { sendToMessenger } from './hand-over-password.ts';
import { createPdfReminderSender, type MailingPorts } from './pdf-reminders.ts';
import { createWaitingLister, type WaitingMessage } from './waiting-messages.ts';

const POLL_MS = 1000; // Short, so that the message arrives right after registration.
const MESSENGER_BACKOFF_MIN_MS = 30_000;
const MESSENGER_BACKOFF_MAX_MS = HOUR_MS;

export interface PdfWaitPorts extends MailingPorts {
  /** Sends a mailbox password to the messenger. Returns false if it was not accepted. */
  readonly sendMailboxPassword: (account: WebmailAccount, sender: string) => Promise<boolean>;
  readonly ledger: MailingPorts['ledger'] & Pick<LedgerPort, 'status' | 'offline'>;
}

export function pendingPasswordsJob(ports: PdfWaitPorts): Job {
  const sendReminders = createPdfReminderSender(ports);
  const listWaiting = createWaitingLister(ports.layout);
  const isMessengerDue = createBackoff(ports.nowMs);

  async function run(): Promise<void> {
    let writable: Promise<boolean> | null = null;
    const isLogWritable = (): Promise<boolean> => {
      writable ??= ports.ledger.status().then((status) => status.writable);
      return writable;
    };
    const releaseIfReady = async ({ holdId, pdfWait }: WaitingMessage): Promise<void> => {
      const isReady = pdfWait.isMailbox ? isMailboxReady : isPdfReady;
      if (!(await isReady(ports, pdfWait, isLogWritable, isMessengerDue))) return;
      // If another part of the message is being processed, the next poll retries.
      if (releaseQuarantineEntry(ports.layout, holdId) === 'released')
        ports.log.info({ holdId }, 'released a message that was waiting for a password');
    };
    await runAll([
      ...(await listWaiting()).map((message) => () => releaseIfReady(message)),
      async () => {
        // Each reminder must be recorded before it is sent.
        const isOffline = !(await isLogWritable());
        if (!isOffline || (await ports.ledger.offline.status()).active) await sendReminders(isOffline);
      },
    ]);
  }

  return { name: 'release messages that wait for a password', intervalMs: POLL_MS, run, runAtStart: true };
}

async function isPdfReady(
  ports: PdfWaitPorts,
  wait: PdfWait,
  isLogWritable: () => Promise<boolean>,
  isMessengerDue: (key: string) => boolean,
): Promise<boolean> {
  const { pdf, users } = ports.models;
  const pair = {
    sender: pdf.resolvePairSender(wait.sender, wait.recipient, users.findOrganisation(wait.sender)),
    recipient: wait.recipient,
  };
  const password = currentPassword(pdf.getPair(pair.sender, pair.recipient), ports.nowMs());
  switch (wait.why) {
    case 'registration':
      return (
        password !== null ||
        !allowsPdfRegistration(pdf.policy) ||
        pdf.getInvitation(pair.sender, pair.recipient).status !== 'open'
      );
    case 'quorum':
      return password !== null || (await isLogWritable()) || (await ports.ledger.offline.status()).active;
    case 'messenger': {
      if (!password || password.handedOver || pdf.policy.delivery !== 'messenger') return true;
      if (!isMessengerDue(`${pair.sender}/${pair.recipient}`)) return false;
      return sendToMessenger(ports, pair, password, wait.sender);
    }
  }
}

/** The same check for a message to a webmail mailbox. */
async function isMailboxReady(
  ports: PdfWaitPorts,
  { why: reason, sender, recipient }: PdfWait,
  isLogWritable: () => Promise<boolean>,
  isMessengerDue: (key: string) => boolean,
): Promise<boolean> {
  const { pdf } = ports.models;
  const account = getCurrentAccountForSender(ports.models, recipient, sender);
  switch (reason) {
    case 'registration':
      return account.invitedUntil === null || !pdf.policy.selfRegistration;
    case 'quorum': {
      // A message to an open account waits for a password reset, which cannot be made offline.
      const isNew = listAccountsForSender(ports.models, recipient, sender).every(
        ({ status }) => status !== 'open',
      );
      return (await isLogWritable()) || (isNew && (await ports.ledger.offline.status()).active);
    }
    case 'messenger': {
      if (account.status !== 'open' || account.handedOver || pdf.policy.delivery !== 'messenger') return true;
      return (
        isMessengerDue(`mailbox ${recipient} ${account.suffix}`) && ports.sendMailboxPassword(account, sender)
      );
    }
  }
}

/** Exponential backoff per key. The returned function tells whether an attempt is due, and counts it. */
function createBackoff(nowMs: () => number): (key: string) => boolean {
  const attempts = new Map<string, { atMs: number; waitMs: number }>();
  return (key) => {
    const last = attempts.get(key);
    const now = nowMs();
    if (last && now < last.atMs) return false;
    // A key that is still waiting is tried as soon as it is due, so an entry this old is no longer needed.
    for (const [staleKey, { atMs }] of attempts)
      if (now > atMs + MESSENGER_BACKOFF_MAX_MS) attempts.delete(staleKey);
    const waitMs = last ? Math.min(last.waitMs * 2, MESSENGER_BACKOFF_MAX_MS) : MESSENGER_BACKOFF_MIN_MS;
    attempts.set(key, { atMs: now + waitMs, waitMs });
    return true;
  };
}
