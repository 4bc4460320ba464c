/** Chooses the languages of the notices about a PDF. */

import type { Language } from '#domain/kernel/language.ts';
import { getAddressLanguage } from '#node/mail/notices/address-language.ts';
import type { PairId } from '#node/partners/pdf-passwords/pair-passwords.ts';
import type { ReadModels } from '#projections/read-models.ts';
import { getCurrentAccountForSender } from '#projections/webmail-owners.ts';

/** The sender's language is that of the mail domain, which is also the fallback for the recipient. */
export function resolvePdfLanguages(
  models: ReadModels,
  sender: string,
  pair: PairId,
  messageLanguage?: Language,
): { senderLanguage: Language; partnerLanguage: Language } {
  const domainLanguage = getAddressLanguage(models, sender);
  const chosen =
    models.pdf.getPair(pair.sender, pair.recipient).language ??
    getCurrentAccountForSender(models, pair.recipient, sender).language;
  return { senderLanguage: domainLanguage, partnerLanguage: chosen ?? messageLanguage ?? domainLanguage };
}
