/**
 * Imports between folders must not form cycles, so that working in a folder requires knowing only the folders it
 * imports. `npm run check` enforces this for files. This test does so for folders, treating each subfolder separately
 * from its parent.
 */
import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, it } from 'node:test';

const SOURCES = ['node', 'domain', 'consensus', 'projections', 'admin-ui/src'];
const IMPORTED = /(?:\bfrom|\bimport\(?)\s*'([#.][^']+)'/g;

type ImportGraph = Map<string, Map<string, string>>;

/** Maps each folder to the folders it imports, each with one importing file as an example. */
function collectImports(files: readonly { readonly path: string; readonly text: string }[]): ImportGraph {
  const graph: ImportGraph = new Map();
  for (const { path, text } of files) {
    const from = dirname(path);
    for (const [, name = ''] of text.matchAll(IMPORTED)) {
      const to = dirname(
        name.startsWith('#') ? name.slice(1).replace(/^ui\//, 'admin-ui/src/') : join(from, name),
      );
      if (to === from) continue;
      graph.set(from, (graph.get(from) ?? new Map()).set(to, path));
    }
  }
  return graph;
}

/** The files that form one folder cycle; empty if there is none. */
function findCycle(graph: ImportGraph): readonly string[] {
  const done = new Set<string>();
  const visit = (folder: string, trail: readonly { folder: string; by: string }[]): readonly string[] => {
    const start = trail.findIndex((step) => step.folder === folder);
    if (start !== -1) return trail.slice(start).map(({ by }) => by);
    if (done.has(folder)) return [];
    for (const [to, by] of graph.get(folder) ?? []) {
      const cycle = visit(to, [...trail, { folder, by }]);
      if (cycle.length > 0) return cycle;
    }
    done.add(folder);
    return [];
  };
  for (const folder of graph.keys()) {
    const cycle = visit(folder, []);
    if (cycle.length > 0) return cycle;
  }
  return [];
}

describe('folders', () => {
  it('import each other in one direction only', () => {
    const paths = SOURCES.flatMap((source) => globSync(`${source}/**/*.{ts,tsx}`));
    const graph = collectImports(paths.map((path) => ({ path, text: readFileSync(path, 'utf8') })));
    assert.ok(graph.size > 50, `only ${graph.size} folders seen`);
    assert.deepEqual(findCycle(graph), []);
  });

  it('are reported if they form a cycle', () => {
    const files = [
      { path: 'a/one.ts', text: "import { two } from '#b/two.ts';" },
      { path: 'b/two.ts', text: "import type { Three } from './deep/three.ts';" },
      { path: 'b/deep/three.ts', text: "const late = await import('../../a/one.ts');" },
    ];
    assert.deepEqual(
      findCycle(collectImports(files)),
      files.map(({ path }) => path),
    );
    assert.deepEqual(findCycle(collectImports(files.slice(0, 2))), []);
  });
});
