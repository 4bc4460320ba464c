/** Finds the programs that tests run, by reading their sources and those of their helpers. */
import { existsSync, readFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';

/** The sources of the files and of the helpers that they import or start, directly or not. */
export function sourcesWithHelpers(files: readonly string[]): Map<string, string> {
  const sources = new Map<string, string>();
  const pending = new Set(files);
  for (const file of pending) {
    const source = readFileSync(file, 'utf8').replace(/^import type [^;]*;|^\s*(\/\/|\/?\*).*/gm, '');
    sources.set(file, source);
    for (const [, path] of source.matchAll(/'#?([\w./-]+\.(?:ts|mjs|py))'/g)) {
      const helper = path.startsWith('test/') ? path : join(dirname(file), path);
      if (/^test\/(?!support\/runner\/)/.test(helper) && existsSync(helper)) pending.add(helper);
    }
  }
  return sources;
}

const captures = (source: string, pattern: RegExp): string[] =>
  [...source.matchAll(pattern)].map(([, capture]) => basename(capture));

/** Names that are certainly programs: given to node:child_process, or in a `bin` folder of the system. */
export function spawnedPrograms(source: string): string[] {
  return [
    ...captures(source, /\b(?:spawn|spawnSync|execFile|execFileSync|execSync)\)?\(\s*['`]([\w/+.-]+)['` ]/g),
    ...captures(source, /['`](?:\/usr)?\/s?bin\/([\w+.-]+)/g),
  ];
}

/** Names that count only if a known package provides them: commands given to a helper or a shell, paths, Python modules. */
export function possiblePrograms(source: string): string[] {
  return [
    ...captures(source, /'([\w+-]+)',\s*(?:\[\s*['`.]|'-|\.\.\.|args\b)/g),
    ...captures(source, /\b(?:run|mustRun|ran)\(\s*'([\w+-]+)'/g),
    ...captures(source, /(?:['`]|[|&;] )([\w+-]+) -/g),
    ...captures(source, /(?:\/usr|\.build|bin)\/([\w$*/+.-]+)/g),
    ...captures(source, /^(?:import|from) ([\w., ]+)$/gm).flatMap((list) => list.split(/[., ]+/)),
  ];
}
