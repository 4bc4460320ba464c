/**
 * The HTML part of an email that the gateway writes. It has no remote content.
 *
 * Outlook lays out with Word and many webmail clients drop style sheets, so the layout is tables with inline styles.
 * The style sheet only adds dark mode.
 */
import { contrastColour } from '#domain/kernel/colour.ts';
import type { Language } from '#domain/kernel/language.ts';
import { escapeHtml } from '#domain/kernel/text/escape-html.ts';
import { layoutTexts } from './layout-texts.ts';
import type { Letterhead, NoticeBlock, NoticeButton } from './notice-content.ts';

const FONT = "font-family:-apple-system,'Segoe UI',Roboto,Helvetica,Arial,sans-serif";
const WRAP = 'overflow-wrap:anywhere;word-break:break-word';
const MUTED = 'color:#525a66;font-size:14px;line-height:21px';
const TABLE = 'role="presentation" cellpadding="0" cellspacing="0" border="0"';
const INDENT_SPACES_MAX = 6;
const PIXELS_PER_SPACE = 4;
const DARK_MODE =
  '@media (prefers-color-scheme:dark){' +
  '.page{background:#15171a!important}' +
  '.card{background:#23262b!important;color:#eceef1!important}' +
  '.muted{color:#b4bac4!important}' +
  '.code,.other{background:#33373e!important;color:#ffffff!important}' +
  '.button{border-color:#b4bac4!important}}';

interface Page {
  readonly language: Language;
  readonly subject: string;
  readonly blocks: readonly NoticeBlock[];
  readonly letterhead: Letterhead;
  /** A `cid:` or `data:` URL; null if there is no logo. */
  readonly logoUrl: string | null;
}

export function renderNoticeHtml(page: Page): string {
  const { language, subject, blocks, letterhead } = page;
  return `<!DOCTYPE html>
<html lang="${language}">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width,initial-scale=1">
<meta name="color-scheme" content="light dark">
<title>${escapeHtml(subject)}</title>
<style>${DARK_MODE}</style>
</head>
<body class="page" style="margin:0;padding:0;background:#f1f3f5">
<table ${TABLE} width="100%" class="page" style="background:#f1f3f5"><tr><td align="center" style="padding:12px 8px">
<!--[if mso]><table ${TABLE} width="600"><tr><td><![endif]-->
<table ${TABLE} width="100%" style="max-width:600px;table-layout:fixed">
<tr>${headingHtml(page)}</tr>
<tr><td class="card" align="left" style="padding:20px 20px 4px;background:#ffffff;color:#1b1f24;${FONT};font-size:17px;line-height:25px;${WRAP}">
${blocks.map((block) => blockHtml(block, page)).join('\n')}
</td></tr>
${footerHtml(letterhead)}
</table>
<!--[if mso]></td></tr></table><![endif]-->
</td></tr></table>
</body>
</html>
`;
}

/** A logo stays on white in dark mode too, since most are dark on a transparent background. */
function headingHtml({ letterhead: { company, colour }, logoUrl }: Page): string {
  const style = `padding:16px 20px;${FONT};font-size:20px;line-height:26px;font-weight:bold;${WRAP}`;
  if (logoUrl === null)
    return `<td align="left" bgcolor="${colour}" style="${style};color:${contrastColour(colour)}">${escapeHtml(company)}</td>`;
  const size = 'width:auto;height:auto;max-width:100%;max-height:56px';
  const logo = `<img src="${escapeHtml(logoUrl)}" alt="${escapeHtml(company)}" height="56" style="display:block;border:0;${size}">`;
  return `<td align="left" bgcolor="#ffffff" style="${style};color:#1b1f24;border-bottom:4px solid ${colour}">${logo}</td>`;
}

