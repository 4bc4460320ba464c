/** The UI's languages. Each catalogue is complete (test/system/e2e/translations.test.ts), so only the selected one is loaded. */
import i18next from 'i18next';
import { initReactI18next } from 'react-i18next';

export const LANGUAGES = { en: 'English', de: 'Deutsch', nl: 'Nederlands' } as const;
export type Language = keyof typeof LANGUAGES;

const STORAGE_KEY = 'sealgate-language';
const CATALOGUES = { en: () => import('./en.ts'), de: () => import('./de.ts'), nl: () => import('./nl.ts') };

const isLanguage = (text: string | null): text is Language => text !== null && Object.hasOwn(LANGUAGES, text);

function preferredLanguage(): Language {
  let stored: string | null = null;
  try {
    stored = localStorage.getItem(STORAGE_KEY);
  } catch {
    // Storage is disabled, so fall back to the browser's language.
  }
  if (isLanguage(stored)) return stored;
  return navigator.languages.map((l) => l.slice(0, 2)).find(isLanguage) ?? 'en';
}

async function load(language: Language): Promise<void> {
  if (i18next.hasResourceBundle(language, 'translation')) return;
  const { default: files } = await CATALOGUES[language]();
  for (const texts of Object.values(files)) i18next.addResourceBundle(language, 'translation', texts);
}

export async function setLanguage(language: Language): Promise<void> {
  await load(language);
  await i18next.changeLanguage(language);
  document.documentElement.lang = language;
  try {
    localStorage.setItem(STORAGE_KEY, language);
  } catch {
    // Storage is disabled, so the choice lasts only for this visit.
  }
}

export async function startLanguages(): Promise<void> {
  await i18next.use(initReactI18next).init({
    fallbackLng: false,
    resources: {},
    interpolation: { escapeValue: false }, // React already escapes.
    nsSeparator: false, // Reasons used as keys may contain a colon.
  });
  await setLanguage(preferredLanguage());
}
