/** A content search that no decision depends on, and that must therefore neither fail nor hold up its message. */
import type { DocumentPort } from '#node/formats/inspection/port.ts';
import { withTimeout } from '#node/platform/runtime/timeout.ts';

/** Returns undefined if the search fails or takes too long. */
export async function trySearch<Result>(
  timeoutMs: number,
  documents: DocumentPort,
  search: (documents: DocumentPort) => Promise<Result>,
): Promise<Result | undefined> {
  const controller = new AbortController();
  const abortableDocuments: DocumentPort = async (request) => {
    const response = await documents(request);
    controller.signal.throwIfAborted(); // After the timeout, the message's file may be closed.
    return response;
  };
  try {
    return await withTimeout(search(abortableDocuments), timeoutMs, () => undefined);
  } catch {
    return undefined;
  } finally {
    controller.abort();
  }
}
