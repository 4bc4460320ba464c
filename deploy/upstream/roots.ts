/** Compares the shipped lists of public roots with the releases of NSS. */
import { readFileSync } from 'node:fs';
import { type Finding, runCheck } from './findings.ts';
import { fetchTaggedVersions, type Sources } from './sources.ts';
import { compareWithNewest, findNewest } from './versions.ts';

const FOLDER = 'node/admin/features/pki/public-roots';
const SNAPSHOTS = { 'S/MIME': 'snapshot.json', TLS: 'tls-snapshot.json' };

export function checkRoots(sources: Sources): Promise<Finding[]> {
  const releases = fetchTaggedVersions(sources, 'mozilla/nss');
  return Promise.all(
    Object.entries(SNAPSHOTS).map(([purpose, file]) =>
      runCheck(`${purpose} roots from NSS`, async () => {
        const available = findNewest(await releases);
        return compareWithNewest(JSON.parse(readFileSync(`${FOLDER}/${file}`, 'utf8')).version, available);
      }),
    ),
  );
}