function blockHtml(block: NoticeBlock, { language, letterhead }: Page): string {
  if (block.type === 'buttons') {
    const hosts = new Set(block.buttons.flatMap(({ url }) => /^https?:\/\/([^/?#]+)/i.exec(url)?.[1] ?? []));
    const hint = layoutTexts(language)('linkTarget', { host: [...hosts].join(', ') });
    return [
      ...block.buttons.map((button, index) => buttonHtml(button, index === 0 ? letterhead.colour : null)),
      hosts.size === 0 ? '' : `<p class="muted" style="margin:0 0 16px;${MUTED}">${escapeHtml(hint)}</p>`,
    ].join('\n');
  }
  if (block.type === 'list') {
    const items = block.items.map((item) => `<li style="margin:0 0 8px">${escapeHtml(item)}</li>`);
    return `<ul style="margin:0 0 16px 24px;padding:0">${items.join('\n')}</ul>`;
  }
  if (block.type === 'code') {
    const style =
      "padding:16px 8px;background:#f1f3f5;font:bold 30px/38px Consolas,Menlo,'Courier New',monospace";
    return `<table ${TABLE} width="100%" style="margin:0 0 16px"><tr><td class="code" align="center" style="${style}">${escapeHtml(block.text)}</td></tr></table>`;
  }
  if (block.text === '--') return '<hr style="margin:0 0 16px;border:0;border-top:1px solid #8b929c">';
  return `<div style="margin:0 0 16px">${block.text.split('\n').map(lineHtml).join('')}</div>`;
}

/** Keeps the indentation, and the spaces within a line, which matter in a password. */
function lineHtml(line: string): string {
  const text = line.trimStart();
  const indent = Math.min(line.length - text.length, INDENT_SPACES_MAX) * PIXELS_PER_SPACE;
  const styles = [
    ...(indent > 0 ? [`margin-left:${indent}px`] : []),
    ...(text.includes('  ') ? ['white-space:pre-wrap'] : []),
  ];
  return `<div${styles.length > 0 ? ` style="${styles.join(';')}"` : ''}>${escapeHtml(text)}</div>`;
}

/** `emphasis` is the colour, or null for a secondary button. */
function buttonHtml({ label, url, isSecondary }: NoticeButton, emphasis: string | null): string {
  const colour = isSecondary ? null : emphasis;
  const background = colour ?? '#f1f3f5';
  const secondaryClass = colour === null ? ' other' : '';
  const cell = `border:1px solid ${colour ?? '#8b929c'};border-radius:6px;mso-padding-alt:13px 24px`;
  const link = `display:block;padding:13px 24px;border-radius:6px;background:${background};color:${contrastColour(background)};${FONT};font-size:17px;line-height:24px;font-weight:bold;text-decoration:none`;
  return (
    `<table ${TABLE} style="margin:0 0 10px"><tr><td class="button${secondaryClass}" align="center" bgcolor="${background}" style="${cell}">` +
    `<a${secondaryClass && ' class="other"'} href="${escapeHtml(url)}" style="${link}">${escapeHtml(label)}</a></td></tr></table>`
  );
}

function footerHtml(letterhead: Letterhead): string {
  const link = (text: string, url: string): string =>
    `<a class="muted" href="${escapeHtml(url)}" style="color:#525a66">${escapeHtml(text)}</a>`;
  const lines = [
    ...footerLines(letterhead).map(({ text, url }) =>
      url === undefined ? escapeHtml(text) : link(text, url),
    ),
    letterhead.links.map(({ label, url }) => link(label, url)).join(' · '),
  ].filter((line) => line !== '');
  if (lines.length === 0) return '';
  return `<tr><td class="muted" align="left" style="padding:16px 20px;${FONT};${MUTED};${WRAP}">${lines.join('<br>\n')}</td></tr>`;
}

export const footerLines = ({ company, contact, footer: text }: Letterhead): Letterhead['contact'] =>
  [...(contact.length > 0 ? [{ text: company }, ...contact] : []), { text }]
    .flatMap((item) => item.text.split('\n').map((line) => ({ ...item, text: line })))
    .filter((line) => line.text.trim() !== '');
