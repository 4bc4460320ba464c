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

type Arrows = Map<string, Map<string, string>>;

/** Maps each folder to the folders it imports, each with one importing file as an example. */
function collectImports(files: readonly { readonly path: string; readonly text: string }[]): Arrows {
  const arrows: Arrows = new Map();
  for (const { path, text } of files) {
    const from = dirname(path);
    for (const [, name = ''] of text.matchAll(IMPORTED)) {
      const to = dirname(
        name.startsWith('#') ? name.slice(1).replace(/^ui\//, 'admin-ui/src/') : join(from, name),
      );
      if (to === from) continue;
      arrows.set(from, (arrows.get(from) ?? new Map()).set(to, path));
    }
  }
  return arrows;
}

/** The files that form one folder cycle; empty if there is none. */
function circleIn(arrows: Arrows): readonly string[] {
  const done = new Set<string>();
  const visit = (folder: string, trail: readonly { folder: string; by: string }[]): readonly string[] => {
    const start = trail.findIndex((step) => step.folder === folder);
    if (start !== -1) return trail.slice(start).map(({ by }) => by);
    if (done.has(folder)) return [];
    for (const [to, by] of arrows.get(folder) ?? []) {
      const circle = visit(to, [...trail, { folder, by }]);
      if (circle.length > 0) return circle;
    }
    done.add(folder);
    return [];
  };
  for (const folder of arrows.keys()) {
    const circle = visit(folder, []);
    if (circle.length > 0) return circle;
  }
  return [];
}

describe('folders', () => {
  it('import each other in one direction only', () => {
    const paths = SOURCES.flatMap((source) => globSync(`${source}/**/*.{ts,tsx}`));
    const arrows = collectImports(paths.map((path) => ({ path, text: readFileSync(path, 'utf8') })));
    assert.ok(arrows.size > 50, `only ${arrows.size} folders seen`);
    assert.deepEqual(circleIn(arrows), []);
  });

  it('are reported if they form a cycle', () => {
    const files = [
      { path: 'a/one.ts', text: "import { two } from '#b/two.ts';" },
      { path: 'b/two.ts', text: "import type { Three } from './deep/three.ts';" },
      { path: 'b/deep/three.ts', text: "const late = await import('../../a/one.ts');" },
    ];
    assert.deepEqual(
      circleIn(collectImports(files)),
      files.map(({ path }) => path),
    );
    assert.deepEqual(circleIn(collectImports(files.slice(0, 2))), []);
  });
});
