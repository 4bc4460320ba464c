/** The languages of notices, PDFs and the pages for external users. */
export type Language = 'en' | 'de' | 'nl' | 'fr';
