/** In which language a partner is spoken to: her own choice, else that of the mail domain that writes. */

import type { Language } from '#domain/kernel/language.ts';
import type { WebmailAccount } from '#domain/partners/webmail/webmail-account.ts';
import type { ReadModels } from '#projections/read-models.ts';

export const partnerLanguageOf = (
  { people }: Pick<ReadModels, 'people'>,
  { language }: Pick<WebmailAccount, 'language'>,
  sender: string,
): Language => language ?? people.domainOf(sender)?.settings.language ?? 'en';
