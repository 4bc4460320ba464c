/** One-time codes that let a recipient reply to a PDF without its password, if the message's rule allows them. */

import { addressKey, getDomain } from '#domain/formats/address/address.ts';
import type { Language } from '#domain/kernel/language.ts';
import { MINUTE_MS } from '#domain/kernel/time-units.ts';
import { codeNotice } from '#domain/partners/notices/code-notice.ts';
import { noticeTexts } from '#domain/partners/notices/notice-texts.ts';
import { CODE_VALID_MINUTES } from '#domain/partners/one-time-code.ts';
import { type NoticePorts, sendNotice } from '#node/mail/notices/send-notice.ts';
import type { WriteSystemMail } from '#node/mail/notices/system-mail.ts';
import { type CodePorts, issueCode, verifyCode } from '#node/mail/protect/partners/codes/one-time-codes.ts';
import { mayHaveBeenSent, type Sms } from '#node/mail/sms/sms.ts';
import { getDomainBranding } from '#node/partners/page-kit/branding.ts';
import type { PdfLink } from '#node/partners/pdf-passwords/link-token.ts';
import type { CodeMethod, CodeSent } from '#node/partners/portal/backend/port.ts';
import type { ReadModels } from '#projections/read-models.ts';

export interface SignInCodeDeps extends CodePorts, NoticePorts {
  readonly models: ReadModels;
  readonly write: WriteSystemMail;
  readonly sms: Sms;
}

/** Empty if the policy requires a second factor, which a code alone must not replace. */
export function allowedCodeMethods(
  { pdf }: ReadModels,
  { sender, recipient, details }: PdfLink,
): CodeMethod[] {
  const isErased = pdf.getPair(sender, recipient).passwords.length === 0;
  return isErased || pdf.policy.secondFactor !== 'none' ? [] : (details?.codes ?? []);
}

/** Where a code goes. A code for a number that has since been replaced is no longer valid. */
async function resolveChannel({ sms }: SignInCodeDeps, { recipient, writer }: PdfLink, method: CodeMethod) {
  const to = method === 'sms' ? await sms.findPhoneNumber(recipient, writer) : addressKey(recipient);
  return to === null ? null : { to, subject: `portal ${method} ${addressKey(recipient)} ${to}` };
}

export async function sendSignInCode(
  deps: SignInCodeDeps,
  link: PdfLink,
  method: CodeMethod,
  language: Language,
): Promise<CodeSent> {
  const { writer, recipient } = link;
  const channel = await resolveChannel(deps, link, method);
  if (!channel) return { kind: 'unavailable' };
  const issued = await issueCode(deps, channel.subject);
  if (issued.kind === 'wait') return { kind: 'locked', waitMs: issued.waitMs };
  const codeDetails = { code: issued.code, minutes: CODE_VALID_MINUTES };
  if (method === 'sms') {
    const { organisation } = getDomainBranding(deps.models, getDomain(writer), language);
    const text = noticeTexts(language)('code.reply.sms', { ...codeDetails, organisation });
    const traceFields = { purpose: 'code', sender: writer, recipient } as const;
    const result = await deps.sms.sendSms({ to: channel.to, text, traceFields });
    return { kind: mayHaveBeenSent(result) ? 'sent' : 'unavailable' };
  }
  const nowMs = deps.nowMs();
  await sendNotice(deps, {
    id: `reply code ${recipient} ${nowMs}`,
    spoolId: `${deps.node}.0.pdf-code`,
    kind: 'signInCode',
    language,
    from: writer,
    to: recipient,
    toName: link.details?.name,
    signing: 'pdf',
    expiresAtMs: nowMs + CODE_VALID_MINUTES * MINUTE_MS,
    traceFields: { purpose: 'code' },
    content: codeNotice(language, { site: 'reply', ...codeDetails }),
  });
  return { kind: 'sent' };
}

export async function verifySignInCode(
  deps: SignInCodeDeps,
  link: PdfLink,
  method: CodeMethod,
  code: string,
) {
  const channel = await resolveChannel(deps, link, method);
  return channel ? verifyCode(deps, channel.subject, code) : 'expired';
}
