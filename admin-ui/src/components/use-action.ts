/** Runs a change on the gateway, then confirms it with a toast and refetches the queries it affects. */
import { type QueryKey, useMutation } from '@tanstack/react-query';
import { invalidate } from '../api/query-client.ts';
import { toast } from './toast.tsx';

export interface ActionEffects {
  /** Toast to show on success. */
  readonly success?: string;
  /** Queries to refetch on success. The action stays pending until they have loaded. */
  readonly invalidates?: readonly QueryKey[];
}

interface ActionOptions<Result> extends ActionEffects {
  onSuccess?(result: Result): unknown;
}

export function useAction<Result, Input = void>(
  run: (input: Input) => Result | Promise<Result>,
  { success, invalidates = [], onSuccess }: ActionOptions<Result> = {},
) {
  return useMutation({
    async mutationFn(input: Input) {
      const result = await run(input);
      if (success !== undefined) toast(success);
      await invalidate(...invalidates);
      return result;
    },
    onSuccess,
    gcTime: 0, // Inputs and results may hold secrets, so they must not outlive the component.
  });
}
