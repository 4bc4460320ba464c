/**
 * Builds the disk image with Debian, the gateway and etcd. The same commit and Debian packages give an identical image.
 *
 *   Debian packages + Sealgate's package ─▶ a folder ─▶ OUT/sealgate_VERSION_amd64.raw
 *
 * Requires root on an x86-64 machine, mmdebstrap, sfdisk and mtools.
 */
import { mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { formatSbom, readInstalledSbom, withDebianPackages } from '../debian/bill-of-materials.ts';
import { ensureDebianPackage } from '../debian/build-package.ts';
import { sha256File, toolVersions, writeProvenance } from '../debian/provenance.ts';
import { ROOT, requireTools, runTool } from '../debian/run-tool.ts';
import { resolveSource } from '../debian/source.ts';
import { writeTreeFile } from '../debian/tree.ts';
import { ensureDebianBase } from './debian-base.ts';
import { deriveIdentifiers } from './identifiers.ts';
import { buildRootTree } from './root-tree.ts';
import { writeDisk } from './write-disk.ts';

export interface DiskImageOptions {
  /** Default: the package built from this checkout. */
  readonly package?: string;
  /** Default: `.build/disk-image`. */
  readonly out?: string;
  /** For tests: build from the quick package. */
  readonly quick?: boolean;
}

const CACHE = join(ROOT, '.build/disk-image');

const IMAGE_SBOM_PATH = 'usr/share/doc/sealgate-disk-image/sbom.cdx.json';

function buildImageSbom(tree: string): string {
  const status = readFileSync(join(tree, 'var/lib/dpkg/status'), 'utf8');
  const image = { name: 'sealgate-disk-image', type: 'operating-system', root: tree } as const;
  return formatSbom(withDebianPackages(readInstalledSbom(tree), status, image));
}

/** Returns the image's path. */
export async function buildDiskImage(options: DiskImageOptions): Promise<string> {
  if (process.getuid?.() !== 0 || process.arch !== 'x64')
    throw new Error('the disk image must be built as root on an x86-64 machine');
  requireTools({ mmdebstrap: 'mmdebstrap', sfdisk: 'fdisk', mcopy: 'mtools' });
  process.umask(0o022);
  const out = resolve(options.out ?? CACHE);
  for (const folder of [CACHE, out]) mkdirSync(folder, { recursive: true });
  const source = resolveSource();
  const { epochSeconds } = source;
  const deb = resolve(options.package ?? ensureDebianPackage({ quick: options.quick }));
  const version = runTool(ROOT, 'dpkg-deb', '--field', deb, 'Version').trim();
  const base = ensureDebianBase(CACHE);
  const identifiers = deriveIdentifiers(`${source.commit} ${sha256File(deb)} ${sha256File(base)}`);
  const image = join(out, `sealgate_${version}_amd64.raw`);
  const scratch = mkdtempSync(join(out, 'scratch-'));
  try {
    const tree = join(scratch, 'tree');
    const file = join(scratch, 'disk.raw');
    await buildRootTree(tree, { base, debianPackage: deb, identifiers, epochSeconds });
    const sbom = buildImageSbom(tree);
    writeTreeFile(tree, IMAGE_SBOM_PATH, sbom);
    writeDisk({ file, tree, scratch, identifiers, epochSeconds });
    renameSync(file, image); // Atomic, so a partial image is never visible.
    const sbomFile = image.replace(/raw$/, 'cdx.json');
    writeFileSync(sbomFile, sbom);
    const tools = toolVersions('mmdebstrap', 'sfdisk', 'mcopy');
    writeProvenance([image, sbomFile], {
      kind: 'disk-image',
      source: { ...source, version },
      inputs: [deb, base],
      tools,
    });
    return image;
  } finally {
    rmSync(scratch, { recursive: true, force: true });
  }
}
