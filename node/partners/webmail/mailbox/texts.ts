/** The texts of the webmail pages. */

import de from '#locales/de/webmail.json' with { type: 'json' };
import en from '#locales/en/webmail.json' with { type: 'json' };
import fr from '#locales/fr/webmail.json' with { type: 'json' };
import nl from '#locales/nl/webmail.json' with { type: 'json' };
import { withPageTexts } from '#node/partners/page-kit/texts.ts';

export const webmailTexts = withPageTexts({ en, de, nl, fr });
