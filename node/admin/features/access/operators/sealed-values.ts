/**
 * Values that sign-in encrypts through the `keys` process: secrets stored in events, and tickets that a browser holds
 * between two steps so that any gateway can handle the second.
 */

import { MINUTE_MS } from '#domain/kernel/time-units.ts';
import { throwRefusal } from '#node/admin/server/api/to-refusal.ts';
import { errorCode } from '#node/storage/ledger/execute.ts';
import type { SignInDeps } from './sign-in-deps.ts';

const TICKET_TTL_MS = 15 * MINUTE_MS; // Enough time to install an app or fetch a security key.

export const sealSecret = ({ keys }: SignInDeps, secret: string): Promise<string> =>
  keys.sealToken({ purpose: 'sign-in-secret', data: Buffer.from(secret) }).catch(throwRefusal);

export const openSecret = async ({ keys }: SignInDeps, token: string): Promise<string> =>
  Buffer.from(await keys.openToken({ purpose: 'sign-in-secret', token }).catch(throwRefusal)).toString();

/** What a sign-in at the identity provider is checked against when the browser returns. */
export interface OidcChecks {
  /** The origin of the admin UI. */
  readonly page: string;
  readonly state: string;
  readonly nonce: string;
  readonly verifier: string;
}

/** The payload of each kind of ticket. */
interface TicketPayloads {
  /** Sealing makes each ticket unique, so the ticket itself serves as the challenge. */
  readonly challenge: Record<never, never>;
  readonly app: { readonly operator: string; readonly secret: string };
  /** `confirms` is the session to confirm; null for a sign-in. */
  readonly provider: OidcChecks & { readonly issuer: string; readonly confirms: string | null };
}

export function sealTicket<Kind extends keyof TicketPayloads>(
  { keys, nowMs }: SignInDeps,
  kind: Kind,
  payload: TicketPayloads[Kind],
): Promise<string> {
  const data = Buffer.from(JSON.stringify({ kind, holds: payload, atMs: nowMs() }));
  return keys.sealToken({ purpose: 'sign-in-ticket', data }).catch(throwRefusal);
}

/** Returns null if the ticket is invalid, of another kind or expired. */
export async function openTicket<Kind extends keyof TicketPayloads>(
  { keys, nowMs }: SignInDeps,
  kind: Kind,
  token: string,
): Promise<TicketPayloads[Kind] | null> {
  const data = await keys
    .openToken({ purpose: 'sign-in-ticket', token })
    .catch((error: Error) => (errorCode(error) === 'malformed' ? null : throwRefusal(error)));
  if (data === null) return null;
  const ticket = JSON.parse(Buffer.from(data).toString()) as {
    kind: string;
    /** The payload. */
    holds: TicketPayloads[Kind];
    atMs: number;
  };
  return ticket.kind === kind && Math.abs(nowMs() - ticket.atMs) <= TICKET_TTL_MS ? ticket.holds : null;
}
