/**
 * Records how an artefact was built: an in-toto statement with SLSA provenance v1 next to it, and a line in SHA256SUMS.
 * The statement contains no build time or host name, so it is reproducible. Signing is a separate step (deploy/release/).
 */
import { createHash } from 'node:crypto';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { ROOT, runTool } from './run-tool.ts';
import type { Source } from './source.ts';

export interface Build {
  /** `npm-package`, `debian-package`, `container-image`, `disk-image`. */
  readonly kind: string;
  readonly source: Source;
  /** Build parameters other than the source. */
  readonly parameters?: Readonly<Record<string, string | boolean>>;
  /** Input files, such as the package that goes into an image. */
  readonly inputs?: readonly string[];
  /** Versions by tool name, as returned by `toolVersions`. */
  readonly tools: Readonly<Record<string, string>>;
}

const SHA256_HEX_LENGTH = 64;

export const SUMS_FILE = 'SHA256SUMS';

export const sha256File = (file: string): string =>
  runTool(ROOT, 'sha256sum', '--zero', '--', file).slice(0, SHA256_HEX_LENGTH);

export const statementPath = (file: string): string => `${file}.intoto.json`;

/** The first line of each tool's `--version` output, plus the version of the Node that runs the build. */
export function toolVersions(...programs: string[]): Record<string, string> {
  const output = programs.map((name) => [name, runTool(ROOT, name, '--version').trim().split('\n')[0]!]);
  return { node: process.versions.node, ...Object.fromEntries(output) };
}

const resourceDescriptor = (file: string) => ({ name: basename(file), digest: { sha256: sha256File(file) } });

/** All `files` are in one folder. The first is the artefact; the others accompany it, such as its bill of materials. */
export function buildStatement(
  files: readonly string[],
  { kind, source, parameters, inputs = [], tools }: Build,
): string {
  const lockfile = source.dirty
    ? readFileSync(join(ROOT, 'package-lock.json'))
    : runTool(ROOT, 'git', 'show', `${source.commit}:package-lock.json`);
  const statement = {
    _type: 'https://in-toto.io/Statement/v1',
    subject: files.map(resourceDescriptor),
    predicateType: 'https://slsa.dev/provenance/v1',
    predicate: {
      buildDefinition: {
        buildType: `urn:sealgate:build:${kind}:1`,
        externalParameters: {
          version: source.version,
          uncommittedChanges: source.dirty,
          ...(source.trial && { trial: true }),
          ...parameters,
        },
        internalParameters: { sourceDateEpoch: source.epochSeconds, architecture: process.arch },
        resolvedDependencies: [
          { name: 'sealgate', digest: { gitCommit: source.commit } },
          {
            name: 'package-lock.json',
            digest: { sha256: createHash('sha256').update(lockfile).digest('hex') },
          },
          ...inputs.map(resourceDescriptor),
        ],
      },
      runDetails: { builder: { id: 'urn:sealgate:builder:local', version: tools } },
    },
  };
  return `${JSON.stringify(statement, null, 2)}\n`;
}

/** Writes the statement next to the first file and updates SHA256SUMS, keeping the entries of other files that still exist. */
export function writeProvenance(files: readonly string[], build: Build): void {
  const statement = statementPath(files[0]!);
  writeFileSync(statement, buildStatement(files, build));
  const folder = dirname(statement);
  const sums = join(folder, SUMS_FILE);
  const lines = existsSync(sums) ? readFileSync(sums, 'utf8').trim().split('\n') : [];
  // Each line is a hash, two spaces and a file name.
  const hashes = new Map(
    lines.map((line) => [line.slice(SHA256_HEX_LENGTH + 2), line.slice(0, SHA256_HEX_LENGTH)]),
  );
  for (const file of [...files, statement]) hashes.set(basename(file), sha256File(file));
  const names = [...hashes.keys()].filter((name) => name !== '' && existsSync(join(folder, name))).sort();
  writeFileSync(sums, names.map((name) => `${hashes.get(name)}  ${name}\n`).join(''));
}
