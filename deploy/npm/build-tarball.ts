/**
 * Builds the npm package. It bundles the lockfile's packages, because npm reads no lockfile in a package that it installs,
 * and has ignored npm-shrinkwrap.json since version 12.
 *
 *   built program + packages from the lockfile ─▶ OUT/sealgate-VERSION.tgz, with SBOM and provenance
 *
 * The optional dependencies, Node.js and the PKCS #11 add-on, depend on the machine. They have exact versions and no
 * dependencies of their own, and npm fetches them.
 */
import { cpSync, globSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { buildSbom, formatSbom } from '../debian/bill-of-materials.ts';
import { describeLockedPackage, findComponents } from '../debian/components.ts';
import { checkLicences } from '../debian/licences.ts';
import { readLockfile } from '../debian/lockfile.ts';
import { pruneNpmPackages } from '../debian/npm-packages.ts';
import { buildCleanCopy } from '../debian/program.ts';
import { toolVersions, writeProvenance } from '../debian/provenance.ts';
import { ROOT, runTool } from '../debian/run-tool.ts';
import { resolveSource, type Source, type SourceOptions } from '../debian/source.ts';

export interface TarballOptions extends Omit<SourceOptions, 'commit'> {
  /** Default: `.build/npm`. */
  readonly out?: string;
  /** The repository's https URL. The registry accepts provenance only from the repository that the package names. */
  readonly repository?: string;
}

interface Manifest {
  readonly name: string;
  readonly version: string;
  readonly files: readonly string[];
  readonly dependencies: Readonly<Record<string, string>>;
  readonly optionalDependencies: Readonly<Record<string, string>>;
}

/** `private` keeps `npm publish` from publishing a checkout, which would lack the bundled packages. */
const CHECKOUT_FIELDS = ['private', 'workspaces', 'scripts', 'devDependencies', 'overrides', 'allowScripts'];
const NON_LINUX_BINARIES = 'classic-level/prebuilds/!(linux-*)';

function populateFolder(folder: string, sources: string, manifest: Manifest, repository?: string): void {
  for (const path of globSync([...manifest.files, 'README.md', 'LICENSE'], { cwd: sources }))
    cpSync(join(sources, path), join(folder, path), { recursive: true });
  const published = {
    ...Object.fromEntries(Object.entries(manifest).filter(([field]) => !CHECKOUT_FIELDS.includes(field))),
    ...(repository && { repository: { type: 'git', url: `git+${repository}.git` } }),
    bundleDependencies: Object.keys(manifest.dependencies),
  };
  writeFileSync(join(folder, 'package.json'), `${JSON.stringify(published, null, 2)}\n`);
  runTool(ROOT, 'cp', '--archive', '--link', join(sources, 'node_modules'), folder);
  const excluded = [...Object.keys(manifest.optionalDependencies), NON_LINUX_BINARIES];
  pruneNpmPackages(readLockfile(sources), folder, excluded);
  runTool(folder, 'chmod', '--recursive', 'u=rwX,go=rX', '.'); // Regardless of the umask.
}

/** The optional dependencies are listed without a path. */
function buildTarballSbom(folder: string, sources: string, manifest: Manifest, source: Source): string {
  const { parts, direct } = findComponents(folder, sources);
  checkLicences(parts);
  const lockfile = readLockfile(sources);
  const fetched = Object.keys(manifest.optionalDependencies).map((name) =>
    describeLockedPackage(lockfile, `node_modules/${name}`),
  );
  const packaging = { purl: `pkg:npm/${manifest.name}@${manifest.version}`, pathPrefix: '' };
  const refs = [...direct, ...fetched.map(({ ref }) => ref)];
  return formatSbom(buildSbom([...parts, ...fetched], refs, source, packaging));
}

/** Returns the tarball's path. */
export function buildTarball(options: TarballOptions): string {
  const { repository } = options;
  const source = resolveSource(options);
  const out = resolve(options.out ?? join(ROOT, '.build/npm'));
  for (const folder of [join(ROOT, '.build'), out]) mkdirSync(folder, { recursive: true });
  const scratch = mkdtempSync(join(ROOT, '.build/tarball-'));
  try {
    const sources = buildCleanCopy(source, join(scratch, 'sources'));
    const manifest: Manifest = JSON.parse(readFileSync(join(sources, 'package.json'), 'utf8'));
    const folder = join(scratch, 'package');
    populateFolder(folder, sources, manifest, repository);
    const file = join(out, `${manifest.name}-${manifest.version}.tgz`);
    const sbomFile = `${file}.cdx.json`;
    writeFileSync(sbomFile, buildTarballSbom(folder, sources, manifest, source));
    runTool(folder, 'npm', 'pack', '--ignore-scripts', '--loglevel=error', `--pack-destination=${out}`);
    writeProvenance([file, sbomFile], {
      kind: 'npm-package',
      source,
      parameters: repository ? { repository } : {},
      tools: toolVersions('npm'),
    });
    return file;
  } finally {
    rmSync(scratch, { recursive: true, force: true });
  }
}
