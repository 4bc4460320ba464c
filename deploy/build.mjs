/**
 * Builds `dist/`, the program as JavaScript: Node strips no types below `node_modules`, and few files load faster than many.
 *
 * Own code, and the packages that would slow every start; the others stay packages. What only one process imports stays in
 * files that only this process loads (docs/adr/0009).
 * Runs under Node 24; `ensureProgramBuilt` starts it.
 */
import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { basename, join, posix, relative } from 'node:path';
import { rolldown } from 'rolldown';
import { ROOT } from './node24.mjs';

const BESIDE = /new URL\((['`])(\.[^'`]*)\1, import\.meta\.url\)/g;

/** What a module opens by its place in the tree is found from `dist/`; a program that it starts is built, too. */
const besideDist = {
  name: 'beside-dist',
  transform(code, id) {
    const folder = posix.dirname(relative(ROOT, id));
    return code.replace(BESIDE, (_, quote, path) => {
      const target = posix.join(folder, path);
      if (!target.endsWith('.ts')) return `new URL(${quote}../${target}${quote}, import.meta.url)`;
      const fileName = `${basename(target, '.ts')}.js`;
      // Named by its content: a process that outlives its version must not start a thread that reads its messages in another way.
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
 * An `import` from `node:http` reads every export, and with that loads a web client that nobody asked for: a tenth of a second in
 * each process.
 */
const builtInsAsTheyAre = {
  name: 'built-ins-as-they-are',
  renderChunk: (code) =>
    code.replace(BUILT_IN, (_, whole, named, space, id) =>
      [whole, named?.replaceAll(' as ', ': '), space]
        .filter((what) => what !== undefined)
        .map((what) => `const ${what} = process.getBuiltinModule('${id}');`)
        .join(' '),
    ),
};

const { dependencies, optionalDependencies } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8'));
const BUILT_IN_PACKAGES = [
  // Processes validate input, read the settings, log and cache with them. As packages they load all that they have: 8 MB in each, 6 of them `zod`'s languages.
  ...['zod', 'yaml', 'pino', 'lru-cache'],
  // With what they need 400 files, which `web` would look for one by one.
  ...['fastify', '@fastify/static', 'prom-client', '@trpc/server'],
];
const packages = Object.keys({ ...dependencies, ...optionalDependencies })
  .filter((name) => !BUILT_IN_PACKAGES.includes(name))
  .map((name) => new RegExp(`^${name}(/|$)`));
const bundle = await rolldown({
  cwd: ROOT,
  input: { main: 'node/built-main.ts' },
  platform: 'node',
  external: packages,
  plugins: [besideDist, builtInsAsTheyAre],
});
rmSync(join(ROOT, 'dist'), { recursive: true, force: true });
const { output } = await bundle.write({
  dir: join(ROOT, 'dist'),
  format: 'esm',
  entryFileNames: '[name].js',
  chunkFileNames: '[name]-[hash].js',
  // V8 keeps the text of every file for as long as the process lives, and with two octets a letter if one of them is no Latin-1.
  charset: 'ascii',
  comments: { legal: true, annotation: false, jsdoc: false },
});

/** Name, version and licence of the package in this folder. A few come without a file for it, and name it in their manifest only. */
function licenceOf(folder) {
  const { name, version, license } = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'));
  const files = readdirSync(folder).filter((file) => /^(licen[sc]e|copying|notice)/i.test(file));
  if (files.length === 0 && !license) throw new Error(`${name} has no licence`);
  const texts = files.sort().map((file) => readFileSync(join(folder, file), 'utf8').trim());
  return [`## ${name} ${version} (${license})`, ...texts].join('\n\n');
}

const folders = output
  .flatMap((file) => file.moduleIds ?? [])
  .flatMap((id) => /^(?:node_modules\/(?:@[^/]+\/)?[^/]+\/)+/.exec(relative(ROOT, id)) ?? []);
// Some lines of the tool itself are inside.
const inside = [...new Set([...folders, 'node_modules/rolldown/'])].sort();
const licences = inside.map((folder) => licenceOf(join(ROOT, folder)));
writeFileSync(join(ROOT, 'dist/licenses.md'), `# Packages inside these files\n\n${licences.join('\n\n')}\n`);
