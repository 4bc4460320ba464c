/**
 * Builds the container image without a container engine. The same commit and Debian packages give an identical image.
 *
 *   Debian packages ─▶ debian.tar ─┐
 *   Sealgate's Debian package ─────┴▶ OUT/layout ─▶ OUT/sealgate_VERSION_ARCHITECTURE.tar, with SBOM and provenance
 *
 * Requires the tools of the package build, plus `mmdebstrap`, `umoci` and `skopeo`.
 */
import { copyFileSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { ensureDebianPackage } from '../debian/build-package.ts';
import { SUITE } from '../debian/debian-release.ts';
import { toolVersions, writeProvenance } from '../debian/provenance.ts';
import { ROOT, requireTools, runTool, type Tools } from '../debian/run-tool.ts';
import { resolveSource, type Source, type SourceOptions } from '../debian/source.ts';
import { writeTreeFile } from '../debian/tree.ts';
import { buildDebianLayer } from './debian-layer.ts';
import { buildImageSbom, describeCustomEtcd } from './image-sbom.ts';
import { type ImageSpec, writeArchive, writeLayout } from './oci-layout.ts';
import { packTree, populateSealgateTree } from './sealgate-layer.ts';

const IMAGE_SBOM_PATH = 'usr/share/doc/sealgate/image.cdx.json';

export const IMAGE_TOOLS: Tools = { mmdebstrap: 'mmdebstrap', umoci: 'umoci', skopeo: 'skopeo' };

export interface ImageOptions extends Pick<SourceOptions, 'trial'> {
  /** Default: the package built from this checkout. */
  readonly package?: string;
  /** Default: `.build/container`. */
  readonly out?: string;
  /** Reuse the `debian.tar` of an earlier build instead of fetching the current Debian packages. */
  readonly debian?: string;
  /** An etcd binary to use instead of Debian's. */
  readonly etcd?: string;
  /** For tests: build from the quick package. */
  readonly quick?: boolean;
}

export interface BuiltImage {
  readonly layout: string;
  readonly tag: string;
  readonly digest: string;
  readonly archive: string;
}

export async function buildImage(options: ImageOptions): Promise<BuiltImage> {
  requireTools(IMAGE_TOOLS);
  const out = resolve(options.out ?? join(ROOT, '.build/container'));
  const etcd = options.etcd === undefined ? [] : [resolve(options.etcd)];
  const extraComponents = etcd.map(describeCustomEtcd);
  const packageFile = resolve(options.package ?? ensureDebianPackage({ quick: options.quick ?? false }));
  const version = runTool(ROOT, 'dpkg-deb', '--field', packageFile, 'Version').trim();
  const source = resolveSource({ version, trial: options.trial });
  const architecture = runTool(ROOT, 'dpkg-deb', '--field', packageFile, 'Architecture').trim();
  mkdirSync(out, { recursive: true });
  const debianLayer = resolve(options.debian ?? join(out, 'debian.tar'));
  if (options.debian === undefined) buildDebianLayer(debianLayer);
  const scratch = mkdtempSync(join(ROOT, '.build/container-'));
  try {
    const tree = join(scratch, 'tree');
    const upperLayer = join(scratch, 'sealgate.tar');
    mkdirSync(tree);
    await populateSealgateTree(tree, packageFile, etcd[0]);
    const sbom = buildImageSbom(tree, debianLayer, extraComponents, join(scratch, 'debian'));
    writeTreeFile(tree, IMAGE_SBOM_PATH, sbom);
    packTree(tree, upperLayer, source.epochSeconds);
    const spec = describeImage(source, architecture, { debianLayer, upperLayer });
    const { tag } = spec;
    const layout = join(out, 'layout');
    const digest = writeLayout(layout, spec);
    const archive = join(out, `sealgate_${source.version}_${architecture}.tar`);
    writeArchive(layout, tag, archive);
    const sbomFile = `${archive}.cdx.json`;
    const compose = join(out, 'compose.yaml');
    writeFileSync(sbomFile, sbom);
    copyFileSync(join(import.meta.dirname, 'compose.yaml'), compose);
    writeProvenance([archive, sbomFile, compose], {
      kind: 'container-image',
      source,
      parameters: { suite: SUITE, quick: options.quick ?? false },
      inputs: [packageFile, debianLayer, ...etcd],
      tools: toolVersions('mmdebstrap', 'umoci', 'skopeo', 'tar'),
    });
    return { layout, tag, digest, archive };
  } finally {
    rmSync(scratch, { recursive: true, force: true });
  }
}

function describeImage(
  source: Source,
  architecture: string,
  { debianLayer, upperLayer }: { debianLayer: string; upperLayer: string },
): ImageSpec {
  const created = new Date(source.epochSeconds * 1000).toISOString().replace('.000', '');
  return {
    tag: source.version.replaceAll(/[+~]/g, '-'),
    architecture,
    created,
    layers: [
      { file: debianLayer, createdBy: `mmdebstrap ${SUITE}` },
      { file: upperLayer, createdBy: `sealgate ${source.version}` },
    ],
    labels: {
      title: 'Sealgate',
      description: 'An open email encryption gateway',
      licenses: 'Apache-2.0',
      version: source.version,
      revision: source.commit,
      created,
    },
  };
}
