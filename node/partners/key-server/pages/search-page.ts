/** The company's page for who wants to write to it: one field for an exact address, the keys of that person, the own authority. */
import { createHash, X509Certificate } from 'node:crypto';
import type { Language } from '#domain/kernel/language.ts';
import type { Found } from '#node/partners/key-server/questions/look-ups.ts';
import type { PublishedAuthority, PublishedPerson } from '#node/partners/key-server/questions/port.ts';
import { DE } from '#node/partners/key-server/texts/de.ts';
import { EN } from '#node/partners/key-server/texts/en.ts';
import { FR } from '#node/partners/key-server/texts/fr.ts';
import { NL } from '#node/partners/key-server/texts/nl.ts';
import type { SearchTexts } from '#node/partners/key-server/texts/texts.ts';
import { alertBox, type Frame, page } from '#node/partners/page-kit/frame.ts';
import { type Html, html } from '#node/partners/page-kit/html.ts';
import { fill, LANGUAGES, TEXTS as PORTAL_TEXTS, waitText } from '#node/partners/page-kit/texts/languages.ts';

const TEXTS: Readonly<Record<Language, SearchTexts>> = { en: EN, de: DE, nl: NL, fr: FR };

export interface SearchState {
  /** As it was typed; empty = nothing was searched for yet. */
  readonly typed: string;
  /** Null: no search, or what was typed is no address. */
  readonly found: Found<PublishedPerson> | null;
  readonly authorities: readonly PublishedAuthority[];
}

export function searchPage(frame: Frame, { typed, found, authorities }: SearchState): string {
  const texts = TEXTS[frame.language];
  const anchors = authorities.filter(({ isAnchor }) => isAnchor);
  return page(
    frame,
    texts.title,
    html`${typed === '' ? null : troubleOf(frame.language, typed, found)}
<p>${texts.lead}</p>
<form method="get" action="./" class="stack">
<input type="hidden" name="language" value="${frame.language}">
<label for="address">${texts.address}</label>
<input id="address" name="address" type="email" value="${typed}" autocomplete="email" autocapitalize="none" spellcheck="false" maxlength="254" required>
<button type="submit">${texts.search}</button>
</form>
${found?.kind === 'found' ? personOf(frame.language, found.value) : null}
${anchors.length === 0 ? null : html`<section><h2>${texts.authorities}</h2><p>${texts.authoritiesText}</p>${anchors.map((one) => authorityOf(texts, one))}</section>`}
${languageLinks(frame.language, typed)}`,
  );
}

function troubleOf(language: Language, typed: string, found: SearchState['found']): Html | null {
  const texts = TEXTS[language];
  if (found === null) return alertBox(texts.notAnAddress);
  switch (found.kind) {
    case 'found':
      return null;
    case 'nothing':
      return alertBox(fill(texts.none, { address: typed }));
    case 'unavailable':
      return alertBox(texts.unavailable);
    case 'too-many':
      return alertBox(fill(texts.tooMany, { time: waitText(PORTAL_TEXTS[language], found.waitMs) }));
  }
}

function personOf(language: Language, { address, certificates, openPgp }: PublishedPerson): Html {
  const texts = TEXTS[language];
  const file = (kind: string): string => `./${kind}?address=${encodeURIComponent(address)}`;
  const [certificate] = certificates;
  return html`<section class="found" role="status"><h2>${fill(texts.found, { address })}</h2>
${
  certificate === undefined
    ? null
    : html`<h3>${texts.certificate}</h3><p>${texts.certificateText}</p>
${factsOf(language, sha256(certificate.der), endOf(certificate.der))}
<p class="files"><a class="file" href="${file('certificate.cer')}" download>${texts.certificateFile}</a> <a href="${file('certificates.p7b')}" download>${texts.chainFile}</a></p>`
}${
  openPgp === null
    ? null
    : html`<h3>${texts.openPgp}</h3><p>${texts.openPgpText}</p>
${factsOf(language, openPgp.fingerprints[0] ?? '', openPgp.expiresAtMs)}
<p class="files"><a class="file" href="${file('key.asc')}" download>${texts.keyFile}</a></p>`
}</section>`;
}

function factsOf(language: Language, fingerprint: string, endMs: number | null): Html {
  const texts = TEXTS[language];
  const day =
    endMs === null
      ? null
      : new Intl.DateTimeFormat(language, { dateStyle: 'long', timeZone: 'UTC' }).format(endMs);
  return html`<dl class="about"><dt>${texts.fingerprint}</dt><dd><code>${grouped(fingerprint)}</code></dd>${
    day === null ? null : html`<dt>${texts.until}</dt><dd>${day}</dd>`
  }</dl>`;
}

/** SHA-1 too: Windows shows nothing else of a certificate. */
function authorityOf(texts: SearchTexts, { name, certificate }: PublishedAuthority): Html {
  const sha1 = createHash('sha1').update(certificate.bytes).digest('hex');
  return html`<h3>${name}</h3>
<dl class="about"><dt>SHA-256</dt><dd><code>${grouped(sha256(certificate.bytes))}</code></dd><dt>SHA-1</dt><dd><code>${grouped(sha1)}</code></dd></dl>
<p class="files"><a class="file" href=".${certificate.paths[0] ?? ''}" download>${texts.authorityFile}</a></p>`;
}

function languageLinks(current: Language, typed: string): Html {
  const address = typed === '' ? '' : `&address=${encodeURIComponent(typed)}`;
  const links = LANGUAGES.filter((one) => one !== current).map(
    (one) =>
      html`<a href="./?language=${one}${address}" lang="${one}" hreflang="${one}">${PORTAL_TEXTS[one].language}</a> `,
  );
  return html`<nav class="ways" aria-label="${PORTAL_TEXTS[current].chooseLanguage}">${links}</nav>`;
}

const sha256 = (der: Uint8Array): string => createHash('sha256').update(der).digest('hex');
const endOf = (der: Uint8Array): number => new X509Certificate(der).validToDate.getTime();
/** In fours, for reading aloud. */
const grouped = (hex: string): string => (hex.toUpperCase().match(/.{1,4}/g) ?? []).join(' ');
