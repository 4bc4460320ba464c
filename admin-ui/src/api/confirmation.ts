/** Handles calls that require re-authentication: prompts the operator once, then repeats the call. */
import type { TRPCLink } from '@trpc/client';
import { observable } from '@trpc/server/observable';
import type { AdminRouter } from '../../../node/admin/server/admin-router.ts';

/** Resolves to whether the operator has re-authenticated. */
let prompt = (): Promise<boolean> => Promise.resolve(false);

export function setConfirmationPrompt(handler: typeof prompt): void {
  prompt = handler;
}

export const confirmationLink: TRPCLink<AdminRouter> =
  () =>
  ({ op, next }) =>
    observable((observer) => {
      let call = next(op).subscribe({
        next: (response) => observer.next(response),
        complete: () => observer.complete(),
        async error(error) {
          const isConfirmed = error.data?.refusal === 'needs-confirmation' && (await prompt());
          if (isConfirmed) call = next(op).subscribe(observer);
          else observer.error(error);
        },
      });
      return () => call.unsubscribe();
    });
