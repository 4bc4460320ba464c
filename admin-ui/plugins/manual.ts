/** Renders the manual (`docs/`) to static pages below `manual/`, so that the gateway serves its own help. */
import { existsSync, globSync, readFileSync, statSync } from 'node:fs';
import { join, posix } from 'node:path';
import { Marked, Renderer, type Token } from 'marked';
import { build, type Plugin } from 'vite';
import type { Section } from '../src/manual/search-index.ts';
import { splitIntoSections } from './manual-sections.ts';

const ROOT = join(import.meta.dirname, '../..');
const SEARCH_SCRIPT = 'manual/search.js';
/** Pages for developers would crowd out the answers for administrators. */
const NOT_SEARCHED = /^docs\/development\/|^CONTRIBUTING/;

const escapeHtml = (text: string): string => text.replace(/[&<>"]/g, (char) => `&#${char.charCodeAt(0)};`);

/** Whether a file of the repository is part of the manual. Links to anything else, such as source code, become text. */
const isInManual = (path: string): boolean =>
  /^docs\/|^[A-Z]+(\.md)?$/.test(path) && existsSync(join(ROOT, path)) && statSync(join(ROOT, path)).isFile();

/** Examples are stored as text, so that the admin UI's origin serves no scripts but its own. */
function toServedPath(path: string): string {
  if (path === 'docs/index.md') return 'manual/contents.html';
  const served = `manual/${path.replace(/^docs\//, '')}`;
  if (served.endsWith('.png')) return served;
  return served.endsWith('.md') ? `${served.slice(0, -'.md'.length)}.html` : `${served}.txt`;
}

/** Builds a heading's anchor the way GitHub does, so that the same links work in both places. */
const slugify = (heading: string): string =>
  heading
    .replace(/\]\([^)]*\)/g, '')
    .toLowerCase()
    .replace(/[^\p{L}\p{N}\s_-]/gu, '')
    .replace(/\s/g, '-');

/** `title` and `main` are HTML. So is `sidebar`, which wide screens show beside the text. */
const renderFrame = (title: string, main: string, sidebar = ''): string => `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="robots" content="noindex">
<title>${title} · Sealgate</title>
<link rel="icon" href="/favicon.svg" type="image/svg+xml">
<link rel="stylesheet" href="/manual/manual.css">
<script src="/colour-scheme.js"></script>
</head>
<body>
<header>
<a href="/manual/contents.html">Sealgate manual</a>
<form role="search" action="/manual/search.html">
<input type="search" name="q" placeholder="Search" aria-label="Search the manual" maxlength="200" autocomplete="off">
</form>
<a href="/">Admin UI</a>
</header>
<main>
${main}</main>
${sidebar}
</body>
</html>
`;

const SEARCH_PAGE = renderFrame(
  'Search',
  `<h1>Search the manual</h1>
<p role="status">The search needs JavaScript.</p>
<ol class="results"></ol>
<script type="module" src="/${SEARCH_SCRIPT}"></script>
`,
);

interface Heading {
  readonly token: Token;
  readonly depth: number;
  readonly id: string;
  /** Without tags. */
  readonly html: string;
}

/** Numbers a heading whose anchor an earlier one already has. */
function uniqueAnchor(text: string, earlier: readonly Heading[]): string {
  let id = slugify(text);
  for (let n = 1; earlier.some((other) => other.id === id); n++) id = `${slugify(text)}-${n}`;
  return id;
}

