/**
 * Calls from a child process to its parent, over their private IPC channel. A child can call only what its parent
 * serves for it.
 */

import type { ChildProcess } from 'node:child_process';
import { type Client, findHandler, type Handlers, type Methods, portClient } from './port.ts';

class ParentError extends Error {}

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

/**
 * `calls` is read for each call, so it may gain methods later. `onFault` receives the error of a failed call. The child
 * learns only that it failed.
 */
export function serveChild<Port = never>(
  child: ChildProcess,
  calls: Handlers<NoInfer<Port>>,
  onFault: (error: Error, method: string) => void,
): void {
  const respond = async ({ id, method, params }: CallRequest): Promise<CallResponse> => {
    try {
      const call = findHandler(calls, method);
      if (!call) throw new Error('no such call');
      return { id, ok: (await call(params)) ?? null };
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

/** Call this in the child. A method rejects with ParentError if it failed in the parent. */
export function parentClient<Port = never>(methods: Methods<NoInfer<Port>>): Client<Port> {
  const waiting = new Map<number, { resolve(value: unknown): void; reject(error: Error): void }>();
  let lastId = 0;
  process.on('message', (message) => {
    const { id, ok, error } = message as CallResponse;
    const request = waiting.get(id);
    waiting.delete(id);
    if (error === undefined) request?.resolve(ok);
    else request?.reject(new ParentError(error));
  });
  return portClient<Port>(
    methods,
    (method, params) =>
      new Promise((resolve, reject) => {
        lastId += 1;
        waiting.set(lastId, { resolve, reject });
        // Ignore errors: the child exits on `disconnect` if the parent is gone.
        process.send?.({ id: lastId, method, params } satisfies CallRequest, () => {});
      }),
  );
}
