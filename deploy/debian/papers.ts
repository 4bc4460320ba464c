/** `/usr/share`: the manual, the licences, the bill of materials. */
import { globSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { billOfMaterials } from './bill-of-materials.ts';
import { manualPage } from './manual-page.ts';
import { ROOT } from './run-tool.ts';
import type { Source } from './source.ts';
import { putFile } from './tree.ts';

const PAPERS = 'usr/share/doc/sealgate';

export function putPapers(tree: string, sources: string, { seconds }: Source): void {
  const program = join(tree, 'usr/lib/sealgate');
  for (const name of globSync('*.md', { cwd: join(sources, 'docs') }))
    putFile(tree, join(PAPERS, name), readFileSync(join(sources, 'docs', name)));
  const licences = globSync('**/{LICEN[CS]E,COPYING,NOTICE}*', { cwd: program })
    .filter((path) => statSync(join(program, path)).isFile())
    .sort();
  const texts = licences.map((path) => `${path}\n\n${readFileSync(join(program, path), 'utf8').trim()}\n`);
  putFile(tree, join(PAPERS, 'copyright'), texts.join(`\n${'-'.repeat(80)}\n`));
  putFile(
    tree,
    join(PAPERS, 'changelog.gz'),
    gzipSync(readFileSync(join(sources, 'CHANGELOG.md')), { level: 9 }),
  );
  if (sources !== ROOT) return;
  putFile(tree, join(PAPERS, 'sbom.cdx.json'), billOfMaterials(sources, seconds));
  putFile(tree, 'usr/share/man/man1/sealgate.1.gz', gzipSync(manualPage(ROOT, seconds), { level: 9 }));
}
