/** `/usr/share`: the manual, the licences, the bill of materials, and completion for shells. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { BILL_PATH, billOfMaterials, billText } from './bill-of-materials.ts';
import { bashCompletion, fishCompletion, zshCompletion } from './completion.ts';
import { checkLicences, copyrightText } from './licences.ts';
import { manualPage } from './manual-page.ts';
import { partsOf } from './parts.ts';
import { shippedDocs } from './shipped-docs.ts';
import type { Source } from './source.ts';
import { putFile } from './tree.ts';

export const MAINTAINER = 'Sealgate developers <sealgate@users.noreply.example>';
const PAPERS = 'usr/share/doc/sealgate';

const packed = (text: string): Buffer => gzipSync(text, { level: 9 });

export function putPapers(tree: string, sources: string, source: Source): void {
  const { parts, direct } = partsOf(join(tree, 'usr/lib/sealgate'), sources);
  checkLicences(parts);
  putFile(tree, BILL_PATH, billText(billOfMaterials(parts, direct, source)));
  putFile(tree, join(PAPERS, 'copyright'), copyrightText(parts));
  for (const [path, content] of shippedDocs(sources)) putFile(tree, join(PAPERS, path), content);
  const changes = `sealgate (${source.version}) stable; urgency=medium

  * Built from commit ${source.commit}.
  * What is new: /usr/share/doc/sealgate/CHANGELOG.md

 -- ${MAINTAINER}  ${new Date(source.seconds * 1000).toUTCString().replace('GMT', '+0000')}
`;
  putFile(tree, join(PAPERS, 'changelog.gz'), packed(changes));
  putFile(
    tree,
    'usr/share/lintian/overrides/sealgate',
    readFileSync(join(import.meta.dirname, 'lintian-overrides')),
  );
}

/** They describe the commands of this checkout, so the package of an earlier program has none. */
export function putCommandPapers(tree: string, source: Source): void {
  putFile(tree, 'usr/share/man/man1/sealgate.1.gz', packed(manualPage(source)));
  putFile(tree, 'usr/share/bash-completion/completions/sealgate', bashCompletion());
  putFile(tree, 'usr/share/zsh/vendor-completions/_sealgate', zshCompletion());
  putFile(tree, 'usr/share/fish/vendor_completions.d/sealgate.fish', fishCompletion());
}
