/**
 * Serves a port of the `keys` process on its socket, validating each request first.
 *
 * An invalid request is rejected with `malformed`, without quoting any of its content.
 */
import type { ZodType } from 'zod';
import { KeysError } from '#node/pki/keys/keys-error.ts';
import { type IpcServer, ipcServer } from '#node/platform/ipc/server.ts';
import { type Log, stackFrames } from '#node/platform/runtime/log.ts';

type Calls = Readonly<Record<string, (request: never) => Promise<unknown>>>;

/** `requests` has a schema for every method of the port. */
export function serveKeys<Port extends { readonly [Method in keyof Port]: Calls[string] }>(
  socketPath: string,
  port: Port,
  requests: Readonly<Record<keyof Port, ZodType>>,
  log: Log,
): Promise<IpcServer> {
  const calls: Record<string, (request: unknown) => Promise<unknown>> = {};
  for (const method of Object.keys(requests) as (keyof Port & string)[]) {
    const serve = port[method] as unknown as (request: unknown) => Promise<unknown>;
    calls[method] = async (request) => {
      const checked = requests[method].safeParse(request);
      if (!checked.success) {
        const fields = checked.error.issues.map((issue) => issue.path.join('.')).join(', ');
        throw new KeysError('malformed', `${method}: wrong ${fields || 'request'}`);
      }
      return serve(checked.data);
    };
  }
  return ipcServer(socketPath, {
    calls,
    // The error's message may quote secrets, so only its name and location are logged.
    onFault: (error, method) =>
      log.error({ method, fault: (error as Error).name, at: stackFrames(error) }, 'fault'),
  });
}
