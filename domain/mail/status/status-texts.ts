/**
 * Texts that report a message's encryption and signature to its reader.
 *
 * `subjectTags`, `delegateTag`, `bodyFrame`, `report.valid` and `report.byGateway` are also used to recognise forged status
 * indicators in incoming mail, and mail filters may match them: changing their wording is an incompatible change.
 */
import { createTranslator, type Format } from '#domain/kernel/text/message.ts';
import de from '#locales/de/status.json' with { type: 'json' };
import en from '#locales/en/status.json' with { type: 'json' };
import fr from '#locales/fr/status.json' with { type: 'json' };
import nl from '#locales/nl/status.json' with { type: 'json' };

export type StatusTexts = Format<typeof en>;

export const statusTexts = createTranslator({ en, de, nl, fr });
