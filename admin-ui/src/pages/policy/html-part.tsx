/** Shows the HTML part of a notice in a shadow root, which keeps its styles apart from the page's. */
import { useEffect, useRef } from 'react';

const ELEMENTS = new Set(['table', 'tbody', 'tr', 'td', 'div', 'p', 'a', 'hr', 'br', 'img']);
const ATTRIBUTES = [
  'class',
  'role',
  'align',
  'width',
  'height',
  'bgcolor',
  'border',
  'cellpadding',
  'cellspacing',
  'alt',
];

/**
 * Rebuilds a node from known elements and attributes, so that no markup reaches the page and links lead nowhere. Styles
 * are set through the CSS object model, because the Content Security Policy blocks style attributes.
 */
function sanitiseNode(node: Node): Node | string {
  if (!(node instanceof Element)) return node instanceof Text ? node.data : '';
  const element = document.createElement(ELEMENTS.has(node.localName) ? node.localName : 'span');
  for (const { name, value } of node.attributes) {
    if (ATTRIBUTES.includes(name) || (name === 'src' && value.startsWith('data:image/')))
      element.setAttribute(name, value);
    if (name === 'data-style') element.style.cssText = value;
  }
  element.append(...[...node.childNodes].map(sanitiseNode));
  return element;
}

export function HtmlPart({ html, isDark }: { html: string; isDark: boolean }) {
  const host = useRef<HTMLDivElement>(null);
  useEffect(() => {
    const root = host.current?.shadowRoot ?? host.current?.attachShadow({ mode: 'open' });
    if (!root) return;
    const darkRules = /<style>@media[^{]*\{(.*)\}<\/style>/s.exec(html)?.[1] ?? '';
    const sheet = new CSSStyleSheet();
    sheet.replaceSync(`:host{all:initial;display:block}${isDark ? darkRules : ''}`);
    root.adoptedStyleSheets = [sheet];
    // The parser would report each style attribute as a violation of the policy.
    const markup = html.slice(html.indexOf('<body')).replaceAll(' style="', ' data-style="');
    const { body } = new DOMParser().parseFromString(markup, 'text/html');
    root.replaceChildren(...[...body.childNodes].map(sanitiseNode));
  }, [html, isDark]);
  return <div ref={host} />;
}
