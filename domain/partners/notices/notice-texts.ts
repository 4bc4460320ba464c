/** Texts of the notices that the gateway sends to senders, recipients and administrators. */
import { createTranslator } from '#domain/kernel/text/message.ts';
import de from '#locales/de/notices.json' with { type: 'json' };
import en from '#locales/en/notices.json' with { type: 'json' };
import fr from '#locales/fr/notices.json' with { type: 'json' };
import nl from '#locales/nl/notices.json' with { type: 'json' };

export const noticeTexts = createTranslator({ en, de, nl, fr });
