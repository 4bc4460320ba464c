/**
 * Serves a port of the `keys` process on its socket, validating each request first.
 *
 * An invalid request is rejected with `malformed`, without quoting any of its content.
 */
import type { ZodError } from 'zod';
import type { Handlers } from '#node/platform/ipc/port.ts';
import { type IpcServer, startIpcServer } from '#node/platform/ipc/server.ts';
import { type RequestSchemas, validatedCalls } from '#node/platform/ipc/validated-calls.ts';
import { type Log, stackFrames } from '#node/platform/runtime/log.ts';

function describeInvalidFields(method: string, { issues }: ZodError): string {
  const fields = issues.map((issue) => issue.path.join('.')).join(', ');
  return `${method}: wrong ${fields || 'request'}`;
}

export function serveKeys<Port = never>(
  socketPath: string,
  port: Handlers<NoInfer<Port>>,
  requests: RequestSchemas<NoInfer<Port>>,
  log: Log,
): Promise<IpcServer> {
  return startIpcServer<Port>(socketPath, {
    calls: validatedCalls<Port>(requests, port, describeInvalidFields),
    // The error's message may quote secrets, so only its name and location are logged.
    onError: (error, method) =>
      log.error({ method, fault: (error as Error).name, at: stackFrames(error) }, 'fault'),
  });
}
