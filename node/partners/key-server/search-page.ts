/** The public search page: a field for an exact address, that user's keys, and our root CAs. */

import { createHash, X509Certificate } from 'node:crypto';
import { LANGUAGES, type Language } from '#domain/kernel/language.ts';
import de from '#locales/de/key-server.json' with { type: 'json' };
import en from '#locales/en/key-server.json' with { type: 'json' };
import fr from '#locales/fr/key-server.json' with { type: 'json' };
import nl from '#locales/nl/key-server.json' with { type: 'json' };
import type { PublishedCa, PublishedUser } from '#node/partners/key-server/lookup/port.ts';
import type { LookupResult } from '#node/partners/key-server/lookup/rate-limit.ts';
import { alertBox, type PageContext, page } from '#node/partners/page-kit/frame.ts';
import { type Html, html } from '#node/partners/page-kit/html.ts';
import { formatWait, withPageTexts } from '#node/partners/page-kit/texts.ts';

const keyServerTexts = withPageTexts({ en, de, nl, fr });

export interface SearchState {
  /** The raw input; empty before the first search. */
  readonly query: string;
  /** Null if there was no search, or the input is not an address. */
  readonly found: LookupResult<PublishedUser> | null;
  readonly cas: readonly PublishedCa[];
}

export function searchPage(pageContext: PageContext, { query, found, cas }: SearchState): string {
  const t = keyServerTexts(pageContext.language);
  const anchors = cas.filter(({ isAnchor }) => isAnchor);
  return page(
    pageContext,
    t('title'),
    html`${query === '' ? null : problemAlert(pageContext.language, query, found)}
<p>${t('lead')}</p>
<form method="get" action="./" class="stack">
<input type="hidden" name="language" value="${pageContext.language}">
<label for="address">${t('address')}</label>
<input id="address" name="address" type="email" value="${query}" autocomplete="email" autocapitalize="none" spellcheck="false" maxlength="254" required>
<button type="submit">${t('search')}</button>
</form>
${found?.kind === 'found' ? renderUser(pageContext.language, found.value) : null}
${anchors.length === 0 ? null : html`<section><h2>${t('authorities')}</h2><p>${t('authoritiesText')}</p>${anchors.map((ca) => renderCa(pageContext.language, ca))}</section>`}
${languageLinks(pageContext.language, query)}`,
  );
}

function problemAlert(language: Language, query: string, found: SearchState['found']): Html | null {
  const t = keyServerTexts(language);
  if (found === null) return alertBox(t('notAnAddress'));
  switch (found.kind) {
    case 'found':
      return null;
    case 'not-found':
      return alertBox(t('none', { address: query }));
    case 'unavailable':
      return alertBox(t('unavailable'));
    case 'rate-limited':
      return alertBox(t('tooMany', { time: formatWait(language, found.waitMs) }));
  }
}

function renderUser(language: Language, { address, certificates, openPgp }: PublishedUser): Html {
  const t = keyServerTexts(language);
  const downloadUrl = (kind: string): string => `./${kind}?address=${encodeURIComponent(address)}`;
  const [certificate] = certificates;
  return html`<section class="found" role="status"><h2>${t('found', { address })}</h2>
${
  certificate === undefined
    ? null
    : html`<h3>${t('certificate')}</h3><p>${t('certificateText')}</p>
${renderKeyDetails(language, sha256(certificate.der), certificateExpiryMs(certificate.der))}
<p class="files"><a class="file" href="${downloadUrl('certificate.cer')}" download>${t('certificateFile')}</a> <a href="${downloadUrl('certificates.p7b')}" download>${t('chainFile')}</a></p>`
}${
  openPgp === null
    ? null
    : html`<h3>${t('openPgp')}</h3><p>${t('openPgpText')}</p>
${renderKeyDetails(language, openPgp.fingerprints[0] ?? '', openPgp.expiresAtMs)}
<p class="files"><a class="file" href="${downloadUrl('key.asc')}" download>${t('keyFile')}</a></p>`
}</section>`;
}

function renderKeyDetails(language: Language, fingerprint: string, expiresAtMs: number | null): Html {
  const t = keyServerTexts(language);
  const day =
    expiresAtMs === null
      ? null
      : new Intl.DateTimeFormat(language, { dateStyle: 'long', timeZone: 'UTC' }).format(expiresAtMs);
  return html`<dl class="about"><dt>${t('fingerprint')}</dt><dd><code>${formatFingerprint(fingerprint)}</code></dd>${
    day === null ? null : html`<dt>${t('until')}</dt><dd>${day}</dd>`
  }</dl>`;
}

/** Includes SHA-1, the only fingerprint that Windows shows. */
function renderCa(language: Language, { name, certificate }: PublishedCa): Html {
  const t = keyServerTexts(language);
  const sha1 = createHash('sha1').update(certificate.bytes).digest('hex');
  return html`<h3>${name}</h3>
<dl class="about"><dt>SHA-256</dt><dd><code>${formatFingerprint(sha256(certificate.bytes))}</code></dd><dt>SHA-1</dt><dd><code>${formatFingerprint(sha1)}</code></dd></dl>
<p class="files"><a class="file" href=".${certificate.paths[0] ?? ''}" download>${t('authorityFile')}</a></p>`;
}

function languageLinks(current: Language, query: string): Html {
  const address = query === '' ? '' : `&address=${encodeURIComponent(query)}`;
  const links = LANGUAGES.filter((language) => language !== current).map(
    (language) =>
      html`<a href="./?language=${language}${address}" lang="${language}" hreflang="${language}">${keyServerTexts(language)('common.languageName')}</a> `,
  );
  return html`<nav class="ways" aria-label="${keyServerTexts(current)('common.chooseLanguage')}">${links}</nav>`;
}

const sha256 = (der: Uint8Array): string => createHash('sha256').update(der).digest('hex');
const certificateExpiryMs = (der: Uint8Array): number => new X509Certificate(der).validToDate.getTime();
/** Groups of four, for reading aloud. */
const formatFingerprint = (hex: string): string => (hex.toUpperCase().match(/.{1,4}/g) ?? []).join(' ');
