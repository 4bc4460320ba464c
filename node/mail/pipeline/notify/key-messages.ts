/**
 * Sends the author's keys in a separate message, for recipients whose copy must not be modified or is delayed. It is
 * signed, because most clients store a signer's certificate automatically and can then encrypt replies.
 */

import { attachFiles } from '#domain/formats/mime/attach-files.ts';
import { toOctets } from '#domain/formats/mime/octets.ts';
import { concatChunks } from '#domain/formats/mime/text.ts';
import { reportLanguages } from '#domain/mail/notices/report-texts.ts';
import type { OutgoingNotice } from '#domain/mail/stages.ts';
import { NO_PROTECTION } from '#domain/mail/structure/verdict.ts';
import { noticeTexts } from '#domain/partners/notices/notice-texts.ts';
import type { SignMethod } from '#domain/policy/facts.ts';
import type { Copy } from '#domain/policy/planning/plan.ts';
import { newBoundary } from '#node/formats/crypto/boundary.ts';
import { parseContent } from '#node/mail/pipeline/content/content.ts';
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
  const messages: OutgoingNotice[] = [];
  for (const { recipient, keysApart } of message.plans) {
    const files = selectKeyFiles(message.keyFiles, keysApart);
    if (owner === null || files.length === 0) continue;
    const key = `keys ${recipient}`;
    const language = senderLanguage ?? 'en';
    const text = await composeNotice(message, ports, {
      kind: 'publicKeys',
      language,
      from: owner,
      to: recipient,
      ...findDisplayNames(message, owner, recipient),
      content: {
        subject: noticeTexts(language)('publicKeys.subject', { owner }),
        text: reportLanguages(language)
          .map((textLanguage) => noticeTexts(textLanguage)('publicKeys.text', { owner }))
          .join('\n\n--\n\n'),
      },
      messageId: buildNoticeMessageId(message, [key], ports),
    });
    const body = parseContent(toOctets(concatChunks(text)));
    const withKeys = body && parseContent(attachFiles(body.octets, body.entity, files, newBoundary));
    if (!withKeys) throw new Error('cannot parse the generated key message');
    const sign = message.keyFiles.smime.length > 0 && keysApart?.includes('smime') ? 'smime' : 'openpgp';
    const version = { ...withKeys, verdict: NO_PROTECTION, isUnwrapped: false };
    const copy = signedCopy(recipient, sign);
    const to = [recipient];
    const recipients = [{ address: recipient }];
    const group = { index: 0, pass: 0, copy, version, recipients, encryptTo: to, originalRecipients: to };
    const signed = await signers[sign](version, group, []);
    const chunks = [concatChunks('chunks' in signed ? signed.chunks : withKeys.octets.chunks())];
    messages.push({ key, kind: 'mail', sender: owner, to: recipient, zone: 'outside', chunks });
  }
  return messages;
}

const signedCopy = (deliverTo: string, sign: SignMethod): Copy => ({
  deliverTo,
  untouched: false,
  decrypt: false,
  verify: null,
  protection: { sign, signForm: 'clear', encrypt: null, headers: 'copied' },
  headerEdits: [],
});
