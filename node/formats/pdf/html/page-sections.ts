/** The HTML for those parts of a printed message that are not HTML themselves. */
import { escapeHtml } from '#domain/kernel/text/escape-html.ts';

type Row = readonly [label: string, value: string];

const LABEL_COLOUR = '#616670';

export const renderTextHtml = (text: string): string =>
  `<div style="white-space:pre-wrap;overflow-wrap:anywhere">${escapeHtml(text)}</div>`;

/** A table of labels and values. Rows with an empty value are omitted. */
export function renderTableHtml(rows: readonly Row[]): string {
  const shown = rows.filter(([, value]) => value !== '');
  return `<table style="border-spacing:0 3px">${shown.map(renderRow).join('')}</table>`;
}

const renderRow = ([label, value]: Row): string =>
  '<tr style="vertical-align:top">' +
  `<td style="padding-right:1em;color:${LABEL_COLOUR}">${escapeHtml(label)}</td>` +
  `<td style="white-space:pre-line">${escapeHtml(value)}</td>` +
  '</tr>';

export const renderHeadingHtml = (kind: string, title: string): string =>
  `<div style="color:${LABEL_COLOUR}">${escapeHtml(kind)}</div>` +
  `<h2 style="margin:0 0 4px;font-size:1.2em" dir="auto">${escapeHtml(title)}</h2>`;

export const renderImageHtml = (url: string, alt: string): string =>
  `<p><img src="${escapeHtml(url)}" alt="${escapeHtml(alt)}"></p>`;

export const renderPlaceholderHtml = (text: string): string => text && `<i>${escapeHtml(text)}</i>`;
