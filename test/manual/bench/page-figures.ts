/** Measures the compressed size of a page with all its resources, and its largest contentful paint. */
import { gzipSync } from 'node:zlib';
import type { Response } from 'playwright-core';
import type { TestBrowser } from '#test/support/e2e/browser.ts';
import { type BenchRow, figureRow } from './bench-row.ts';

const ROUNDS = 5;
/** The browser reports it once nothing larger can appear; a key press ends the wait. */
const LARGEST_PAINT = `new Promise((resolve) => new PerformanceObserver((list) => resolve(list.getEntries().at(-1).startTime))
  .observe({ type: 'largest-contentful-paint', buffered: true }))`;

export async function pageFigures(browser: TestBrowser, url: string, what: string): Promise<BenchRow[]> {
  const sizes: number[] = [];
  const paints: number[] = [];
  for (let i = 0; i < ROUNDS; i++) {
    const page = await browser.context.newPage();
    const responses: Response[] = [];
    page.on('response', (response) => responses.push(response));
    const response = await page.goto(url, { waitUntil: 'networkidle' });
    if (!response?.ok() || response.url() !== new URL(url).href)
      throw new Error(`${url} is not shown: ${response?.status()} ${response?.url()}`);
    const own = responses.filter((response) => response.url().startsWith(new URL(url).origin));
    const loaded = await Promise.all(own.map((response) => response.body()));
    if (i === 0) sizes.push(loaded.reduce((sum, body) => sum + gzipSync(body).length, 0) / 1024);
    paints.push(Number(await page.evaluate(LARGEST_PAINT)));
    await page.close();
  }
  return [
    figureRow('P25', `${what} with all assets, gzip`, 'KB', sizes),
    figureRow('P25', `${what}, largest paint`, 'ms', paints),
  ];
}
