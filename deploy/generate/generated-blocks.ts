/** Generated parts of a page that is otherwise written by hand. Each lies between `<!-- generated: NAME -->` and `<!-- end -->`. */
import { readFileSync } from 'node:fs';

const BLOCK = /(<!-- generated: ([\w.-]+) -->\n)[\s\S]*?(<!-- end -->)/g;

/** Returns the page with each marked part replaced by the text of its name. Throws if a name has no text. */
export function replaceBlocks(page: string, blocks: Readonly<Record<string, string>>): string {
  return page.replace(BLOCK, (_, begin: string, name: string, end: string) => {
    const text = blocks[name];
    if (text === undefined) throw new Error(`Nothing generates the part "${name}"`);
    return `${begin}\n${text}\n\n${end}`;
  });
}

/** Reads a page that has a marked part for every topic, and rewrites those parts. Throws if a topic has no part. */
export function fillPage<Topic>(
  path: string,
  topics: Readonly<Record<string, Topic>>,
  format: (topic: Topic) => string,
): string {
  const page = readFileSync(path, 'utf8');
  const missing = Object.keys(topics).filter((name) => !page.includes(`<!-- generated: ${name} -->`));
  if (missing.length > 0) throw new Error(`${path} has no part for ${missing.join(', ')}`);
  const blocks = Object.entries(topics).map(([name, topic]) => [name, format(topic)]);
  return replaceBlocks(page, Object.fromEntries(blocks));
}