/** Gives each cell its column's heading, which narrow screens show beside it. */
function labelCells(tableHtml: string, header: readonly { readonly text: string }[]): string {
  let index = 0;
  return tableHtml.replace(/<td\b/g, (tag) => {
    const heading = header[index++ % header.length]?.text.replace(/\]\([^)]*\)|[`*[]/g, '');
    return heading ? `${tag} data-column="${escapeHtml(heading)}"` : tag;
  });
}

/** The renderer appends each heading to `headings`. `resolveUrl` returns null for a target outside the manual. */
function createRenderer(resolveUrl: (href: string) => string | null, headings: Heading[]): Marked {
  return new Marked({
    renderer: {
      heading(token) {
        const { tokens, depth, text } = token;
        const id = uniqueAnchor(text, headings);
        const html = this.parser.parseInline(tokens);
        headings.push({ token, depth, id, html: html.replace(/<[^>]*>/g, '') });
        return `<h${depth} id="${id}">${html}</h${depth}>\n`;
      },
      link({ href, tokens }) {
        const url = resolveUrl(href);
        const label = this.parser.parseInline(tokens);
        if (url === null) return label;
        const download = /^\/.*\.txt$/.test(url) ? ` download="${escapeHtml(posix.basename(href))}"` : '';
        return `<a href="${url}"${download}>${label}</a>`;
      },
      image({ href, text }) {
        const url = resolveUrl(href);
        return url?.startsWith('/') ? `<img src="${url}" alt="${escapeHtml(text)}">` : escapeHtml(text);
      },
      html: ({ text }) => (text.startsWith('<!--') ? '' : escapeHtml(text)),
      // Scrollable regions must be focusable for keyboard users.
      code: ({ text }) => `<pre tabindex="0"><code>${escapeHtml(text)}</code></pre>\n`,
      table(token) {
        const html = labelCells(Renderer.prototype.table.call(this, token), token.header);
        return `<div class="table" tabindex="0">${html}</div>\n`;
      },
    },
  });
}

/** `linked` lists the files that the page refers to. */
function renderPage(path: string): { html: string; sections: Section[]; linked: string[] } {
  const linked: string[] = [];
  const headings: Heading[] = [];
  const resolveUrl = (href: string): string | null => {
    if (/^(https?:|mailto:|#)/.test(href)) return escapeHtml(href);
    const [file = '', anchor] = href.split('#');
    const target = posix.join(posix.dirname(path), file);
    if (!isInManual(target)) return null;
    linked.push(target);
    return escapeHtml(`/${toServedPath(target)}${anchor ? `#${anchor}` : ''}`);
  };
  const markdown = createRenderer(resolveUrl, headings);
  const tokens = markdown.lexer(readFileSync(join(ROOT, path), 'utf8'));
  const body = markdown.parser(tokens);
  const items = headings
    .filter(({ depth }) => depth === 2)
    .map(({ id, html }) => `<li><a href="#${id}">${html}</a></li>`);
  const sidebar = items.length > 1 ? `<nav aria-label="On this page"><ul>${items.join('')}</ul></nav>` : '';
  const anchors = new Map(headings.map(({ token, id }) => [token, id]));
  return {
    html: renderFrame(headings[0]?.html ?? path, body, sidebar),
    sections: NOT_SEARCHED.test(path) ? [] : splitIntoSections(`/${toServedPath(path)}`, tokens, anchors),
    linked,
  };
}

/** Every page in `docs/` and everything that these refer to, by the path at which it is served. @public Tests load it by URL. */
export function manualFiles(): Map<string, string | Buffer> {
  const files = new Map<string, string | Buffer>();
  const searchable: Section[] = [];
  const paths = new Set(globSync('docs/**/*.md', { cwd: ROOT }).sort());
  for (const path of paths) {
    if (path.endsWith('.md')) {
      const { html, sections, linked } = renderPage(path);
      for (const target of linked) paths.add(target); // This loop then visits them too.
      files.set(toServedPath(path), html);
      searchable.push(...sections);
    } else {
      files.set(toServedPath(path), readFileSync(join(ROOT, path)));
    }
  }
  files.set('manual/manual.css', readFileSync(join(import.meta.dirname, 'manual.css')));
  files.set('manual/search.html', SEARCH_PAGE);
  files.set('manual/sections.json', JSON.stringify(searchable));
  return files;
}

/** A build of its own, because a second entry point would share the chunk that starts the admin UI. */
async function bundleSearchScript(): Promise<string> {
  const result = await build({
    configFile: false,
    logLevel: 'warn',
    build: {
      write: false,
      target: 'es2022',
      rolldownOptions: { input: join(import.meta.dirname, '../src/manual/search-page.ts') },
    },
  });
  if (!('output' in result)) throw new Error('The build of the search script has no output');
  return result.output[0].code;
}

export const manual = (): Plugin => ({
  name: 'manual',
  apply: 'build',
  async generateBundle() {
    for (const [fileName, source] of manualFiles()) this.emitFile({ type: 'asset', fileName, source });
    this.emitFile({ type: 'asset', fileName: SEARCH_SCRIPT, source: await bundleSearchScript() });
  },
});
