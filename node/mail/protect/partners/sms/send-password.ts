/** Sends a generated password by SMS, if the PDF policy says so. If that is not possible, the sender passes it on. */

import type { Language } from '#domain/kernel/language.ts';
import { noticeTexts } from '#domain/partners/notices/notice-texts.ts';
import type { MailContext } from '#node/mail/context/context.ts';
import type { Sms } from '#node/mail/sms/sms.ts';
import { catchUp } from '#node/storage/ledger/models-feed.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import type { Fact, Outbox } from '#node/storage/pending/outbox.ts';

export interface PasswordSmsPorts extends Pick<MailContext, 'models' | 'feed'> {
  readonly sms: Sms;
  readonly ledger: Pick<LedgerPort, 'head'>;
  readonly outbox: Pick<Outbox, 'record' | 'has'>;
}

interface PasswordSms {
  readonly kind: 'pdf' | 'webmail';
  /** The message that needs it. */
  readonly spoolId: string;
  readonly sender: string;
  readonly recipient: string;
  readonly language: Language;
  readonly isDelivered: boolean;
  password(): Promise<string>;
  /** Recorded after sending, so that a message that is processed twice causes one SMS. */
  readonly deliveryFact: Fact;
}

/** Returns whether the provider has accepted the password, now or earlier. */
export async function sendPasswordBySms(ports: PasswordSmsPorts, request: PasswordSms): Promise<boolean> {
  const { kind, sender, recipient, language, deliveryFact } = request;
  if (ports.models.pdf.policy.delivery !== 'sms') return false;
  if (request.isDelivered || ports.outbox.has(deliveryFact.meta.requestId)) return true;
  const to = await ports.sms.findPhoneNumber(recipient, sender);
  if (to === null) return false;
  const text = noticeTexts(language)(`sms.password.${kind}`, { sender, password: await request.password() });
  const traceFields = { purpose: 'password', sender, recipient, message: request.spoolId } as const;
  if ((await ports.sms.sendSms({ to, text, traceFields })).kind !== 'sent') return false;
  if ((await ports.outbox.record(deliveryFact)) === 'recorded') await catchUp(ports);
  return true;
}
