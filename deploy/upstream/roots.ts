/** Compares the shipped lists of public roots with those of the newest release of NSS. */
import { readFileSync } from 'node:fs';
import { ROOT_PURPOSES, type RootPurpose } from '#domain/pki/certificates/public-roots.ts';
import { readRoots } from '#node/admin/features/pki/public-roots/root-lists.ts';
import { type Finding, type Result, runCheck } from './findings.ts';
import { fetchTaggedFile, fetchTaggedVersions, type Sources } from './sources.ts';
import { compareWithNewest, findNewest } from './versions.ts';

const REPOSITORY = 'mozilla/nss';
const CERTDATA = 'lib/ckfw/builtins/certdata.txt';
const FOLDER = 'node/admin/features/pki/public-roots';
const SNAPSHOTS = {
  smime: { name: 'S/MIME', file: 'snapshot.json' },
  tls: { name: 'TLS', file: 'tls-snapshot.json' },
};

interface ListedRoot {
  readonly sha256: string;
  readonly subject: string;
  readonly distrustAfter: string | number | null;
}

const distrustTime = ({ distrustAfter }: ListedRoot): number | null =>
  distrustAfter === null ? null : new Date(distrustAfter).getTime();

function listChanges(shipped: readonly ListedRoot[], newest: readonly ListedRoot[]): string[] {
  const findIn = (roots: readonly ListedRoot[], root: ListedRoot): ListedRoot | undefined =>
    roots.find(({ sha256 }) => sha256 === root.sha256);
  const added = newest.filter((root) => !findIn(shipped, root)).map(({ subject }) => `added: ${subject}`);
  const removedOrChanged = shipped.flatMap((root) => {
    const successor = findIn(newest, root);
    if (!successor) return `removed: ${root.subject}`;
    return distrustTime(successor) === distrustTime(root) ? [] : `distrust date changed: ${root.subject}`;
  });
  return [...added, ...removedOrChanged];
}

export function checkRoots(sources: Sources): Promise<Finding[]> {
  const releases = fetchTaggedVersions(sources, REPOSITORY);
  let certdata: Promise<string> | undefined;

  async function compare(purpose: RootPurpose): Promise<Result> {
    const newest = findNewest(await releases);
    const snapshot = JSON.parse(readFileSync(`${FOLDER}/${SNAPSHOTS[purpose].file}`, 'utf8'));
    const byVersion = compareWithNewest(snapshot.version, newest);
    if (byVersion.status === 'current') return byVersion;
    certdata ??= fetchTaggedFile(sources, REPOSITORY, `NSS_${newest.replaceAll('.', '_')}_RTM`, CERTDATA);
    const changes = listChanges(snapshot.roots, readRoots(Buffer.from(await certdata), purpose));
    return changes.length === 0
      ? { status: 'current', detail: `${snapshot.version}, with the same roots as ${newest}` }
      : { status: 'outdated', detail: [byVersion.detail, ...changes].join('\n') };
  }

  return Promise.all(
    ROOT_PURPOSES.map((purpose) =>
      runCheck(`${SNAPSHOTS[purpose].name} roots from NSS`, () => compare(purpose)),
    ),
  );
}
