/**
 * Loads a function's module on its first call, for large code that many gateways never use.
 *
 * If the module cannot be read, as during an upgrade, the call rejects with the code `unavailable` and the next call
 * tries again. A message waits in that case (node/mail/workers/fault.ts).
 */
export function lazy<Params extends unknown[], Result>(
  load: () => Promise<(...params: Params) => Result>,
): (...params: Params) => Promise<Awaited<Result>> {
  let loaded: ((...params: Params) => Result) | undefined;
  return async (...params): Promise<Awaited<Result>> => {
    loaded ??= await load().catch((cause: Error) => {
      throw new ModuleUnavailableError(cause);
    });
    return await loaded(...params);
  };
}

export class ModuleUnavailableError extends Error {
  readonly code = 'unavailable';
  constructor(cause: Error) {
    super(`a part of the program cannot be read; if that lasts, restart Sealgate (${cause.message})`, {
      cause,
    });
  }
}
