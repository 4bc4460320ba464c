/** The API client. It is typed by the server's router, which is the only thing the admin UI imports from the server. */

import { createTRPCClient, httpBatchLink, TRPCClientError } from '@trpc/client';
import type { AdminRouter } from '../../../node/admin/server/admin-router.ts';
import { confirmationLink } from './confirmation.ts';
import { VIEWED_AT } from './past.ts';

const IDLE_AFTER_MS = 60_000; // After this long without input, background refreshes no longer keep the session alive.
const BATCH_CALLS_MAX = 20; // The server's limit.
const URL_CHARS_MAX = 3_500; // The server accepts up to 4,000 characters in a path parameter.

let lastInputMs = Date.now();
function recordInput(): void {
  lastInputMs = Date.now();
}
for (const event of ['pointerdown', 'keydown', 'wheel', 'touchstart'] as const) {
  addEventListener(event, recordInput, { passive: true, capture: true });
}

export const api = createTRPCClient<AdminRouter>({
  links: [
    confirmationLink,
    httpBatchLink({
      url: '/trpc',
      maxItems: BATCH_CALLS_MAX,
      maxURLLength: URL_CHARS_MAX,
      headers: ({ opList }) => ({
        'x-sealgate-request': 'page',
        // Session calls always apply to the present, whichever moment is being viewed.
        ...(VIEWED_AT === null || opList.every(({ path }) => path.startsWith('session.'))
          ? {}
          : { 'x-sealgate-at': VIEWED_AT }),
        ...(Date.now() - lastInputMs > IDLE_AFTER_MS ? { 'x-sealgate-idle': '1' } : {}),
      }),
    }),
  ],
});

export type ApiError = TRPCClientError<AdminRouter>;

export function isApiError(error: unknown): error is ApiError {
  return error instanceof TRPCClientError;
}

export const isSignedOut = (error: unknown): boolean =>
  isApiError(error) && error.data?.code === 'UNAUTHORIZED';
