/** Handlers that validate each request first, for a port whose callers are not trusted. */
import type { z } from 'zod';
import type { Handlers, Method, Request } from './port.ts';

/** A schema for each method. It must yield the method's request, and have an entry for each of its fields. */
export type RequestSchemas<Port> = {
  readonly [Name in keyof Port]: z.ZodType<Request<Port[Name]>> & {
    readonly shape: Record<FieldName<Request<Port[Name]>>, unknown>;
  };
};

type FieldName<Value> = string extends keyof Value ? never : keyof Value;

/**
 * Only the methods in `schemas` are served, whatever else `port` has. An invalid request rejects with the code
 * `malformed`. The message from `describe` must quote no value of the request.
 */
export function validatedCalls<Port = never>(
  schemas: RequestSchemas<NoInfer<Port>>,
  port: Handlers<NoInfer<Port>>,
  describe: (method: string, error: z.ZodError) => string = () => 'malformed',
): Handlers<Port> {
  const methods = Object.keys(schemas) as Method<Port>[];
  const entries = methods.map((method) => [
    method,
    async (request: unknown) => {
      const { success, data, error } = schemas[method].safeParse(request);
      if (!success) throw Object.assign(new Error(describe(method, error)), { code: 'malformed' });
      return port[method](data as never);
    },
  ]);
  return Object.fromEntries(entries);
}
