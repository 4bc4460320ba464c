/** The API client. It is typed by the server's router, which is the only thing the admin UI imports from the server. */

import {
  createTRPCClient,
  httpBatchLink,
  type Operation,
  retryLink,
  splitLink,
  TRPCClientError,
  type TRPCLink,
} from '@trpc/client';
import { observable } from '@trpc/server/observable';
import { loadErrorTexts } from '#ui/locale/languages.ts';
import type { AdminRouter } from '../../../node/admin/server/admin-router.ts';
import { browserKeyHeader } from './browser-key.ts';
import { VIEWED_AT } from './past.ts';

const IDLE_AFTER_MS = 60_000; // After this long without input, background refreshes no longer keep the session alive.
const BATCH_CALLS_MAX = 20; // The server's limit.
const URL_CHARS_MAX = 3_500; // The server accepts up to 4,000 characters in a path parameter.
const RATE_LIMIT_RETRIES = 15;
const RATE_LIMIT_WAIT_MS = 2_000; // The longest Retry-After that the server sends, at its lowest rate limit.

/** The refusals that the operator can override: by re-authenticating, or by giving up the option to downgrade. */
export type ConfirmableErrorCode = 'needs-confirmation' | 'ends-downgrade';

/** Each resolves to whether the operator has confirmed. */
const prompts = new Map<ConfirmableErrorCode, () => Promise<boolean>>();

/** Returns a function that removes the prompt. */
export function setConfirmationPrompt(
  refusal: ConfirmableErrorCode,
  prompt: () => Promise<boolean>,
): () => void {
  prompts.set(refusal, prompt);
  return () => prompts.delete(refusal);
}

/** Handles calls that get this refusal: prompts the operator once, then repeats the call with the refusal in its context. */
const confirmationLink =
  (refusal: ConfirmableErrorCode): TRPCLink<AdminRouter> =>
  () =>
  ({ op, next }) =>
    observable((observer) => {
      let call = next(op).subscribe({
        next: (response) => observer.next(response),
        complete: () => observer.complete(),
        async error(error) {
          const isConfirmed = error.data?.refusal === refusal && (await prompts.get(refusal)?.());
          if (isConfirmed)
            call = next({ ...op, context: { ...op.context, [refusal]: true } }).subscribe(observer);
          else observer.error(error);
        },
      });
      return () => call.unsubscribe();
    });

/** Repeats a call that the rate limit refused, so that a bulk action or an export slows down instead of failing. */
const rateLimitLink = retryLink<AdminRouter>({
  retry: ({ error, attempts }) => error.data?.refusal === 'rate-limited' && attempts <= RATE_LIMIT_RETRIES,
  retryDelayMs: () => RATE_LIMIT_WAIT_MS,
});

/** Holds back an error until the texts for its codes have loaded. If they cannot be loaded, it is shown in English. */
const errorTextsLink: TRPCLink<AdminRouter> =
  () =>
  ({ op, next }) =>
    observable((observer) =>
      next(op).subscribe({
        next: (response) => observer.next(response),
        complete: () => observer.complete(),
        async error(error) {
          if (error.data?.messageCode || error.data?.invalid) await loadErrorTexts().catch(() => undefined);
          observer.error(error);
        },
      }),
    );

let lastInputMs = Date.now();
function recordInput(): void {
  lastInputMs = Date.now();
}
for (const event of ['pointerdown', 'keydown', 'wheel', 'touchstart'] as const) {
  addEventListener(event, recordInput, { passive: true, capture: true });
}

type UnconfirmedListener = (gateways: readonly string[], stopsMessages: boolean) => void;
const unconfirmedListeners = new Set<UnconfirmedListener>();

/** Calls the listener after each change that some gateways have not confirmed. Returns a function that removes it. */
export function onUnconfirmedChange(listener: UnconfirmedListener): () => void {
  unconfirmedListeners.add(listener);
  return () => unconfirmedListeners.delete(listener);
}

function reportUnconfirmed(response: Response): Response {
  const gateways = response.headers.get('x-sealgate-unconfirmed')?.split(', ');
  if (!gateways) return response;
  for (const listener of unconfirmedListeners)
    listener(gateways, response.headers.has('x-sealgate-may-deliver'));
  return response;
}

function requestHeaders(calls: readonly Operation[]): Record<string, string> {
  const headers: Record<string, string> = { 'x-sealgate-request': 'page', ...browserKeyHeader() };
  // Session calls always apply to the present, whichever moment is being viewed.
  const areSessionCalls = calls.every(({ path }) => path.startsWith('session.'));
  if (VIEWED_AT !== null && !areSessionCalls) headers['x-sealgate-at'] = VIEWED_AT;
  const mayEndDowngrade = calls.some(({ context }) => context['ends-downgrade']);
  if (prompts.has('ends-downgrade') && !mayEndDowngrade) headers['x-sealgate-keep-format'] = '1';
  if (Date.now() - lastInputMs > IDLE_AFTER_MS) headers['x-sealgate-idle'] = '1';
  return headers;
}

const batchLink = (): TRPCLink<AdminRouter> =>
  httpBatchLink({
    url: '/trpc',
    methodOverride: 'POST', // Keeps addresses and search terms out of URLs, which proxies log.
    maxItems: BATCH_CALLS_MAX,
    maxURLLength: URL_CHARS_MAX,
    fetch: (url, options) => fetch(url, options as RequestInit).then(reportUnconfirmed),
    headers: ({ opList }) => requestHeaders(opList),
  });

/** These may wait for an unreachable gateway, which must not delay the page's own calls. */
const SLOW_PROCEDURES = ['status.counters', 'status.otherGateways', 'status.ocr', 'policy.checkOcr'];

export const api = createTRPCClient<AdminRouter>({
  links: [
    errorTextsLink,
    confirmationLink('ends-downgrade'),
    confirmationLink('needs-confirmation'),
    rateLimitLink,
    splitLink({
      condition: ({ path }) => SLOW_PROCEDURES.includes(path),
      true: batchLink(),
      false: batchLink(),
    }),
  ],
});

export type ApiError = TRPCClientError<AdminRouter>;

export function isApiError(error: unknown): error is ApiError {
  return error instanceof TRPCClientError;
}

export const isSignedOut = (error: unknown): boolean =>
  isApiError(error) && error.data?.code === 'UNAUTHORIZED';
