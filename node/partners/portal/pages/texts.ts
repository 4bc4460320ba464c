/** The texts of the portal pages. */
import de from '#locales/de/portal.json' with { type: 'json' };
import en from '#locales/en/portal.json' with { type: 'json' };
import fr from '#locales/fr/portal.json' with { type: 'json' };
import nl from '#locales/nl/portal.json' with { type: 'json' };
import { withPageTexts } from '#node/partners/page-kit/texts.ts';

export const portalTexts = withPageTexts({ en, de, nl, fr });
