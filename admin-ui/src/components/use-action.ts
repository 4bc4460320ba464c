/** Runs a change on the gateway, then confirms it with a toast and refetches the queries it affects. */
import { useMutation } from '@tanstack/react-query';
import { useNavigate } from '@tanstack/react-router';
import { useTranslation } from 'react-i18next';
import { isApiError } from '#ui/api/client.ts';
import { invalidate, type QueryScope } from '#ui/api/query-client.ts';
import { toast } from './toast.tsx';

export interface ActionEffects {
  /** Toast to show on success. */
  readonly success?: string;
  /** Queries to refetch on success. The action stays pending until they have loaded. */
  readonly invalidates?: readonly QueryScope[];
}

interface Callbacks<Result> {
  onSuccess?(result: Result): unknown;
  onError?(error: unknown): void;
}

export function useAction<Result, Input = void>(
  run: (input: Input) => Result | Promise<Result>,
  { success, invalidates = [], onSuccess, onError }: ActionEffects & Callbacks<Result> = {},
) {
  return useMutation({
    async mutationFn(input: Input) {
      const result = await run(input);
      if (success !== undefined) toast(success);
      await invalidate(...invalidates);
      return result;
    },
    onSuccess,
    onError,
    gcTime: 0, // Inputs and results may hold secrets, so they must not outlive the component.
  });
}

/**
 * Returns an error handler for calls that may need four-eyes approval. If the gateway has recorded a request for
 * approval instead of acting, it says so and opens the approvals page. Any other error is rethrown.
 */
export function useApprovalRedirect(): (error: unknown) => void {
  const { t } = useTranslation();
  const navigate = useNavigate();
  return (error) => {
    if (!isApiError(error) || error.data?.refusal !== 'needs-consent') throw error;
    toast(t('approvals.asked'));
    void navigate({ to: '/approvals' });
  };
}
