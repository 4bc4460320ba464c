/** Releases what a process has opened, in reverse order. A step that fails does not keep the others from running. */
import type { RunningProcess } from './running-process.ts';

type Resource = { stop(): unknown } | { close(): unknown } | (() => unknown);

export class ShutdownStack implements RunningProcess {
  readonly #stack = new AsyncDisposableStack();

  /** Registers a resource, or a function to call at shutdown, and returns it. `null` stands for a feature that is off. */
  add<T extends Resource | null>(resource: T): T {
    if (resource !== null) this.#stack.defer(async () => void (await release(resource)));
    return resource;
  }

  readonly stop = (): Promise<void> => this.#stack.disposeAsync();
}

function release(resource: Resource): unknown {
  if (typeof resource === 'function') return resource();
  return 'stop' in resource ? resource.stop() : resource.close();
}
