/** The parts of a page that show an organisation's branding: its footer and favicon. */
import { contrastColour } from '#domain/kernel/colour.ts';
import type { Language } from '#domain/kernel/language.ts';
import { telUrl } from '#domain/partners/notices/contact-details.ts';
import type { Branding } from './branding.ts';
import { Html, html } from './html.ts';
import { pageTexts } from './texts.ts';

/** Excludes trailing punctuation, which belongs to the sentence. */
const WEB_ADDRESS = /((?:https?:\/\/|\bwww\.)[^\s<>"]*[^\s<>".,;:!?)])/;

/** Opens in a new tab, so that text which the visitor has typed is not lost. */
const externalLink = (url: string, label: string): Html =>
  html`<a href="${url}" target="_blank" rel="noopener">${label}</a>`;

const joinHtml = (parts: readonly Html[], separator: string): Html =>
  new Html(parts.map(({ text }) => text).join(separator));

function linkify(line: string): Html {
  const parts = line
    .split(WEB_ADDRESS)
    .map((part, i) =>
      i % 2 === 0 ? html`${part}` : externalLink(part.replace(/^www\./, 'https://www.'), part),
    );
  return html`${parts}`;
}

/** A paragraph of the parts that are not empty, or null if there are none. */
function renderLine(...parts: (Html | '')[]): Html | null {
  const nonEmpty = parts.filter((part) => part !== '');
  return nonEmpty.length === 0 ? null : html`<p>${joinHtml(nonEmpty, ' · ')}</p>`;
}

/** The contact details, the footer text, and the links to the legal notice and privacy policy. */
export function brandFooter({ organisation, footer, contact }: Branding, language: Language): Html {
  const t = pageTexts(language);
  const { phone = '', email = '', address = '', legalUrl = '', privacyUrl = '' } = contact ?? {};
  const lines = [organisation, ...address.split('\n')].filter(Boolean).map((text) => html`${text}`);
  const postalAddress = address && joinHtml(lines, '<br>');
  const text = footer
    .split(/\n{2,}/)
    .filter((paragraph) => paragraph.trim() !== '')
    .map((paragraph) => html`<p>${joinHtml(paragraph.split('\n').map(linkify), '<br>')}</p>`);
  const contactLine = renderLine(
    phone && html`<a href="${telUrl(phone)}">${phone.replaceAll(' ', '\u00a0')}</a>`,
    email && html`<a href="mailto:${email}">${email}</a>`,
  );
  const legalLine = renderLine(
    legalUrl && externalLink(legalUrl, t('branding.legalNotice')),
    privacyUrl && externalLink(privacyUrl, t('branding.privacyPolicy')),
  );
  return html`${renderLine(postalAddress)}${contactLine}${text}${legalLine}`;
}

/** A padlock on the organisation's colour. Logos are too wide to be legible at 16 pixels. */
export function faviconLink({ colour }: Branding): Html {
  const foreground = contrastColour(colour);
  const svg =
    `<svg xmlns='http://www.w3.org/2000/svg' viewBox='0 0 16 16'><rect width='16' height='16' rx='3' fill='${colour}'/>` +
    `<path d='M4 7h8v6H4z' fill='${foreground}'/><path d='M6 7V5a2 2 0 0 1 4 0v2' fill='none' stroke='${foreground}' stroke-width='1.4'/></svg>`;
  return html`<link rel="icon" type="image/svg+xml" href="data:image/svg+xml;base64,${btoa(svg)}">`;
}
