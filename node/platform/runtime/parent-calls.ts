/**
 * Calls from a child process to its parent, over their private IPC channel. A child can call only what its parent
 * serves for it.
 */
import type { ChildProcess } from 'node:child_process';

class ParentError extends Error {}

type Calls = Readonly<Record<string, (params: never) => unknown>>;

interface CallRequest {
  readonly id: number;
  readonly method: string;
  readonly params: unknown;
}

interface CallResponse {
  readonly id: number;
  readonly ok?: unknown;
  readonly error?: string;
}

/** `onFault` receives the error of a failed call. The child learns only that it failed. */
export function serveChild(
  child: ChildProcess,
  calls: Calls,
  onFault: (error: Error, method: string) => void,
): void {
  const respond = async ({ id, method, params }: CallRequest): Promise<CallResponse> => {
    try {
      const call = Object.hasOwn(calls, method) ? calls[method] : undefined;
      if (!call) throw new Error('no such call');
      return { id, ok: (await call(params as never)) ?? null };
    } catch (error) {
      onFault(error as Error, method);
      return { id, error: 'failed' };
    }
  };
  child.on('message', (message) => {
    const request = message as Partial<CallRequest>;
    if (typeof request.id !== 'number' || typeof request.method !== 'string') return;
    void respond(request as CallRequest).then((response) => {
      if (child.connected) child.send(response, () => {}); // Fails only if the child has exited.
    });
  });
}

export interface ParentCalls {
  /** Rejects with ParentError if the call failed in the parent. */
  call<T>(method: string, params: unknown): Promise<T>;
}

/** Call this in the child. */
export function parentCalls(): ParentCalls {
  const waiting = new Map<number, { resolve(value: unknown): void; reject(error: Error): void }>();
  let last = 0;
  process.on('message', (message) => {
    const { id, ok, error } = message as CallResponse;
    const request = waiting.get(id);
    waiting.delete(id);
    if (error === undefined) request?.resolve(ok);
    else request?.reject(new ParentError(error));
  });
  return {
    call: <T>(method: string, params: unknown) =>
      new Promise<T>((resolve, reject) => {
        last += 1;
        waiting.set(last, { resolve: resolve as (value: unknown) => void, reject });
        // Ignore errors: the child exits on `disconnect` if the parent is gone.
        process.send?.({ id: last, method, params } satisfies CallRequest, () => {});
      }),
  };
}
