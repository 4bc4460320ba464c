/**
 * Prints one HTML page to a PDF in Chromium.
 *
 * Scripts are disabled. Requests for the page and its images are intercepted before they reach the network stack. All
 * other requests fail, and are also forbidden by a Content-Security-Policy header, which the HTML cannot relax.
 */
import type { DevTools } from './devtools.ts';
import type { PrintRequest } from './port.ts';

/** A reserved name that never resolves (RFC 6761 §6.4). */
const PAGE_URL = 'http://mail.invalid/';
const CONTENT_SECURITY_POLICY =
  "default-src 'none'; img-src 'self' data:; style-src 'unsafe-inline'; form-action 'none'; base-uri 'none'";
const POINTS_PER_INCH = 72;
const PIXELS_PER_POINT = 96 / 72;
/** A table twice as wide as the page is still legible when scaled down. */
const SCALE_MAX = 2.5;
const PDF_BYTES_MAX = 32 * 1024 * 1024;
const READ_BYTES = 1024 * 1024;
const VIEW_HEIGHT = 1000;
/** Leaves room for the line box around a page-high image. */
const IMAGE_MARGIN = 24;

/** The default style sheet. */
const STYLE = `
html { font: 11pt/1.4 sans-serif; color-scheme: only light; background: #fff; }
body { margin: 0; overflow-wrap: break-word; }
pre { white-space: pre-wrap; }
img { max-width: 100%; max-height: var(--page); }
tr, img { break-inside: avoid; }
blockquote { margin: 0.6em 0 0.6em 0.3em; padding-left: 0.7em; border-left: 1.5pt solid #d9dee6; }
blockquote blockquote blockquote blockquote blockquote blockquote { margin-left: 0; padding-left: 0; border-left: 0; }
:where(a[href]) { color: #0a54ad; text-decoration: underline; }
`;

export interface PrintedPdf {
  readonly pdf: Uint8Array;
  readonly scale: number;
}

export async function printPage(devTools: DevTools, request: PrintRequest): Promise<PrintedPdf> {
  devTools.sessionId = await openTab(devTools);
  const width = request.page.width - request.page.margin.left - request.page.margin.right;
  const viewportWidth = Math.round(width * PIXELS_PER_POINT);
  interceptRequests(devTools, request);
  await configureTab(devTools, viewportWidth);
  const frameId = await loadPage(devTools);
  const { cssContentSize } = await devTools.call<{ cssContentSize: { width: number } }>(
    'Page.getLayoutMetrics',
  );
  const scale = Math.min(SCALE_MAX, Math.max(1, cssContentSize.width / viewportWidth));
  await setPageLayout(devTools, frameId, request, scale);
  return { pdf: await readPdf(devTools, request, scale), scale };
}

/** Returns the id of the tab's session. */
async function openTab(devTools: DevTools): Promise<string> {
  const { targetId } = await devTools.call<{ targetId: string }>('Target.createTarget', {
    url: 'about:blank',
  });
  const { sessionId } = await devTools.call<{ sessionId: string }>('Target.attachToTarget', {
    targetId,
    flatten: true,
  });
  return sessionId;
}

async function configureTab(devTools: DevTools, viewportWidth: number): Promise<void> {
  await devTools.call('Page.enable');
  await devTools.call('DOM.enable');
  await devTools.call('CSS.enable');
  await devTools.call('Fetch.enable', { patterns: [{ urlPattern: '*' }] });
  await devTools.call('Emulation.setScriptExecutionDisabled', { value: true });
  await devTools.call('Emulation.setEmulatedMedia', {
    media: 'screen',
    features: [{ name: 'prefers-color-scheme', value: 'light' }],
  });
  const size = { width: viewportWidth, height: VIEW_HEIGHT, deviceScaleFactor: 1, mobile: false };
  await devTools.call('Emulation.setDeviceMetricsOverride', size);
}

/** Returns the id of the page's frame. */
async function loadPage(devTools: DevTools): Promise<string> {
  const loaded = new Promise<void>((resolve) => devTools.on('Page.loadEventFired', () => resolve()));
  const { frameId } = await devTools.call<{ frameId: string }>('Page.navigate', { url: PAGE_URL });
  await loaded;
  return frameId;
}

