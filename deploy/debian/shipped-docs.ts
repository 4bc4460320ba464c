/** The manual as it lies in `/usr/share/doc/sealgate`: `docs/` and the pages beside it in one folder, with links that lead somewhere. */
import { existsSync, readFileSync } from 'node:fs';
import { join, posix } from 'node:path';
import { filesOf } from './tree.ts';

const BESIDE = ['README.md', 'ARCHITECTURE.md', 'CHANGELOG.md'];
const LINK = /(!?\[[^\]]*\])\((?![a-z]+:|#)([^)#\s]+)(#[^)\s]*)?\)/g;

/** By their path in that folder. A link to source code, which the package has not, becomes the name of the file. */
export function shippedDocs(sources: string): Map<string, string | Buffer> {
  const paths = [...BESIDE, ...filesOf(join(sources, 'docs')).map((path) => `docs/${path}`)];
  const placeOf = (path: string): string => path.replace(/^docs(\/|$)/, '');
  const relinked = (path: string, text: string): string =>
    text.replace(LINK, (whole, label: string, link: string, anchor = '') => {
      const target = posix.join(posix.dirname(path), link);
      if (!existsSync(join(sources, target))) return whole; // An example, not a link.
      if (!BESIDE.includes(target) && !target.startsWith('docs/'))
        return `${label.slice(1, -1)} (\`${target}\` in the source)`;
      return `${label}(${posix.relative(posix.dirname(placeOf(path)), placeOf(target))}${anchor})`;
    });
  return new Map(
    paths.map((path) => {
      const content = readFileSync(join(sources, path));
      return [placeOf(path), path.endsWith('.md') ? relinked(path, content.toString()) : content];
    }),
  );
}
