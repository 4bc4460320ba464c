/**
 * The bill of materials of a package or image, in CycloneDX 1.6. Its serial number is derived from its content, so it
 * is reproducible.
 */
import { createHash } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Source } from './source.ts';

type Licence = { license: { id: string } | { name: string } } | { expression: string };

export interface Component {
  readonly 'bom-ref': string;
  readonly type: 'application' | 'library' | 'data' | 'container' | 'operating-system';
  readonly name: string;
  readonly version?: string;
  readonly purl?: string;
  readonly licenses?: readonly Licence[];
  readonly hashes?: readonly { alg: string; content: string }[];
  readonly properties?: readonly { name: string; value: string }[];
}

export interface Sbom {
  readonly bomFormat: 'CycloneDX';
  readonly specVersion: '1.6';
  readonly version: 1;
  readonly metadata: { readonly timestamp: string; readonly component: Component };
  readonly components: readonly Component[];
  readonly dependencies: readonly { ref: string; dependsOn: readonly string[] }[];
}

/** A third-party component of the package. */
export interface ThirdPartyComponent {
  readonly ref: string;
  readonly type: Component['type'];
  readonly name: string;
  readonly version?: string;
  readonly purl?: string;
  /** An SPDX expression. */
  readonly licence: string;
  /** Its licence and notices. An embedded component may refer to those of the component that contains it. */
  readonly text: string;
  /** Relative to the program's folder. */
  readonly paths: readonly string[];
  /** The hash of the npm tarball, from the lockfile. */
  readonly sha512?: string;
  /** The file's hash, if the component is a single file. */
  readonly sha256?: string;
  /** The `ref` of each component that it depends on or embeds. */
  readonly dependencies: readonly string[];
}

export const SBOM_PATH = 'usr/share/doc/sealgate/sbom.cdx.json';

const toLicence = (spdx: string): Licence =>
  /[ +]|^LicenseRef-/.test(spdx) ? { expression: spdx } : { license: { id: spdx } };

/** Sealgate's package URL, and the prefix of each component's path. */
interface Packaging {
  readonly purl: string;
  readonly pathPrefix: string;
}

const debianPackaging = ({ version }: Source): Packaging => ({
  purl: `pkg:deb/sealgate/sealgate@${encodeURIComponent(version)}`,
  pathPrefix: '/usr/lib/sealgate/',
});

export function buildSbom(
  parts: readonly ThirdPartyComponent[],
  direct: readonly string[],
  source: Source,
  { purl, pathPrefix }: Packaging = debianPackaging(source),
): Sbom {
  const component: Component = {
    'bom-ref': purl,
    type: 'application',
    name: 'sealgate',
    version: source.version,
    purl,
    licenses: [toLicence('Apache-2.0')],
    properties: [{ name: 'sealgate:commit', value: source.commit }],
  };
  const components = parts.map(
    ({ ref, type, name, version, purl, licence, paths, sha512, sha256 }): Component => ({
      'bom-ref': ref,
      type,
      name,
      version,
      purl,
      licenses: [toLicence(licence)],
      ...(sha512 && { hashes: [{ alg: 'SHA-512', content: sha512 }] }),
      ...(sha256 && { hashes: [{ alg: 'SHA-256', content: sha256 }] }),
      properties: paths.map((path) => ({ name: 'sealgate:path', value: pathPrefix + path })),
    }),
  );
  return {
    bomFormat: 'CycloneDX',
    specVersion: '1.6',
    version: 1,
    metadata: { timestamp: new Date(source.epochSeconds * 1000).toISOString(), component },
    components,
    dependencies: [
      { ref: purl, dependsOn: direct },
      ...parts.map(({ ref, dependencies }) => ({ ref, dependsOn: dependencies })),
    ],
  };
}

/** Reads the bill of materials of the package that is installed or unpacked under `root`. */
export const readInstalledSbom = (root: string): Sbom =>
  JSON.parse(readFileSync(join(root, SBOM_PATH), 'utf8'));

/**
 * The bill of materials of an image: Sealgate, its components, and every package that `status` (the content of
 * /var/lib/dpkg/status) lists as installed. Licences come from the copyright files under `root`. If such a file is free
 * text, the entry refers to the file.
 */
export function withDebianPackages(
  sbom: Sbom,
  status: string,
  image: { name: string; type: 'container' | 'operating-system'; root: string },
): Sbom {
  const sealgate = sbom.metadata.component;
  const packages = status
    .split(/\n\n+/)
    .filter((paragraph) => / installed$/.test(readField(paragraph, 'Status')))
    .filter((paragraph) => readField(paragraph, 'Package') !== 'sealgate')
    .map((paragraph) => toDebianComponent(paragraph, image.root))
    .sort((a, b) => (a['bom-ref'] < b['bom-ref'] ? -1 : 1));
  if (packages.length === 0) throw new Error('the dpkg status file lists no installed package');
  const { name, type } = image;
  const imageComponent: Component = { 'bom-ref': `${type}:${name}`, type, name, version: sealgate.version };
  const dependsOn = [sealgate, ...packages].map((component) => component['bom-ref']);
  return {
    ...sbom,
    metadata: { ...sbom.metadata, component: imageComponent },
    components: [sealgate, ...sbom.components, ...packages],
    dependencies: [{ ref: imageComponent['bom-ref'], dependsOn }, ...sbom.dependencies],
  };
}

const readField = (paragraph: string, name: string): string =>
  new RegExp(`^${name}: (.*)$`, 'm').exec(paragraph)?.[1] ?? '';

/** `paragraph` is a package's entry in the dpkg status file. */
function toDebianComponent(paragraph: string, root: string): Component {
  const name = readField(paragraph, 'Package');
  const version = readField(paragraph, 'Version');
  const architecture = readField(paragraph, 'Architecture');
  const purl = `pkg:deb/debian/${encodeURIComponent(name)}@${encodeURIComponent(version)}?arch=${architecture}`;
  const licenses = readDebianLicences(root, name).map((licence) => ({ license: { name: licence } }));
  const properties = [{ name: 'sealgate:debian-source', value: readField(paragraph, 'Source') || name }];
  return { 'bom-ref': purl, type: 'library', name, version, purl, licenses, properties };
}

function readDebianLicences(root: string, name: string): string[] {
  const path = `/usr/share/doc/${name}/copyright`;
  if (!existsSync(join(root, path)))
    throw new Error(`${name} has no known licence: ${path} is not in the image`);
  const names = [...readFileSync(join(root, path), 'utf8').matchAll(/^License: *(\S.*?) *$/gm)].map(
    ([, licence]) => licence!,
  );
  return names.length > 0 ? [...new Set(names)].sort() : [`see ${path}`];
}

/** A UUID derived from `text` (RFC 9562 §5.8). */
export function deriveUuid(text: string): string {
  const hash = createHash('sha256').update(text).digest('hex');
  return hash.replace(/^(.{8})(.{4}).(.{3}).(.{3})(.{12}).*/, '$1-$2-8$3-8$4-$5');
}

export function formatSbom(sbom: Sbom): string {
  const content = { ...sbom, serialNumber: undefined };
  const serialNumber = `urn:uuid:${deriveUuid(JSON.stringify(content))}`;
  return `${JSON.stringify({ ...content, serialNumber }, null, 1)}\n`;
}