/** The maximum image height, which must also fit below the heading on the first page. */
const maxImageHeight = ({ page: { height, margin }, headerHeight }: PrintRequest): number =>
  height - margin.top - margin.bottom - headerHeight - IMAGE_MARGIN;

function interceptRequests(devTools: DevTools, request: PrintRequest): void {
  const { html, pictures } = request;
  const style = `:root { --page: ${maxImageHeight(request)}pt }${STYLE}`;
  const page = `<!doctype html><meta charset="utf-8"><style>${style}</style>${html}`;
  const responses = new Map<string, { type: string; body: Buffer }>([
    [PAGE_URL, { type: 'text/html; charset=utf-8', body: Buffer.from(page, 'utf8') }],
    ...pictures.map(
      ({ name, type, octets }) => [`${PAGE_URL}${name}`, { type, body: Buffer.from(octets) }] as const,
    ),
  ]);
  const ignore = (): void => {}; // The browser is killed at the timeout, which fails the pending print.
  devTools.on(
    'Fetch.requestPaused',
    ({ requestId, request: { url } }: { requestId: string; request: { url: string } }) => {
      const response = responses.get(url);
      if (response === undefined) {
        devTools.call('Fetch.failRequest', { requestId, errorReason: 'BlockedByClient' }).catch(ignore);
        return;
      }
      const responseHeaders = [
        { name: 'Content-Type', value: response.type },
        { name: 'Content-Security-Policy', value: CONTENT_SECURITY_POLICY },
        { name: 'X-Content-Type-Options', value: 'nosniff' },
      ];
      const body = response.body.toString('base64');
      devTools
        .call('Fetch.fulfillRequest', { requestId, responseCode: 200, responseHeaders, body })
        .catch(ignore);
    },
  );
}

/** Sets the page size and the space for our heading, overriding the message's own styles. */
async function setPageLayout(
  devTools: DevTools,
  frameId: string,
  request: PrintRequest,
  scale: number,
): Promise<void> {
  const { width, height, margin } = request.page;
  const { headerHeight } = request;
  const formatPoints = (...values: number[]): string =>
    values.map((value) => `${(value * scale).toFixed(3)}pt`).join(' ');
  const rule =
    `:root { --page: ${formatPoints(maxImageHeight(request))} }\n` +
    `@page { size: ${formatPoints(width, height)} !important; margin: ${formatPoints(margin.top, margin.right, margin.bottom, margin.left)} !important }\n` +
    (headerHeight > 0
      ? `@page :first { margin-top: ${formatPoints(margin.top + headerHeight)} !important }`
      : '');
  const { styleSheetId } = await devTools.call<{ styleSheetId: string }>('CSS.createStyleSheet', { frameId });
  await devTools.call('CSS.setStyleSheetText', { styleSheetId, text: rule });
}

async function readPdf(devTools: DevTools, { page }: PrintRequest, scale: number): Promise<Uint8Array> {
  const toInches = (points: number): number => (points * scale) / POINTS_PER_INCH;
  const { stream } = await devTools.call<{ stream: string }>('Page.printToPDF', {
    printBackground: true,
    preferCSSPageSize: true,
    generateTaggedPDF: true,
    transferMode: 'ReturnAsStream',
    paperWidth: toInches(page.width),
    paperHeight: toInches(page.height),
  });
  const chunks: Buffer[] = [];
  let sizeBytes = 0;
  for (;;) {
    const read = { handle: stream, size: READ_BYTES };
    const chunk = await devTools.call<{ data: string; eof: boolean; base64Encoded?: boolean }>(
      'IO.read',
      read,
    );
    const octets = Buffer.from(chunk.data, chunk.base64Encoded ? 'base64' : 'latin1');
    chunks.push(octets);
    sizeBytes += octets.length;
    if (sizeBytes > PDF_BYTES_MAX) throw new Error('PDF too large');
    if (chunk.eof) return Buffer.concat(chunks);
  }
}
