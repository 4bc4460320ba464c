/**
 * Builds the disk image with Debian, the gateway and etcd. The same commit and Debian packages give an identical image.
 *
 *   Debian packages + Sealgate's package ─▶ a folder ─▶ OUT/sealgate_VERSION_amd64.raw
 *
 * Requires root on an x86-64 machine, mmdebstrap, sfdisk and mtools.
 */
import { mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { billText, installedBill, withDebianPackages } from '../debian/bill-of-materials.ts';
import { debianPackage } from '../debian/build-package.ts';
import { putProvenance, sha256Of, toolVersions } from '../debian/provenance.ts';
import { ROOT, requireTools, runTool } from '../debian/run-tool.ts';
import { sourceOf } from '../debian/source.ts';
import { putFile } from '../debian/tree.ts';
import { debianBase } from './debian-base.ts';
import { identifiersOf } from './identifiers.ts';
import { makeRootTree } from './root-tree.ts';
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

const BILL_PATH = 'usr/share/doc/sealgate-disk-image/sbom.cdx.json';

function billOf(tree: string): string {
  const status = readFileSync(join(tree, 'var/lib/dpkg/status'), 'utf8');
  const image = { name: 'sealgate-disk-image', type: 'operating-system', root: tree } as const;
  return billText(withDebianPackages(installedBill(tree), status, image));
}

/** Returns the image's path. */
export async function buildDiskImage(options: DiskImageOptions): Promise<string> {
  if (process.getuid?.() !== 0 || process.arch !== 'x64')
    throw new Error('the disk image must be built as root on an x86-64 machine');
  requireTools({ mmdebstrap: 'mmdebstrap', sfdisk: 'fdisk', mcopy: 'mtools' });
  process.umask(0o022);
  const out = resolve(options.out ?? CACHE);
  for (const folder of [CACHE, out]) mkdirSync(folder, { recursive: true });
  const source = sourceOf();
  const { seconds } = source;
  const deb = resolve(options.package ?? debianPackage({ quick: options.quick }));
  const version = runTool(ROOT, 'dpkg-deb', '--field', deb, 'Version').trim();
  const base = debianBase(CACHE);
  const identifiers = identifiersOf(`${source.commit} ${sha256Of(deb)} ${sha256Of(base)}`);
  const image = join(out, `sealgate_${version}_amd64.raw`);
  const scratch = mkdtempSync(join(out, 'scratch-'));
  try {
    const [tree, file] = [join(scratch, 'tree'), join(scratch, 'disk.raw')];
    await makeRootTree(tree, { base, debianPackage: deb, identifiers, seconds });
    const bill = billOf(tree);
    putFile(tree, BILL_PATH, bill);
    writeDisk({ file, tree, scratch, identifiers, seconds });
    renameSync(file, image); // Atomic, so a partial image is never visible.
    const billFile = image.replace(/raw$/, 'cdx.json');
    writeFileSync(billFile, bill);
    const tools = toolVersions('mmdebstrap', 'sfdisk', 'mcopy');
    putProvenance([image, billFile], {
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
