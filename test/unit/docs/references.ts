/**
 * Finds broken references: to files, folders and headings that do not exist, and to items of lists that readers do not
 * have. In code it checks only comments and test titles; in other files, the whole text.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { posix } from 'node:path';

const SKIPPED_NAMES = /^(?:\..*|node_modules|dist|data)$/;
const CODE_FILE = /\.(?:tsx?|mjs|cjs|js|css)$/;
const CHECKED_FILE = /\.(?:tsx?|mjs|cjs|js|css|md|tsv|json|html)$/;
const THIRD_PARTY_FILE = /\/fixtures\/|^package-lock\.json$|\/public-roots\/(tls-)?snapshot\.json$/;
/** A `§` is valid if one of these standards is named somewhere in the same file. */
const STANDARD =
  /\b(?:RFC \d|draft-[a-z]+-|ISO |ITU-T|X\.\d{3}|CSS |HTML Standard|WCAG|OWASP|NIST|Baseline|S\/MIME BR|MS-(?:OX|XLS|DOC|ODRAW|OLEDS|OLEPS|EMF|WMF)|GIF89a|W3C|Web Authentication|YAML|Exif|Autocrypt Level 1)/;
/** Paper sizes, heading levels, a JavaScript engine, a storage service and Unicode rules, all of which look like feature IDs. */
const ID_LOOKALIKES = /\bA[45]\b|\bH[1-6]\b|\bV8\b|\bS3\b|\bUAX #9 L\d\b.*?\bL\d\b/g;
const FILES_THAT_DEFINE_IDS =
  /^(?:docs\/development\/(?:features\.tsv|benchmarks\.(?:md|tsv))|test\/manual\/bench\/.*)$/;

interface Repository {
  /** The files to read, with their text. */
  readonly texts: ReadonlyMap<string, string>;
  /** Every file and folder path, with all its suffixes: `test/unit/docs/references.ts`, `docs/references.ts`, `references.ts`. */
  readonly ends: ReadonlySet<string>;
}

export function readRepository(): Repository {
  const texts = new Map<string, string>();
  const ends = new Set<string>();
  const walk = (folder: string): void => {
    for (const entry of readdirSync(folder, { withFileTypes: true })) {
      if (SKIPPED_NAMES.test(entry.name)) continue;
      const path = posix.join(folder, entry.name);
      for (let end = path; end; end = end.slice(end.indexOf('/') + 1 || end.length)) ends.add(end);
      if (entry.isDirectory()) walk(path);
      else if (CHECKED_FILE.test(path) && !THIRD_PARTY_FILE.test(path))
        texts.set(path, readFileSync(path, 'utf8'));
    }
  };
  walk('.');
  return { texts, ends };
}

/** The broken references in one file, as `file:line: what`. */
export function openReferences(file: string, text: string, { texts, ends }: Repository): string[] {
  const found: string[] = [];
  const folder = posix.dirname(file);
  const exists = (path: string): boolean => ends.has(path) || ends.has(posix.join(folder, path));
  const headings = (path: string): string[] => {
    const target = texts.get(posix.join(folder, path)) ?? texts.get(path) ?? '';
    return [...target.matchAll(/^#+ (.+)$/gm)].map((heading) => heading[1] as string);
  };

  for (const piece of CODE_FILE.test(file) ? extractCommentsAndTitles(text) : [{ at: 0, text }]) {
    const checkMatches = (
      pattern: RegExp,
      isWrong: (...groups: string[]) => boolean,
      within = piece.text,
    ): void => {
      for (const match of within.matchAll(pattern))
        if (isWrong(...match.slice(1).map((group) => group ?? '')))
          found.push(
            `${file}:${text.slice(0, piece.at + match.index).split('\n').length}: ${match[0].trim()}`,
          );
    };

    checkMatches(
      /(?<![\w@*>~$:./-])((?:\.\.?\/)*(?:\w[\w.-]*\/)*\w[\w.-]*\.(?:tsx?|mjs|cjs|md|tsv|py))(?!\w)/g,
      (path) => !exists(path),
    );
    checkMatches(
      /`((?:admin-ui|consensus|deploy|docs|domain|node|projections|test)(?:\/[\w-]+)+)\/?`/g,
      (path) => !exists(path),
    );
    checkMatches(
      /\]\(([^\s:#)]*)#([^\s)]+)\)/g,
      (path, anchor) =>
        !headings(path || posix.basename(file))
          .map(slug)
          .includes(anchor),
    );
    checkMatches(
      /([\w./-]+\.md)`?,\s+(?:\*([^*]+)\*|([A-Z][^()`]*)\))/g,
      (path, quoted, plain) => !headings(path).includes((quoted || plain).replace(/\s+/g, ' ')),
    );
    checkMatches(
      /\b(?:threat|issue|requirement|fault|feature|measure)s? (?:#?\d+(?!\.?\d)|[A-Z]\d)/gi,
      () => true,
    );
    checkMatches(/(\.md)?,? §/g, (ownDocument) => ownDocument !== '' || !STANDARD.test(text));
    if (!FILES_THAT_DEFINE_IDS.test(file)) {
      const blanked = piece.text.replace(ID_LOOKALIKES, (other) => ' '.repeat(other.length));
      checkMatches(/(?<![\w.#%/+`"-])[ACDGHKLMOPRSTVWX]\d{1,2}(?!\w|[.-]\w|[%"])/g, () => true, blanked);
    }
  }
  return found;
}

/** Extracts test titles and comments. Leading asterisks are blanked, so that offsets are preserved. */
function extractCommentsAndTitles(code: string): { at: number; text: string }[] {
  const parts = /\/\*[\s\S]*?\*\/|(?<=^|\s)\/\/.*|\b(?:it|describe)\(\s*(['"`]).*?\1/g;
  return [...code.matchAll(parts)].map((part) => ({
    at: part.index,
    text: part[0].replace(/^\s*\*(?= )/gm, (star) => ' '.repeat(star.length)),
  }));
}

/** Builds a heading's anchor the way GitHub does. */
function slug(heading: string): string {
  return heading
    .toLowerCase()
    .replace(/[^\p{L}\p{N}\s_-]/gu, '')
    .replace(/\s/g, '-');
}
