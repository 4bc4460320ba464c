/**
 * A function whose code is loaded at its first call: for what is large, and never called on many gateways.
 *
 * Errors: `unavailable` when the code cannot be read, as while a new version is put in the place of this one. A mail waits
 *         for that (node/mail/protect/workers/fault.ts). The next call tries again.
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
