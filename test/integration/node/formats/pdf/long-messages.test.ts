/**
 * Texts of a megabyte and more are converted to a PDF within a worker's time and memory limits, each in a child process
 * with that much memory.
 */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { describe, it } from 'node:test';
import { fileURLToPath } from 'node:url';
import { toOctets } from '#domain/formats/mime/octets.ts';
import { parseMime } from '#domain/formats/mime/tree.ts';
import { splitIntoBatches } from '#node/formats/pdf/layout/batches.ts';
import type { PageFlow } from '#node/formats/pdf/layout/page-flow.ts';
import { BODY_STYLE, paragraph, textRun } from '#node/formats/pdf/layout/styles.ts';
import { placeBlocks } from '#node/formats/pdf/place-message.ts';
import type { Block } from '#node/formats/pdf/text/model.ts';
import { allSides, PLAIN_BOX } from '#node/formats/pdf/text/model.ts';
import { StructureNode } from '#node/formats/pdf/write/structure.ts';
import { textMail } from '#test/support/node/formats/pdf/pdf-tools.ts';

const child = fileURLToPath(new URL('child-long-letter.ts', import.meta.url));
/** `protect.workerMemoryMb` defaults to 256, which eight messages share. */
const HEAP_MB = 160;

function renderInChild(kind: string): { pages: number } {
  const args = [`--max-old-space-size=${HEAP_MB}`, child, kind];
  return JSON.parse(
    execFileSync(process.execPath, args, { encoding: 'utf8', stdio: ['ignore', 'pipe', 'ignore'] }),
  );
}

describe('a message of hundreds of pages', () => {
  for (const kind of ['links', 'arabic', 'table']) {
    it(`with ${kind} is rendered within a worker's memory`, () => {
      const { pages } = renderInChild(kind);
      assert.ok(pages > 100, `${pages} pages`);
    });
  }

  it("is truncated when time runs out, and the next recipient's PDF still has its beginning", () => {
    const parsed = parseMime(toOctets(textMail('x', 'x')));
    assert.ok(parsed.kind === 'continue');
    const entity = parsed.value;
    const line = 'a line of this letter '.repeat(50);
    const blocks = Array.from({ length: 100 }, () => paragraph([textRun(line, BODY_STYLE)]));
    let nowMs = 0;
    const place = () => {
      let placed = 0;
      const flow = {
        place: () => {
          placed += 1;
          return true;
        },
      } as unknown as PageFlow;
      const context = { layOut: () => [] } as never;
      const clock = () => {
        nowMs += 25_000;
        return nowMs;
      };
      const isWhole = placeBlocks(blocks, {
        flow,
        context,
        width: 300,
        node: new StructureNode('Part'),
        entity,
        clock,
      });
      return { isWhole, placed };
    };
    assert.deepEqual(place(), { isWhole: false, placed: 2 });
    assert.deepEqual(place(), { isWhole: false, placed: 1 });
  });
});

describe('the batches into which a long message is split', () => {
  const text = (chars: number): Block => paragraph([textRun('word '.repeat(chars / 5), BODY_STYLE)]);
  const extractText = (block: Block): string => {
    if (block.kind === 'paragraph')
      return block.inlines.map((inline) => (inline.kind === 'text' ? inline.text : '')).join('');
    if (block.kind === 'box') return block.children.map(extractText).join('');
    if (block.kind === 'list')
      return block.items.flatMap(({ children }) => children.map(extractText)).join('');
    if (block.kind === 'table')
      return block.rows
        .flatMap(({ cells }) => cells.flatMap(({ children }) => children.map(extractText)))
        .join('');
    return '';
  };
  const cell = (children: Block[]) => ({
    children,
    style: PLAIN_BOX,
    columns: 1,
    rows: 1,
    isHeader: false,
    align: 'top' as const,
  });
  const table = (rows: Block[][]): Block => ({
    kind: 'table',
    isData: false,
    style: { ...PLAIN_BOX, background: [0, 0, 0] },
    spacing: 0,
    direction: 'ltr',
    rows: rows.map((children) => ({ cells: [cell(children)], background: null })),
  });

  it('contain all of its text, however it is nested', () => {
    const quoted: Block = {
      kind: 'box',
      tag: 'BlockQuote',
      style: { ...PLAIN_BOX, padding: allSides(3) },
      children: [text(90_000)],
    };
    const list: Block = {
      kind: 'list',
      indent: 20,
      direction: 'ltr',
      items: [{ marker: paragraph([]), children: [text(70_000)] }],
    };
    for (const block of [
      text(100_000),
      quoted,
      list,
      table([[text(150_000)]]),
      table([[text(40_000)], [text(40_000)]]),
    ]) {
      const batches = [...splitIntoBatches([block])];
      assert.ok(batches.length > 1, block.kind);
      assert.equal(batches.flat().map(extractText).join(''), extractText(block));
    }
  });

  it('keep the background of a table that is split', () => {
    const [first] = [...splitIntoBatches([table([[text(150_000)]])])][0]!;
    assert.ok(first?.kind === 'box');
    assert.deepEqual(first.style.background, [0, 0, 0]);
  });

  it('leave a table of thirty pages unchanged', () => {
    const whole = table(Array.from({ length: 50 }, () => [text(1_000)]));
    assert.deepEqual([...splitIntoBatches([whole])], [[whole]]);
  });
});
