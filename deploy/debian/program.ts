/** Builds the program and the admin UI, and installs them in `/usr/lib/sealgate`. */
import { cpSync, existsSync, globSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { installNpmPackages } from './npm-packages.ts';
import { ROOT, runScript, runTool } from './run-tool.ts';
import type { Source } from './source.ts';

/** Fast, but trusts the checkout's `dist/` and `node_modules/`. */
export function buildInCheckout(): string {
  const build =
    "const p = await import('./deploy/prepare.mjs'); p.ensureAdminUiBuilt(); p.ensureProgramBuilt()";
  runScript(ROOT, build);
  return ROOT;
}

function copySource({ commit, dirty }: Source, folder: string): void {
  mkdirSync(folder);
  if (dirty) {
    const paths = runTool(ROOT, 'git', 'ls-files', '-z', '--cached', '--others', '--exclude-standard');
    for (const path of paths.split('\0'))
      if (path && existsSync(join(ROOT, path))) cpSync(join(ROOT, path), join(folder, path));
  } else {
    runTool(ROOT, 'git', 'archive', '--output', `${folder}.tar`, commit);
    runTool(folder, 'tar', '-xf', `${folder}.tar`);
  }
}

/**
 * Builds from a clean copy, using only files known to git and packages from the lockfile. Earlier commits run as
 * TypeScript, as they did from a checkout.
 */
export function buildCleanCopy(source: Source, folder: string, { isEarlierCommit = false } = {}): string {
  copySource(source, folder);
  if (isEarlierCommit && existsSync(join(folder, 'deploy/debian/units')))
    throw new Error(
      `${source.commit} has units of its own: check it out, and run its own \`npm run package\``,
    );
  installNpmPackages(folder);
  const viteConfig = { root: 'admin-ui', logLevel: 'warn', build: { license: { fileName: 'licenses.md' } } };
  runScript(folder, `await (await import('vite')).build(${JSON.stringify(viteConfig)})`);
  if (!isEarlierCommit) runTool(folder, process.execPath, 'deploy/build.mjs');
  return folder;
}

/** Installs the files of the npm package, except its launcher. `node/platform/runtime/version.ts` reads the version. */
export function installProgram(
  sources: string,
  program: string,
  { debianVersion, isEarlierCommit }: { debianVersion: string; isEarlierCommit: boolean },
): void {
  const manifest = JSON.parse(readFileSync(join(sources, 'package.json'), 'utf8')) as { files: string[] };
  const patterns = isEarlierCommit
    ? ['node', 'domain', 'consensus', 'projections', 'admin-ui/dist']
    : manifest.files.filter((path) => !path.startsWith('deploy/'));
  for (const path of globSync(patterns, { cwd: sources }))
    cpSync(join(sources, path), join(program, path), { recursive: true });
  writeFileSync(
    join(program, 'package.json'),
    `${JSON.stringify({ ...manifest, debianVersion }, null, 2)}\n`,
  );
}
