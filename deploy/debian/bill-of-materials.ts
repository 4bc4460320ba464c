/** What is inside a package or an image, as CycloneDX 1.6. Its number is made of its content, so the same parts give the same octets. */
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

export interface Bill {
  readonly bomFormat: 'CycloneDX';
  readonly specVersion: '1.6';
  readonly version: 1;
  readonly metadata: { readonly timestamp: string; readonly component: Component };
  readonly components: readonly Component[];
  readonly dependencies: readonly { ref: string; dependsOn: readonly string[] }[];
}

/** Something in the package that others have made. */
export interface Part {
  readonly ref: string;
  readonly type: Component['type'];
  readonly name: string;
  readonly version?: string;
  readonly purl?: string;
  /** An SPDX expression. */
  readonly licence: string;
  /** Its licence and notices; a part inside another may point to those of the other. */
  readonly text: string;
  /** Where it is, below `/usr/lib/sealgate`. */
  readonly paths: readonly string[];
  /** Of the archive that npm installed, as the lockfile has it. */
  readonly sha512?: string;
  /** Of the file, where the part is one file. */
  readonly sha256?: string;
  /** The `ref` of each part that it needs or has inside. */
  readonly needs: readonly string[];
}

export const BILL_PATH = 'usr/share/doc/sealgate/sbom.cdx.json';

const licenceOf = (spdx: string): Licence =>
  /[ +]|^LicenseRef-/.test(spdx) ? { expression: spdx } : { license: { id: spdx } };

export function billOfMaterials(parts: readonly Part[], direct: readonly string[], source: Source): Bill {
  const purl = `pkg:deb/sealgate/sealgate@${encodeURIComponent(source.version)}`;
  const component: Component = {
    ...{ 'bom-ref': purl, type: 'application', name: 'sealgate', version: source.version, purl },
    licenses: [licenceOf('Apache-2.0')],
    properties: [{ name: 'sealgate:commit', value: source.commit }],
  };
  const components = parts.map(
    ({ ref, type, name, version, purl, licence, paths, sha512, sha256 }): Component => ({
      ...{ 'bom-ref': ref, type, name, version, purl, licenses: [licenceOf(licence)] },
      ...(sha512 && { hashes: [{ alg: 'SHA-512', content: sha512 }] }),
      ...(sha256 && { hashes: [{ alg: 'SHA-256', content: sha256 }] }),
      properties: paths.map((path) => ({ name: 'sealgate:path', value: `/usr/lib/sealgate/${path}` })),
    }),
  );
  return {
    ...{ bomFormat: 'CycloneDX', specVersion: '1.6', version: 1 },
    metadata: { timestamp: new Date(source.seconds * 1000).toISOString(), component },
    components,
    dependencies: [
      { ref: purl, dependsOn: direct },
      ...parts.map(({ ref, needs }) => ({ ref, dependsOn: needs })),
    ],
  };
}

/** The bill of the package that is installed or unpacked in this root file system. */
export const installedBill = (root: string): Bill => JSON.parse(readFileSync(join(root, BILL_PATH), 'utf8'));

/**
 * The bill of an image: Sealgate with its parts, and each package that `status` (the text of /var/lib/dpkg/status) has as
 * installed. Their licences are those that the copyright files below `root` name; where such a file is free text, the bill names it.
 */
export function withDebianPackages(
  bill: Bill,
  status: string,
  image: { name: string; type: 'container' | 'operating-system'; root: string },
): Bill {
  const sealgate = bill.metadata.component;
  const packages = status
    .split(/\n\n+/)
    .map((paragraph) => (name: string) => new RegExp(`^${name}: (.*)$`, 'm').exec(paragraph)?.[1] ?? '')
    .filter((field) => / installed$/.test(field('Status')) && field('Package') !== 'sealgate')
    .map((field): Component => {
      const [name, version] = [field('Package'), field('Version')];
      const purl = `pkg:deb/debian/${encodeURIComponent(name)}@${encodeURIComponent(version)}?arch=${field('Architecture')}`;
      const licenses = debianLicences(image.root, name).map((found) => ({ license: { name: found } }));
      const properties = [{ name: 'sealgate:debian-source', value: field('Source') || name }];
      return { 'bom-ref': purl, type: 'library', name, version, purl, licenses, properties };
    })
    .sort((a, b) => (a['bom-ref'] < b['bom-ref'] ? -1 : 1));
  if (packages.length === 0) throw new Error('the status of dpkg has no installed package');
  const { name, type } = image;
  const whole: Component = { 'bom-ref': `${type}:${name}`, type, name, version: sealgate.version };
  const dependsOn = [sealgate, ...packages].map((component) => component['bom-ref']);
  return {
    ...bill,
    metadata: { ...bill.metadata, component: whole },
    components: [sealgate, ...bill.components, ...packages],
    dependencies: [{ ref: whole['bom-ref'], dependsOn }, ...bill.dependencies],
  };
}

function debianLicences(root: string, name: string): string[] {
  const path = `/usr/share/doc/${name}/copyright`;
  if (!existsSync(join(root, path)))
    throw new Error(`${name} has no known licence: ${path} is not in the image`);
  const names = [...readFileSync(join(root, path), 'utf8').matchAll(/^License: *(\S.*?) *$/gm)].map(
    ([, n]) => n!,
  );
  return names.length > 0 ? [...new Set(names)].sort() : [`see ${path}`];
}

export function billText(bill: Bill): string {
  const content = { ...bill, serialNumber: undefined };
  const hash = createHash('sha256').update(JSON.stringify(content)).digest('hex');
  const uuid = hash.replace(/^(.{8})(.{4}).(.{3}).(.{3})(.{12}).*/, '$1-$2-8$3-8$4-$5'); // RFC 9562 §5.8
  return `${JSON.stringify({ ...content, serialNumber: `urn:uuid:${uuid}` }, null, 1)}\n`;
}
