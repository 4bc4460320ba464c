/**
 * The admin UI benchmark: the compressed size of a running gateway's overview with all its resources, and its largest
 * contentful paint.
 */
import { testBrowser } from '#test/support/e2e/browser.ts';
import { builtPage } from '#test/support/e2e/built-page.ts';
import { runTryOut } from '#test/support/e2e/demo-gateway.ts';
import type { BenchRow } from './bench-row.ts';
import { pageFigures } from './page-figures.ts';

export async function bench(): Promise<BenchRow[]> {
  builtPage();
  const gateway = await runTryOut();
  const browser = await testBrowser();
  try {
    const [, password] = /First sign-in: name admin, password (\S+)/.exec(gateway.output()) ?? [];
    const answer = await browser.context.request.post(new URL('/trpc/session.signIn', gateway.webUrl).href, {
      headers: { 'x-sealgate-request': 'bench' },
      data: { name: 'admin', password },
    });
    if (!(await answer.text()).includes('signed-in')) throw new Error(await answer.text());
    await browser.context.route('**/*', (route) => route.continue()); // Intercepting requests disables the browser's cache between visits.
    return await pageFigures(browser, gateway.webUrl, 'admin UI: overview');
  } finally {
    await browser.dispose();
    await gateway.remove();
  }
}
