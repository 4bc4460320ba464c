/** Writes an OCI image layout with `umoci`, and converts it with `skopeo` to an archive that Docker and Podman can load. */
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { USER_ID, VOLUME } from './debian-layer.ts';

/** No registry has this name, so a missing image is never pulled from a third party. */
const IMAGE_NAME = 'localhost/sealgate';
const SECOND_NS = 1e9;
/** A Docker extension. The OCI specification reserves the field, and runtimes that do not support it ignore it. */
const HEALTH_CHECK = {
  Test: ['CMD', 'sealgate-container', 'health'],
  Interval: 30 * SECOND_NS,
  Timeout: 15 * SECOND_NS,
  StartPeriod: 120 * SECOND_NS,
  Retries: 3,
};
const CONFIGURATION = {
  user: [`${USER_ID}:${USER_ID}`],
  env: [
    'PATH=/usr/local/bin:/usr/bin',
    `SEALGATE_CONFIG=${VOLUME}/sealgate.yaml`,
    `TMPDIR=${VOLUME}`, // The only writable folder.
  ],
  entrypoint: ['/usr/bin/tini', '--'],
  cmd: ['sealgate-container', 'start'],
  workingdir: [VOLUME],
  volume: [VOLUME],
  stopsignal: ['SIGTERM'],
  // No `exposedports`, because `docker run -P` would publish them all on every interface.
};

export interface ImageSpec {
  readonly tag: string;
  readonly architecture: string;
  /** ISO 8601. */
  readonly created: string;
  /** Tar files, base layer first. */
  readonly layers: readonly { readonly file: string; readonly createdBy: string }[];
  /** Without the `org.opencontainers.image.` prefix. */
  readonly labels: Readonly<Record<string, string>>;
}

interface Descriptor {
  readonly digest: string;
  readonly size: number;
}

const run = (program: string, ...args: string[]): unknown =>
  execFileSync(program, args, { stdio: ['ignore', 'ignore', 'inherit'] });

/** `umoci` has no option for health checks. Returns the manifest's digest. */
function addHealthCheck(layout: string): string {
  const blobPath = (digest: string): string => join(layout, 'blobs', digest.replace(':', '/'));
  const readBlob = <T>({ digest }: Descriptor): T => JSON.parse(readFileSync(blobPath(digest), 'utf8')) as T;
  /** Stores a new version of a blob, and returns its descriptor. */
  function replaceBlob(descriptor: Descriptor, content: object): Descriptor {
    const bytes = Buffer.from(JSON.stringify(content));
    const digest = `sha256:${createHash('sha256').update(bytes).digest('hex')}`;
    writeFileSync(blobPath(digest), bytes);
    return { ...descriptor, digest, size: bytes.length };
  }
  const indexFile = join(layout, 'index.json');
  const index = JSON.parse(readFileSync(indexFile, 'utf8')) as { manifests: [Descriptor] };
  const manifest = readBlob<{ config: Descriptor }>(index.manifests[0]);
  const image = readBlob<{ config: object }>(manifest.config);
  const config = replaceBlob(manifest.config, {
    ...image,
    config: { ...image.config, Healthcheck: HEALTH_CHECK },
  });
  const descriptor = replaceBlob(index.manifests[0], { ...manifest, config });
  writeFileSync(indexFile, JSON.stringify({ ...index, manifests: index.manifests.with(0, descriptor) }));
  return descriptor.digest;
}

/** Returns the digest of the image. */
export function writeLayout(
  layout: string,
  { tag, architecture, created, layers, labels }: ImageSpec,
): string {
  const image = `--image=${layout}:${tag}`;
  rmSync(layout, { recursive: true, force: true });
  run('umoci', 'init', `--layout=${layout}`);
  run('umoci', 'new', image);
  for (const { file, createdBy } of layers) {
    const history = [`--history.created=${created}`, `--history.created_by=${createdBy}`];
    run('umoci', 'raw', 'add-layer', image, ...history, file);
  }
  const annotations = Object.entries(labels).map(
    ([name, value]) => `org.opencontainers.image.${name}=${value}`,
  );
  run(
    'umoci',
    'config',
    image,
    '--no-history',
    `--created=${created}`,
    '--os=linux',
    `--architecture=${architecture}`,
    ...Object.entries({ ...CONFIGURATION, label: annotations }).flatMap(([key, values]) =>
      values.map((value) => `--config.${key}=${value}`),
    ),
    ...annotations.map((label) => `--manifest.annotation=${label}`),
  );
  const digest = addHealthCheck(layout);
  run('umoci', 'gc', `--layout=${layout}`);
  return digest;
}

/** Uses Docker's format, because Podman ignores the health check in an OCI archive. */
export function writeArchive(layout: string, tag: string, file: string): void {
  rmSync(file, { force: true });
  const from = `oci:${layout}:${tag}`;
  const to = `docker-archive:${file}:${IMAGE_NAME}:${tag}`;
  run('skopeo', '--insecure-policy', 'copy', `--additional-tag=${IMAGE_NAME}:latest`, from, to);
}
