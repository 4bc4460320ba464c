/** Exposes a port's methods as IPC calls that validate each request first. */
import type { z } from 'zod';

type Call = (request: unknown) => Promise<unknown>;

/** An invalid request rejects with the code `malformed`, and the error quotes nothing from it. */
export function validatedCalls<Method extends string>(
  schemas: Readonly<Record<Method, z.ZodType>>,
  port: Readonly<Record<NoInfer<Method>, (request: never) => Promise<unknown>>>,
): Record<string, Call> {
  const calls: Record<string, Call> = {};
  for (const method of Object.keys(schemas) as Method[]) {
    calls[method] = async (request) => {
      const result = schemas[method].safeParse(request);
      if (!result.success) throw Object.assign(new Error('malformed'), { code: 'malformed' });
      return port[method](result.data as never);
    };
  }
  return calls;
}
