/**
 * Builds the disk image with Debian, the gateway and etcd. The same commit and Debian packages give an identical image.
 *
 *   Debian packages + Sealgate's package ─▶ a folder ─▶ OUT/sealgate_VERSION_amd64.raw
 *
 * Requires root on an x86-64 machine, mmdebstrap, sfdisk, mtools and zstd.
 */
import { mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { formatSbom, readInstalledSbom, withDebianPackages } from '../debian/bill-of-materials.ts';
import { ensureDebianPackage } from '../debian/build-package.ts';
import { sha256File, toolVersions, writeProvenance } from '../debian/provenance.ts';
import { ROOT, requireTools, runTool, type Tools } from '../debian/run-tool.ts';
import { resolveSource, type SourceOptions } from '../debian/source.ts';
import { writeTreeFile } from '../debian/tree.ts';
import { ensureDebianBase } from './debian-base.ts';
import { deriveIdentifiers } from './identifiers.ts';
import { buildRootTree } from './root-tree.ts';
import { writeDisk } from './write-disk.ts';

export const DISK_IMAGE_TOOLS: Tools = {
  mmdebstrap: 'mmdebstrap',
  sfdisk: 'fdisk',
  mcopy: 'mtools',
  zstd: 'zstd',
};

export const canBuildDiskImage = (): boolean => process.getuid?.() === 0 && process.arch === 'x64';

export interface DiskImageOptions extends Pick<SourceOptions, 'trial'> {
  /** Default: the package built from this checkout. */
  readonly package?: string;
  /** Default: `.build/disk-image`. */
  readonly out?: string;
  /** For tests: build from the quick package. */
  readonly quick?: boolean;
  /** Write `….raw.zst`. The raw image exceeds the 2 GiB that GitHub allows for a file of a release. */
  readonly compress?: boolean;
}

const CACHE = join(ROOT, '.build/disk-image');

const IMAGE_SBOM_PATH = 'usr/share/doc/sealgate-disk-image/sbom.cdx.json';

function buildImageSbom(tree: string): string {
  const status = readFileSync(join(tree, 'var/lib/dpkg/status'), 'utf8');
  const image = { name: 'sealgate-disk-image', type: 'operating-system', root: tree } as const;
  return formatSbom(withDebianPackages(readInstalledSbom(tree), status, image));
}

/** Returns the compressed file's path. Its content does not depend on the number of threads. */
function compress(file: string): string {
  runTool(ROOT, 'zstd', '--quiet', '-9', '--threads=0', '--rm', file);
  return `${file}.zst`;
}

/** Returns the image's path. */
export async function buildDiskImage(options: DiskImageOptions): Promise<string> {
  if (!canBuildDiskImage()) throw new Error('the disk image must be built as root on an x86-64 machine');
  requireTools(DISK_IMAGE_TOOLS);
  process.umask(0o022);
  const out = resolve(options.out ?? CACHE);
  for (const folder of [CACHE, out]) mkdirSync(folder, { recursive: true });
  const deb = resolve(options.package ?? ensureDebianPackage({ quick: options.quick }));
  const version = runTool(ROOT, 'dpkg-deb', '--field', deb, 'Version').trim();
  const source = resolveSource({ version, trial: options.trial });
  const { epochSeconds } = source;
  const base = ensureDebianBase(CACHE);
  const identifiers = deriveIdentifiers(`${source.commit} ${sha256File(deb)} ${sha256File(base)}`);
  const stem = join(out, `sealgate_${version}_amd64`);
  const image = options.compress ? `${stem}.raw.zst` : `${stem}.raw`;
  const scratch = mkdtempSync(join(out, 'scratch-'));
  try {
    const tree = join(scratch, 'tree');
    const file = join(scratch, 'disk.raw');
    await buildRootTree(tree, { base, debianPackage: deb, identifiers, epochSeconds });
    const sbom = buildImageSbom(tree);
    writeTreeFile(tree, IMAGE_SBOM_PATH, sbom);
    writeDisk({ file, tree, scratch, identifiers, epochSeconds });
    renameSync(options.compress ? compress(file) : file, image); // Atomic, so a partial image is never visible.
    const sbomFile = `${stem}.cdx.json`;
    writeFileSync(sbomFile, sbom);
    const tools = toolVersions('mmdebstrap', 'sfdisk', 'mcopy', 'zstd');
    writeProvenance([image, sbomFile], {
      kind: 'disk-image',
      source,
      inputs: [deb, base],
      tools,
    });
    return image;
  } finally {
    rmSync(scratch, { recursive: true, force: true });
  }
}
