/** What the search page says, a key a text, the same in each language. `{name}` is filled in by the page. */
export interface SearchTexts {
  readonly title: string;
  readonly lead: string;
  readonly address: string;
  readonly search: string;
  readonly none: string;
  readonly notAnAddress: string;
  readonly tooMany: string;
  readonly unavailable: string;
  readonly found: string;
  readonly certificate: string;
  readonly certificateText: string;
  readonly openPgp: string;
  readonly openPgpText: string;
  readonly fingerprint: string;
  readonly until: string;
  readonly certificateFile: string;
  readonly chainFile: string;
  readonly keyFile: string;
  readonly authorities: string;
  readonly authoritiesText: string;
  readonly authorityFile: string;
}
