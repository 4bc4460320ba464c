/** The texts around every notice and delivery report. They have their own catalogue, so that `send` loads no others. */
import type { Language } from '#domain/kernel/language.ts';
import { createTranslator } from '#domain/kernel/text/message.ts';
import de from '#locales/de/notice-layout.json' with { type: 'json' };
import en from '#locales/en/notice-layout.json' with { type: 'json' };
import fr from '#locales/fr/notice-layout.json' with { type: 'json' };
import nl from '#locales/nl/notice-layout.json' with { type: 'json' };

export const layoutTexts = createTranslator({ en, de, nl, fr });

/** The display name on everything that the gateway writes to its own users. */
export const gatewayName = (language: Language): string => layoutTexts(language)('fromName');
