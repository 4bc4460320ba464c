/**
 * The round trip to the identity provider. The ticket stays in this browser, so an attacker cannot inject another
 * user's sign-in.
 */
import { api } from '#ui/api/client.ts';
import { TextError } from '#ui/api/error-text.ts';

const STORAGE_KEY = 'sealgate-provider';

/** The provider's query string, captured before the router rewrites it. Null if this is not the callback URL. */
export const CALLBACK_QUERY: string | null = location.pathname === '/sign-in/return' ? location.search : null;

/** Returns the URL to send the browser to. */
export async function beginProviderRedirect({ isReauthentication = false } = {}): Promise<string> {
  const response = await api.session.beginAtProvider.mutate({
    page: location.origin,
    confirms: isReauthentication,
  });
  if (response.kind === 'other-page') throw new TextError('provider.other-page');
  if (response.kind !== 'go') throw new TextError('provider.failed');
  const from = CALLBACK_QUERY === null ? location.pathname + location.search : '/';
  localStorage.setItem(STORAGE_KEY, JSON.stringify({ ticket: response.ticket, from }));
  return response.url;
}

export async function finishProviderRedirect(query: string) {
  const stored = localStorage.getItem(STORAGE_KEY) ?? '{}';
  const { ticket = '', from = '/' } = JSON.parse(stored) as Record<string, string>;
  localStorage.removeItem(STORAGE_KEY);
  const result = await api.session.finishAtProvider.mutate({ ticket, query });
  if (result.kind === 'signed-in') location.replace(location.origin + from);
  if (result.kind === 'needs-factor') location.replace(`${location.origin}/password`);
  return result;
}
