/** The client of the scanner calls in the `fetch` process. */
import { randomUUID } from 'node:crypto';
import type { Octets } from '#domain/formats/mime/octets.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { createIpcClient } from '#node/platform/ipc/client.ts';
import type { ScanCalls, ScanEnvelope, ScannerStatus, ScannerTest, ScanResponse } from './port.ts';

const PART_BYTES = 512 * 1024;

export interface ScanClient {
  /** Rejects only once `signal` is aborted. If `fetch` is down, the result is `failed`. */
  scan(
    scanner: string,
    message: Octets,
    envelope?: ScanEnvelope,
    signal?: AbortSignal,
  ): Promise<ScanResponse>;
  status(): Promise<ScannerStatus[]>;
  test(): Promise<ScannerTest[]>;
  close(): void;
}

export function createScanClient({ fetchSocket }: Pick<Layout, 'fetchSocket'>): ScanClient {
  const ipc = createIpcClient<ScanCalls>(fetchSocket);
  return {
    async scan(scanner, message, envelope, signal) {
      const { sizeBytes } = message;
      const common = { id: randomUUID(), scanner, sizeBytes };
      for (let offset = 0; offset < sizeBytes; offset += PART_BYTES) {
        signal?.throwIfAborted();
        const bytes = message.slice(offset, Math.min(offset + PART_BYTES, sizeBytes));
        const response = await ipc
          .call('scanPart', {
            ...common,
            offset,
            bytes,
            ...(offset === 0 && { envelope }),
          })
          .catch((error: Error) => ({ kind: 'failed', detail: error.message }) as const);
        if (response) return response;
      }
      return { kind: 'failed', detail: 'no result' };
    },
    status: () => ipc.call('scannerStatus', null),
    test: () => ipc.call('testScanners', null),
    close: () => ipc.close(),
  };
}
