/** The languages of notices, PDFs and the pages for external users. */
export const LANGUAGES = ['en', 'de', 'nl', 'fr'] as const;
export type Language = (typeof LANGUAGES)[number];

export const isLanguage = (value: unknown): value is Language => LANGUAGES.includes(value as Language);

/** The locale for dates and times. */
export const toLocale = (language: Language): string => (language === 'en' ? 'en-GB' : language);
