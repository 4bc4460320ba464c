/**
 * Sends the author's keys in a separate message, for recipients whose copy must not be modified or is delayed. It is
 * signed, because most clients store a signer's certificate automatically and can then encrypt replies.
 */

import { attachFiles } from '#domain/formats/mime/attach-files.ts';
import { toOctets } from '#domain/formats/mime/octets.ts';
import { concatChunks } from '#domain/formats/mime/text.ts';
import type { Language } from '#domain/kernel/language.ts';
import { reportLanguages } from '#domain/mail/notices/report-texts.ts';
import type { OutgoingNotice } from '#domain/mail/stages.ts';
import { NO_PROTECTION } from '#domain/mail/structure/verdict.ts';
import { noticeTexts } from '#domain/partners/notices/notice-texts.ts';
import type { SignMethod } from '#domain/policy/facts.ts';
import type { Copy } from '#domain/policy/planning/plan.ts';
import { newBoundary } from '#node/formats/crypto/boundary.ts';
import { type MailContent, parseContent } from '#node/mail/pipeline/content/content.ts';
import { selectKeyFiles } from '#node/mail/pipeline/content/key-files.ts';
import type { FactsResponse } from '#node/mail/pipeline/contracts/facts.ts';
import { buildNoticeMessageId, type PipelinePorts } from '#node/mail/pipeline/contracts/ports.ts';
import type { Protector, RewrittenMail } from '#node/mail/pipeline/contracts/rewritten-mail.ts';
import { composeNotice } from './compose-notice.ts';
import { findDisplayNames } from './display-names.ts';

export async function buildKeyMessages(
  message: RewrittenMail,
  { senderLanguage }: FactsResponse,
  signers: Readonly<Record<SignMethod, Protector>>,
  ports: PipelinePorts,
): Promise<OutgoingNotice[]> {
  const owner = message.facts.author;
  const language = senderLanguage ?? 'en';
  const messages: OutgoingNotice[] = [];
  for (const { recipient, keysApart } of message.plans) {
    const files = selectKeyFiles(message.keyFiles, keysApart);
    if (owner === null || files.length === 0) continue;
    const key = `keys ${recipient}`;
    const text = await composeNotice(message, ports, {
      kind: 'publicKeys',
      language,
      from: owner,
      to: recipient,
      ...findDisplayNames(message, owner, recipient),
      content: keyMessageContent(language, owner),
      messageId: buildNoticeMessageId(message, [key], ports),
    });
    const body = parseContent(toOctets(concatChunks(text)));
    const withKeys = body && parseContent(attachFiles(body.octets, body.entity, files, newBoundary));
    if (!withKeys) throw new Error('cannot parse the generated key message');
    const method = message.keyFiles.smime.length > 0 && keysApart?.includes('smime') ? 'smime' : 'openpgp';
    const chunks = [await signKeyMessage(withKeys, recipient, method, signers)];
    messages.push({ key, kind: 'mail', sender: owner, to: recipient, zone: 'outside', chunks });
  }
  return messages;
}

function keyMessageContent(language: Language, owner: string): { subject: string; text: string } {
  return {
    subject: noticeTexts(language)('publicKeys.subject', { owner }),
    text: reportLanguages(language)
      .map((textLanguage) => noticeTexts(textLanguage)('publicKeys.text', { owner }))
      .join('\n\n--\n\n'),
  };
}

/** Returns the unsigned message if the signer produces none. */
async function signKeyMessage(
  content: MailContent,
  recipient: string,
  method: SignMethod,
  signers: Readonly<Record<SignMethod, Protector>>,
): Promise<Uint8Array> {
  const version = { ...content, verdict: NO_PROTECTION, isUnwrapped: false };
  const copy = signedCopy(recipient, method);
  const to = [recipient];
  const recipients = [{ address: recipient }];
  const group = { index: 0, pass: 0, copy, version, recipients, encryptTo: to, originalRecipients: to };
  const signed = await signers[method](version, group, []);
  return concatChunks('chunks' in signed ? signed.chunks : content.octets.chunks());
}

const signedCopy = (deliverTo: string, sign: SignMethod): Copy => ({
  deliverTo,
  untouched: false,
  decrypt: false,
  verify: null,
  protection: { sign, signForm: 'clear', encrypt: null, headers: 'copied' },
  headerEdits: [],
});
