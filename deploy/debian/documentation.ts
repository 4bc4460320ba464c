/** Populates `/usr/share`: the manual, licences, bill of materials and shell completions. */
import { existsSync, readFileSync, symlinkSync } from 'node:fs';
import { join, posix } from 'node:path';
import { gzipSync } from 'node:zlib';
import { buildSbom, formatSbom, SBOM_PATH } from './bill-of-materials.ts';
import { bashCompletion, fishCompletion, zshCompletion } from './completion.ts';
import { findComponents } from './components.ts';
import { checkLicences, renderCopyright } from './licences.ts';
import { renderManualPage } from './manual-page.ts';
import { ROOT } from './run-tool.ts';
import type { Source } from './source.ts';
import { listFiles, writeTreeFile } from './tree.ts';

/** Top-level pages that are installed in `/usr/share/doc/sealgate` together with the content of `docs/`. */
const TOP_LEVEL_PAGES = ['README.md', 'ARCHITECTURE.md', 'CHANGELOG.md', 'CONTRIBUTING.md', 'SECURITY.md'];
const LINK = /(!?\[[^\]]*\])\((?![a-z]+:|#)([^)#\s]+)(#[^)\s]*)?\)/g;

/**
 * The manual's files by installed path, with links rewritten. A link to source code, which is not shipped, becomes the
 * file's name.
 */
export function collectShippedDocs(sources: string): Map<string, string | Buffer> {
  const pages = TOP_LEVEL_PAGES.filter((page) => existsSync(join(sources, page))); // An earlier commit lacks some.
  const paths = [...pages, ...listFiles(join(sources, 'docs')).map((path) => `docs/${path}`)];
  const installedPath = (path: string): string => path.replace(/^docs(\/|$)/, '');
  const rewriteLinks = (path: string, text: string): string =>
    text.replace(LINK, (match, label: string, link: string, anchor = '') => {
      const target = posix.join(posix.dirname(path), link);
      if (!existsSync(join(sources, target))) return match; // An example, not a link.
      if (!TOP_LEVEL_PAGES.includes(target) && !target.startsWith('docs/'))
        return `${label.slice(1, -1)} (\`${target}\` in the source)`;
      return `${label}(${posix.relative(posix.dirname(installedPath(path)), installedPath(target))}${anchor})`;
    });
  return new Map(
    paths.map((path) => {
      const content = readFileSync(join(sources, path));
      return [installedPath(path), path.endsWith('.md') ? rewriteLinks(path, content.toString()) : content];
    }),
  );
}

export const MAINTAINER: string = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8')).author;
const DOC_DIR = 'usr/share/doc/sealgate';

/**
 * The packaged `sealgate.yaml` names these pages without their folders. It is a conffile that every installation edits, so any change
 * to it would make dpkg prompt during upgrades.
 */
const LINKED_PAGES = ['reference/configuration.md', 'guides/operating.md'];

const gzip = (text: string): Buffer => gzipSync(text, { level: 9 });

export function writeDocumentation(tree: string, sources: string, source: Source): void {
  const { parts, direct } = findComponents(join(tree, 'usr/lib/sealgate'), sources);
  checkLicences(parts);
  writeTreeFile(tree, SBOM_PATH, formatSbom(buildSbom(parts, direct, source)));
  writeTreeFile(tree, join(DOC_DIR, 'copyright'), renderCopyright(parts));
  for (const [path, content] of collectShippedDocs(sources))
    writeTreeFile(tree, join(DOC_DIR, path), content);
  for (const page of LINKED_PAGES)
    if (existsSync(join(tree, DOC_DIR, page))) symlinkSync(page, join(tree, DOC_DIR, posix.basename(page)));
  const changes = `sealgate (${source.version}) stable; urgency=medium

  * Built from commit ${source.commit}.
  * Release notes: /usr/share/doc/sealgate/CHANGELOG.md

 -- ${MAINTAINER}  ${new Date(source.epochSeconds * 1000).toUTCString().replace('GMT', '+0000')}
`;
  writeTreeFile(tree, join(DOC_DIR, 'changelog.gz'), gzip(changes));
  const overrides = readFileSync(join(import.meta.dirname, 'lintian-overrides'));
  writeTreeFile(tree, 'usr/share/lintian/overrides/sealgate', overrides);
}

/** These describe the current checkout's commands, so the package of an earlier commit omits them. */
export function writeCommandDocumentation(tree: string, source: Source): void {
  writeTreeFile(tree, 'usr/share/man/man1/sealgate.1.gz', gzip(renderManualPage(source)));
  writeTreeFile(tree, 'usr/share/bash-completion/completions/sealgate', bashCompletion());
  writeTreeFile(tree, 'usr/share/zsh/vendor-completions/_sealgate', zshCompletion());
  writeTreeFile(tree, 'usr/share/fish/vendor_completions.d/sealgate.fish', fishCompletion());
}
