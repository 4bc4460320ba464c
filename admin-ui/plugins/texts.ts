/**
 * Splits each language's catalogue into parts, so that the first screen does not wait for the texts of every page.
 *
 * - `start` has the texts that are named in the code which `main.tsx` imports statically: sign-in, frame and overview.
 * - `errors` has the files `*errors.json`: the gateway's refusals, which src/api/client.ts loads with the first one.
 * - Each topic in `PAGE_TOPICS` is a part of its own, which is loaded with its pages.
 * - `rest` has all others. Every `import()` of a component is rewritten to wait for it, so a page declares nothing.
 *
 * A key that the scan cannot see costs time, not correctness: src/locale/languages.ts then loads the rest.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { Plugin } from 'vite';

const SOURCES = join(import.meta.dirname, '../src');
const ALIAS = '#ui/'; // Stands for SOURCES; see `imports` in package.json.
const LOCALES = join(import.meta.dirname, '../../locales');
const MODULE = 'virtual:texts';

/** Large topics that only the pages in one folder need, and that folder. */
const PAGE_TOPICS: Readonly<Record<string, string>> = {
  setup: '/setup/',
  changeLabel: '/approvals/',
  keyNote: '/certificates/',
  addIn: '/add-in/',
  cloud: '/cloud/',
  drill: '/cluster/',
  erasure: '/users/',
  inboundTls: '/inbound-tls/',
  machines: '/machines/',
  directories: '/directories/',
};
const PARTS = ['start', 'rest', 'errors', ...Object.keys(PAGE_TOPICS)];

type Texts = { readonly [key: string]: string | Texts };

/** The source text of a module and of all our modules that it imports statically. */
function readStaticSources(entry: string): string {
  const files = new Set([entry]);
  let combined = '';
  for (const file of files) {
    const source = readFileSync(file, 'utf8');
    combined += source;
    for (const [, path = ''] of source.matchAll(/^import (?!type )[^;]*?'([.#][^']+\.tsx?)';/gm))
      files.add(path.startsWith(ALIAS) ? join(SOURCES, path.slice(ALIAS.length)) : join(dirname(file), path));
  }
  return combined;
}

/** The keys that code may use. `prefixes` end in a dot and stand for all keys below them. */
function findReferencedKeys(source: string): { names: Set<string>; prefixes: string[] } {
  const findAll = (pattern: RegExp): string[] => [...source.matchAll(pattern)].map(([, key = '']) => key);
  const prefixes = [
    ...findAll(/`(\w[\w.-]*)\.[\w-]*\$\{/g),
    ...findAll(/\b(?:topic="|dialogTexts\(t, ')([\w.-]+)/g),
  ];
  return {
    names: new Set(findAll(/['"](\w[\w.-]*)(?=['"])/g)),
    prefixes: [...new Set(prefixes)].map((prefix) => `${prefix}.`),
  };
}

function splitTexts(
  texts: Texts,
  referenced: ReturnType<typeof findReferencedKeys>,
): { start: Texts; rest: Texts } {
  const isReferenced = (key: string): boolean =>
    referenced.prefixes.some((prefix) => key.startsWith(prefix)) ||
    referenced.names.has(key.replace(/_[a-z]+$/, '')); // Without a plural or context suffix.
  const select = (part: Texts, prefix: string, keepReferenced: boolean): Texts =>
    Object.fromEntries(
      Object.entries(part).flatMap(([name, value]): [string, string | Texts][] => {
        if (typeof value === 'string')
          return isReferenced(prefix + name) === keepReferenced ? [[name, value]] : [];
        const inner = select(value, `${prefix}${name}.`, keepReferenced);
        return Object.keys(inner).length > 0 ? [[name, inner]] : [];
      }),
    );
  return { start: select(texts, '', true), rest: select(texts, '', false) };
}

function selectPart(
  texts: Texts,
  part: string | undefined,
  referenced: ReturnType<typeof findReferencedKeys>,
): Texts {
  if (part === 'errors') return texts;
  const { start, rest: later } = splitTexts(texts, referenced);
  if (part === 'start') return start;
  const belongsToPart = (topic: string): boolean => part === (topic in PAGE_TOPICS ? topic : 'rest');
  return Object.fromEntries(Object.entries(later).filter(([topic]) => belongsToPart(topic)));
}

export function textsOnDemand(): Plugin {
  let referenced: ReturnType<typeof findReferencedKeys>;
  return {
    name: 'texts-on-demand',
    buildStart() {
      referenced = findReferencedKeys(readStaticSources(join(SOURCES, 'main.tsx')));
    },
    resolveId: { filter: { id: /^virtual:texts/ }, handler: (id) => `\0${id}` },
    load: {
      filter: { id: /virtual:texts/ },
      handler(id) {
        const [, language, part] = /\/(\w+)-(\w+)$/.exec(id) ?? [];
        if (language === undefined)
          return `export const START_PREFIXES = ${JSON.stringify(referenced.prefixes)};
            export const PAGE_TOPICS = ${JSON.stringify(Object.keys(PAGE_TOPICS))};
            export const CATALOGUES = { ${['en', 'de', 'nl'].map(loaderSource)} };`;
        const folder = join(LOCALES, language, 'admin');
        const files = readdirSync(folder)
          .filter((name) => name.endsWith('errors.json') === (part === 'errors'))
          .map((name) => join(folder, name));
        for (const file of files) this.addWatchFile(file);
        const texts = Object.assign({}, ...files.map((file) => JSON.parse(readFileSync(file, 'utf8'))));
        return `export default ${JSON.stringify(selectPart(texts, part, referenced))};`;
      },
    },
    transform: {
      filter: { id: `${SOURCES}/**`, code: 'import(' },
      handler(code) {
        const changed = code.replace(/\bimport\(\s*(["'])[.#][^"']+\.tsx\1\s*\)/g, (call) => {
          const topics = Object.entries(PAGE_TOPICS).filter(([, folder]) => call.includes(folder));
          return `__withTexts(${[call, ...topics.map(([topic]) => `'${topic}'`)]})`;
        });
        if (changed === code) return null;
        const helper = JSON.stringify(join(SOURCES, 'locale/languages.ts'));
        return { code: `${changed}\nimport { withTexts as __withTexts } from ${helper};`, map: null };
      },
    },
  };
}

const loaderSource = (language: string): string =>
  `${language}: { ${PARTS.map((part) => `${part}: () => import('${MODULE}/${language}-${part}')`)} }`;
