/**
 * The layout of every page: head, the organisation's name or logo, and a footer with the language selector.
 *
 * Pages work without JavaScript, which only adds upload progress and preserves typed text. `root` is the relative path
 * to the site's root (`./`, `../` …), so the site works under any proxy path.
 */

import { LANGUAGES, type Language } from '#domain/kernel/language.ts';
import { brandFooter, faviconLink } from './brand-parts.ts';
import type { Branding } from './branding.ts';
import { Html, html } from './html.ts';
import { formatTimestamp, pageTexts } from './texts.ts';

/** What the layout needs to know about one page. */
export interface PageContext {
  readonly language: Language;
  readonly branding: Branding;
  readonly root: './' | '../' | '../../';
  /** Where the language form returns to, relative to the root. Null hides the language selector. */
  readonly returnPath: string | null;
  /** Optional navigation above the content, and extra style sheets and modules relative to the root. */
  readonly extras?: {
    readonly nav: Html;
    /** False hides the links to the account pages. */
    readonly hasAccount?: boolean;
    readonly styleSheets: readonly string[];
    readonly scripts: readonly string[];
  };
}

/** Used until a link has identified the organisation. */
export const DEFAULT_BRANDING: Branding = { organisation: '', colour: '#1c5d99', logo: null, footer: '' };

export function page(pageContext: PageContext, title: string, content: Html): string {
  const { language, branding, root, extras } = pageContext;
  return html`${new Html('<!doctype html>')}
<html lang="${language}">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="robots" content="noindex">
<meta name="color-scheme" content="light dark">
<title>${title}${branding.organisation === '' ? '' : ` · ${branding.organisation}`}</title>
${faviconLink(branding)}
<link rel="stylesheet" href="${root}portal.css">
<link rel="stylesheet" href="${root}look/${branding.colour.slice(1)}.css">
${(extras?.styleSheets ?? []).map((name) => html`<link rel="stylesheet" href="${root}${name}">`)}
</head>
<body>
<header class="band"><div class="inner">${renderBrand(branding)}</div></header>
${extras?.nav ?? null}
<main class="inner">
<h1>${title}</h1>
${content}
</main>
<footer class="inner foot">
${brandFooter(branding, language)}
${languageForm(pageContext)}
</footer>
<script type="module" src="${root}portal.js"></script>
${(extras?.scripts ?? []).map((name) => html`<script type="module" src="${root}${name}"></script>`)}
</body>
</html>
`.text;
}

function renderBrand({ logo, organisation }: Branding): Html {
  if (logo === null) return html`<span class="brand">${organisation}</span>`;
  return html`<img class="logo" src="data:${logo.type};base64,${logo.base64}" alt="${organisation}">`;
}

function languageForm({ language, returnPath, root }: PageContext): Html {
  if (returnPath === null) return html``;
  const choices = LANGUAGES.map(
    (option) =>
      html`<option value="${option}" lang="${option}"${option === language ? new Html(' selected') : ''}>${pageTexts(option)('common.languageName')}</option>`,
  );
  return html`<form class="language" method="post" action="${root}language">
<input type="hidden" name="here" value="${returnPath}">
<label for="language">${pageTexts(language)('common.chooseLanguage')}</label>
<select id="language" name="language">${choices}</select>
<button type="submit" class="quiet">OK</button>
</form>`;
}

/** A time in UTC, which the script converts to the reader's time zone. */
export function timeElement(language: Language, atMs: number): Html {
  return html`<time datetime="${new Date(atMs).toISOString()}">${formatTimestamp(language, atMs)}</time>`;
}

/** Screen readers announce it immediately. */
export function alertBox(text: string): Html {
  return html`<p class="alert" role="alert">${text}</p>`;
}

/** A text whose `{{date}}` placeholder becomes a `<time>` element. */
export function withDate(language: Language, text: string, atMs: number): Html {
  const [before = '', after = ''] = text.split('{{date}}');
  return html`${before}${timeElement(language, atMs)}${after}`;
}

/** The CSRF token of a form. */
export const tokenField = (formToken: string): Html =>
  html`<input type="hidden" name="token" value="${formToken}">`;

export const signOutButton = ({ language }: PageContext, formToken: string): Html =>
  html`${tokenField(formToken)}<button type="submit" class="quiet">${pageTexts(language)('common.signOut')}</button>`;

/** Shows a text that could not be sent, because its author has no other copy of it. */
export function unsentText({ language }: PageContext, message: string): Html {
  return html`<div class="stack"><label for="written">${pageTexts(language)('common.yourText')}</label>
<textarea id="written" rows="12" readonly>
${message}</textarea></div>`;
}
