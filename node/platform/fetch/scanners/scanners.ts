/** Serves the scanner calls in the `fetch` process. A message arrives in parts, which are streamed to its scanner. */
import { PassThrough } from 'node:stream';
import { z } from 'zod';
import type { Scanner } from '#node/platform/config/scan-settings.ts';
import type { TlsConnector } from './connection.ts';
import { MonitoredScanner } from './monitored-scanner.ts';
import type { ScanCalls, ScanRequest, ScanResponse } from './port.ts';

/** How long an early result waits for the call with the next part. */
const RESULT_KEPT_MS = 60_000;

const partSchema = z.strictObject({
  id: z.string().max(100),
  scanner: z.string(),
  sizeBytes: z.number().int().positive(),
  offset: z.number().int().nonnegative(),
  bytes: z.instanceof(Uint8Array).refine((bytes) => bytes.length > 0),
  envelope: z
    .strictObject({
      sender: z.string(),
      recipients: z.array(z.string()),
      peerAddress: z.string(),
      helo: z.string(),
      isInternal: z.boolean(),
    })
    .optional(),
});

/** `check` must be called every few seconds. */
export function serveScanners(
  settings: readonly Scanner[],
  connectTls: TlsConnector,
): { readonly calls: ScanCalls; check(): void } {
  const scanners = settings.map((row) => new MonitoredScanner(row, connectTls));
  const scans = new Map<string, { readonly body: PassThrough; readonly response: Promise<ScanResponse> }>();

  function begin(id: string, scanner: MonitoredScanner, request: Omit<ScanRequest, 'body'>): void {
    const body = new PassThrough();
    const response = scanner.scan({ ...request, body }).finally(() => {
      body.destroy();
      setTimeout(() => scans.delete(id), RESULT_KEPT_MS).unref();
    });
    scans.set(id, { body, response });
  }

  const calls: ScanCalls = {
    async scanPart(params) {
      const { id, scanner: name, sizeBytes, offset, bytes, envelope } = partSchema.parse(params);
      const scanner = scanners.find((item) => item.name === name);
      if (scanner && offset === 0) begin(id, scanner, { sizeBytes, envelope });
      const scan = scans.get(id);
      if (!scan) return { kind: 'failed', detail: 'the scan was interrupted' };
      const { body, response } = scan;
      const isLast = offset + bytes.length >= sizeBytes;
      const accepted = new Promise<null>((resolve) => {
        if (isLast) body.end(bytes);
        else
          body.write(bytes, (error) => {
            if (!error) resolve(null);
          });
      });
      const result = await Promise.race([response, accepted]);
      if (result) scans.delete(id);
      return result;
    },
    scannerStatus: async () => scanners.map(({ status }) => status),
    testScanners: () => Promise.all(scanners.map((scanner) => scanner.test())),
  };
  return {
    calls,
    check() {
      for (const scanner of scanners) scanner.checkIfDue();
    },
  };
}
