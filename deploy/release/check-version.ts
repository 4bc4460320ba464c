/** Checks that the manifests, the changelog, the release notes and the tag describe the same release, and who maintains it. */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

const UNRELEASED_NOTICE = 'has not been released yet';
/** RFC 2606 reserves these, so no mail reaches them. */
const RESERVED_DOMAIN = /(^|\.)(example|invalid|localhost|test|example\.(com|net|org))\.?$/i;

export const isReleaseVersion = (version: string): boolean => /^\d+\.\d+\.\d+$/.test(version);

const readText = (root: string, path: string): string => readFileSync(join(root, path), 'utf8');

export const readVersion = (root: string, manifest = 'package.json'): string =>
  JSON.parse(readText(root, manifest)).version;

function findManifestProblems(root: string, version: string): string[] {
  const lockfile = JSON.parse(readText(root, 'package-lock.json'));
  const copies = {
    'admin-ui/package.json': [readVersion(root, 'admin-ui/package.json')],
    'package-lock.json': [
      lockfile.version,
      lockfile.packages[''].version,
      lockfile.packages['admin-ui'].version,
    ],
  };
  return Object.entries(copies)
    .filter(([, versions]) => versions.some((copy) => copy !== version))
    .map(([file]) => `${file}: its version is not ${version}`);
}

/** The author becomes the maintainer of the Debian package. */
function findMaintainerProblems(root: string): string[] {
  const { author } = JSON.parse(readText(root, 'package.json'));
  const domain = /^[^<>]+ <[^\s<>@]+@([^\s<>@]+)>$/.exec(author)?.[1];
  if (!domain) return ['package.json: the author is not of the form "Name <address>"'];
  return RESERVED_DOMAIN.test(domain) ? [`package.json: the author ${author} is a placeholder`] : [];
}

function findDocumentProblems(root: string, version: string): string[] {
  const notes = `docs/releases/${version}.md`;
  const [, firstSection = ''] = readText(root, 'CHANGELOG.md').split(/^## /m);
  const problems: string[] = [];
  if (firstSection.split(/\s/)[0] !== version)
    problems.push(`CHANGELOG.md: the first section is not ${version}`);
  if (!firstSection.includes(`](${notes})`))
    problems.push(`CHANGELOG.md: the first section does not link to ${notes}`);
  if (!existsSync(join(root, notes))) return [...problems, `${notes}: no such file`];
  const text = readText(root, notes);
  if (!text.startsWith(`# Sealgate ${version}\n`))
    problems.push(`${notes}: the title is not "Sealgate ${version}"`);
  if (text.includes(UNRELEASED_NOTICE)) problems.push(`${notes}: says that the version ${UNRELEASED_NOTICE}`);
  return problems;
}

/** Empty if the checkout in `root` is ready to be released, under `tag` if there is one. */
export function findVersionProblems(root: string, tag?: string): string[] {
  const version = readVersion(root);
  if (!isReleaseVersion(version)) return [`package.json: ${version} is not a release version such as 1.2.3`];
  return [
    ...(tag === undefined || tag === `v${version}` ? [] : [`the tag is ${tag}, not v${version}`]),
    ...findManifestProblems(root, version),
    ...findMaintainerProblems(root),
    ...findDocumentProblems(root, version),
  ];
}
