/** Composes an email about the message in the pipeline, with the letterhead of the right mail domain. */

import { buildNotice, type NoticeInput } from '#domain/mail/notices/notice.ts';
import { encodeReportedFields } from '#domain/mail/reported-original.ts';
import { type ClassifiedMail, type PlannedMail, responsibleSender } from '#domain/mail/stages.ts';
import { causesNotices, type NoticeSigning } from '#domain/policy/planning/notice-signing.ts';
import { signNotice } from '#node/mail/pipeline/content/sign-notice.ts';
import type { PipelinePorts } from '#node/mail/pipeline/contracts/ports.ts';
import type { SigningKeys } from '#node/pki/keyring/signing-keys.ts';
import { isLogUnavailable } from '#node/storage/ledger/execute.ts';
import { findDisplayNames } from './display-names.ts';

export async function composeNotice(
  message: Pick<ClassifiedMail, 'header'>,
  { callMain, keys }: Pick<PipelinePorts, 'callMain' | 'keys'>,
  notice: Omit<NoticeInput, 'letterhead' | 'nowMs'> & { readonly sign?: NoticeSigning | undefined },
): Promise<Uint8Array[]> {
  const { from, to, language, sign } = notice;
  const letterhead = await callMain('letterhead', { from, to, language });
  const chunks = buildNotice({ ...notice, letterhead, nowMs: Date.now() });
  if (!sign) return chunks;
  const signingKeys = await loadSigningKeys(message, from, sign, callMain);
  return (await signNotice(chunks, sign.method, signingKeys, keys)) ?? chunks;
}

/** A message does not wait for the event log only so that its notification can be signed. */
async function loadSigningKeys(
  { header }: Pick<ClassifiedMail, 'header'>,
  address: string,
  sign: NoticeSigning,
  callMain: PipelinePorts['callMain'],
): Promise<SigningKeys> {
  try {
    return await callMain('signingKeys', { ...sign, address, receivedAtMs: header.session.receivedAtMs });
  } catch (error) {
    if (!isLogUnavailable(error)) throw error;
    return { smime: null, openpgp: null };
  }
}

/** How the rule signs the emails that announce the message to this recipient. */
export function getNoticeSigning(
  { plans }: Pick<PlannedMail, 'plans'>,
  recipient: string,
): NoticeSigning | undefined {
  const { sign, signAs, signsNotification } =
    plans.find((plan) => plan.recipient === recipient)?.copies.find(causesNotices)?.protection ?? {};
  const method = signsNotification ?? sign;
  return method ? { method, signAs } : undefined;
}

/** Runs before a mailbox is opened, because a background job sends its invitation at once, and creates no signing key. */
export async function prepareLaterNotices(
  message: PlannedMail,
  { callMain }: Pick<PipelinePorts, 'callMain'>,
): Promise<void> {
  const from = responsibleSender(message);
  if (from === null || message.header.portalCopy) return;
  for (const { recipient: to, copies } of message.plans) {
    if (!copies.some(causesNotices)) continue;
    const sign = getNoticeSigning(message, to);
    if (sign) await loadSigningKeys(message, from, sign, callMain);
    await callMain('recordCorrespondence', {
      from,
      to,
      sign,
      reportsOn: encodeReportedFields(message),
      ...findDisplayNames(message, from, to),
    });
  }
}
