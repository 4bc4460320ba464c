/**
 * Bundles the program into `dist/` as JavaScript. Node does not strip types under `node_modules`, and a few files load
 * faster than many.
 *
 * The bundle holds our own code and the packages that would slow down every start; all other packages stay external.
 * Code that only one process imports stays in chunks that only that process loads (docs/adr/0009). Requires Node 24 and
 * is run by `ensureProgramBuilt`.
 */
import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { basename, join, posix, relative } from 'node:path';
import { rolldown } from 'rolldown';
import { ROOT } from './node24.mjs';

const RELATIVE_URL = /new URL\((['`])(\.[^'`]*)\1, import\.meta\.url\)/g;

/** Rewrites module-relative URLs so that they resolve from `dist/`, and bundles the programs that they point to. */
const resolveFromDist = {
  name: 'resolve-from-dist',
  transform(code, id) {
    const folder = posix.dirname(relative(ROOT, id));
    return code.replace(RELATIVE_URL, (_, quote, path) => {
      const target = posix.join(folder, path);
      if (!target.endsWith('.ts')) return `new URL(${quote}../${target}${quote}, import.meta.url)`;
      const fileName = `${basename(target, '.ts')}.js`;
      // Workers get content-hashed names, so that a process that outlives an upgrade cannot start a thread with a
      // different message format.
      if (fileName.endsWith('worker.js')) {
        const chunk = this.emitFile({ type: 'chunk', id: join(ROOT, target), name: basename(target, '.ts') });
        return `new URL(import.meta.ROLLUP_FILE_URL_${chunk})`;
      }
      if (fileName !== 'main.js') this.emitFile({ type: 'chunk', id: join(ROOT, target), fileName });
      return `new URL('./${fileName}', import.meta.url)`;
    });
  },
};

const BUILT_IN = /^import (?:(\w+)(?:, )?)?(?:(\{.*\})|\* as (\w+))? from "(node:[^"]+)";$/gm;

/**
 * An `import` from `node:http` evaluates every export, which loads an HTTP client that we do not use and costs 0.1 s in
 * each process. `globalThis` is for modules that import `process` itself.
 */
const lazyBuiltIns = {
  name: 'lazy-built-ins',
  renderChunk: (code) =>
    code.replace(BUILT_IN, (_, defaultImport, named, namespace, id) =>
      [defaultImport, named?.replaceAll(' as ', ': '), namespace]
        .filter((binding) => binding !== undefined)
        .map((binding) => `const ${binding} = globalThis.process.getBuiltinModule('${id}');`)
        .join(' '),
    ),
};

/** The `charset` option leaves licence comments as they are. */
const asciiComments = {
  name: 'ascii-comments',
  renderChunk: (code) =>
    code.replace(/^\s*\/\*!.*\*\/$/gm, (line) => line.normalize('NFD').replace(/\p{Mark}/gu, '')),
};

const { dependencies, optionalDependencies } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8'));
const BUNDLED_PACKAGES = [
  // Used for input validation, settings, logging and caching. Unbundled, they load in full: 8 MB per process, 6 MB of
  // it `zod` locales.
  'zod',
  'yaml',
  'pino',
  'lru-cache',
  // With their dependencies these are 400 files, which `web` would resolve one by one.
  'fastify',
  '@fastify/static',
  'prom-client',
  '@trpc/server',
  // Every CLI command loads these. Unbundled, the client also loads all of `@trpc/server`.
  'commander',
  '@trpc/client',
  // `web` loads these at start-up and uses a small part of each.
  'diff',
  'csv-parse',
  'htmlparser2',
];
const externalPackages = Object.keys({ ...dependencies, ...optionalDependencies })
  .filter((name) => !BUNDLED_PACKAGES.includes(name))
  .map((name) => new RegExp(`^${name}(/|$)`));
const bundle = await rolldown({
  cwd: ROOT,
  input: { main: 'node/built-main.ts' },
  platform: 'node',
  external: externalPackages,
  plugins: [resolveFromDist, lazyBuiltIns, asciiComments],
});
rmSync(join(ROOT, 'dist'), { recursive: true, force: true });
const { output } = await bundle.write({
  dir: join(ROOT, 'dist'),
  format: 'esm',
  entryFileNames: '[name].js',
  chunkFileNames: '[name]-[hash].js',
  // V8 keeps the source of every file in memory, at two bytes per character if any character is outside Latin-1.
  charset: 'ascii',
  comments: { legal: true, annotation: false, jsdoc: false },
});

/** The name, version and licence of a package. A few packages have no licence file and only name the licence in their manifest. */
function readLicence(folder) {
  const { name, version, license } = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'));
  const files = readdirSync(folder).filter((file) => /^(licen[sc]e|copying|notice)/i.test(file));
  if (files.length === 0 && !license) throw new Error(`${name} has no licence`);
  const texts = files.sort().map((file) => readFileSync(join(folder, file), 'utf8').trim());
  return [`## ${name} ${version} (${license})`, ...texts].join('\n\n');
}

const folders = output
  .flatMap((file) => file.moduleIds ?? [])
  .flatMap((id) => /^(?:node_modules\/(?:@[^/]+\/)?[^/]+\/)+/.exec(relative(ROOT, id)) ?? []);
// The bundle includes some of rolldown's runtime code.
const bundled = [...new Set([...folders, 'node_modules/rolldown/'])].sort();
const licences = bundled.map((folder) => readLicence(join(ROOT, folder)));
writeFileSync(join(ROOT, 'dist/licenses.md'), `# Packages inside these files\n\n${licences.join('\n\n')}\n`);
