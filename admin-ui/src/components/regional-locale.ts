/** Combines the UI's language with the browser's region, so that English in a German browser has a 24-hour clock. */
export function regionalLocale(language: string, browserLocale: string): string {
  const browser = new Intl.Locale(browserLocale.replace(/@.*/, '')).maximize(); // Linux may append `@posix`.
  const regional = `${language}-${browser.region ?? '001'}`;
  const isKnown = new Intl.DateTimeFormat(regional).resolvedOptions().locale === regional;
  // Plain `en` means the conventions of the United States; `en-001` is international English.
  return isKnown ? regional : `${language}-001`;
}
