/**
 * The `render` process: prints messages' HTML with Chromium, one browser per message and a few at a time. It holds no
 * keys and has no network access, and runs only if `render` is configured.
 */

import { z } from 'zod';
import { startIpcServer } from '#node/platform/ipc/server.ts';
import { concurrencyLimit } from '#node/platform/runtime/concurrency-limit.ts';
import { type Confinement, detectConfinement } from '#node/platform/runtime/confinement.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import type { StartProcess } from '#node/platform/runtime/running-process.ts';
import { type ChromiumSettings, printOnce } from './chromium.ts';
import type { PrintRequest, PrintResult, RenderPort } from './port.ts';

/** Each browser has several processes of about 100 MB. */
const BROWSERS_MAX = 2;
/** With a longer queue a message would time out, so the built-in renderer is used instead. */
const WAITING_MAX = 8;

const points = z.number().nonnegative().max(5000);
const requestSchema = z.strictObject({
  html: z.string(),
  pictures: z.array(
    z.strictObject({
      name: z.string().regex(/^picture-\d{1,4}$/),
      type: z.string().regex(/^image\/[a-z]+$/),
      octets: z.instanceof(Uint8Array),
    }),
  ),
  page: z.strictObject({
    width: points.positive(),
    height: points.positive(),
    margin: z.strictObject({ top: points, right: points, bottom: points, left: points }),
  }),
  headerHeight: points,
});

const PROBE: PrintRequest = {
  html: '<p>probe</p>',
  pictures: [],
  page: { width: 200, height: 200, margin: { top: 0, right: 0, bottom: 0, left: 0 } },
  headerHeight: 0,
};

export const start: StartProcess = async ({ settings, layout, log }) => {
  const { render } = settings;
  if (!render) throw new Error('`render` is not configured');
  const confinement = detectConfinement();
  const sandboxed = probeSandbox(render, confinement, log);
  const withBrowser = concurrencyLimit(BROWSERS_MAX);
  let pending = 0;

  async function print(params: unknown): Promise<PrintResult> {
    const request = requestSchema.parse(params);
    const sandbox = await sandboxed;
    if (pending >= BROWSERS_MAX + WAITING_MAX)
      return { kind: 'failed', reason: 'too many messages waiting for the browser' };
    pending += 1;
    try {
      return await withBrowser(() => printOnce(request, render!, confinement, { sandbox }));
    } finally {
      pending -= 1;
    }
  }

  const server = await startIpcServer<RenderPort>(layout.renderSocket, {
    calls: { print },
    onError: (error, method) => log.error({ method, error: (error as Error).name }, 'render fault'),
  });
  return { stop: () => server.close() };
};

/** Whether to use Chromium's own sandbox, which is not available on some systems and containers. */
async function probeSandbox(render: ChromiumSettings, confinement: Confinement, log: Log): Promise<boolean> {
  const probe = await printOnce(PROBE, render, confinement, { sandbox: true });
  if (probe.kind === 'printed') {
    log.info({ network: confinement.network }, 'Chromium prints in its own sandbox');
    return true;
  }
  // Without a usable sandbox Chromium exits at once. A timeout only means a busy host, so keep it.
  if (probe.isTimeout) {
    log.warn({ why: probe.reason }, 'Chromium could not be tested, and keeps its own sandbox');
    return true;
  }
  const result = await printOnce(PROBE, render, confinement, { sandbox: false });
  const logFields = { network: confinement.network, otherUser: confinement.user !== null };
  if (result.kind === 'failed') log.error({ ...logFields, why: result.reason }, 'Chromium does not print');
  else log.warn(logFields, 'Chromium prints without its own sandbox');
  return false;
}
