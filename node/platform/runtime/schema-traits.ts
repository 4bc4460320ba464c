/**
 * Makes `zod` schemas smaller. Each one has its own set with the names of its classes, for `instanceof`. The set takes a
 * quarter of the schema's memory, is the same for all schemas of a class, and does not change after construction.
 */
import { z } from 'zod';

interface Constructed {
  readonly _zod: { readonly constr: object; traits: ReadonlySet<string> };
}

const traitsByClass = new WeakMap<object, ReadonlySet<string>>();

function useSharedTraits({ _zod: internals }: Constructed): void {
  const shared = traitsByClass.get(internals.constr);
  if (shared) internals.traits = shared;
  else traitsByClass.set(internals.constr, internals.traits);
}

/** Applies to schemas that are created afterwards. `postProcessor` is an internal hook; a test notices if it goes away. */
export function shareSchemaTraits(): void {
  z.config({ postProcessor: useSharedTraits });
}
