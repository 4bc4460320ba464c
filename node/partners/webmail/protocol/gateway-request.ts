/**
 * Requests that a webmail page makes to a gateway while the visitor waits, such as verifying a one-time code. The page's
 * process encrypts a request to the gateways, and the response comes back encrypted to a key that only this process has.
 * The webmail server relays both (link/request-relay.ts) and stores neither.
 *
 * A handler must not trust its parameters: a compromised webmail server can make or repeat any request.
 */
import { z } from 'zod';
import {
  importBoxPrivateKey,
  newBoxKey,
  openWithPrivateKey,
  sealToPublicKey,
} from '#node/storage/spool/sealed-box.ts';

/** One kind of request. Its name and fields are a protocol between releases: fields may only be added. */
export interface GatewayRequest<Params, Result> {
  readonly name: string;
  readonly params: z.ZodType<Params>;
  readonly result: z.ZodType<Result>;
}

export const REQUEST_ID = /^[0-9a-f]{32}$/;
/** An encrypted request or response, in base64url. */
export const sealedBoxSchema = z.string().regex(/^[\w-]{64,32000}$/);

export const requestEnvelopeSchema = z.object({
  name: z.string().max(100),
  params: z.unknown(),
  /** Raw X25519, base64url. */
  responseKey: z.string().regex(/^[\w-]{43}$/),
});

/** The call that the webmail server offers to its front end and to each session. */
export interface RelayCall {
  /**
   * Resolves with the encrypted response, or null if no gateway responds in time. `forStandby` restricts the request to
   * gateways without a majority.
   */
  relay(params: { readonly box: string; readonly forStandby?: boolean }): Promise<string | null>;
}

/** Added to a result if the gateway does not know the account. One that works offline may have opened it. */
export const UNKNOWN_ACCOUNT = { isAccountUnknown: true } as const;

export const sealJson = (publicKey: string, value: unknown): string =>
  sealToPublicKey(Buffer.from(publicKey, 'base64url'), Buffer.from(JSON.stringify(value))).toString(
    'base64url',
  );

/** Returns null if no gateway responded, or it failed. The request may nevertheless have taken effect. */
export async function callGateway<Params, Result>(
  parent: RelayCall,
  { spoolKey }: { readonly spoolKey: string },
  request: GatewayRequest<Params, Result>,
  params: Params,
): Promise<Result | null> {
  const { privateKey, publicKey } = newBoxKey();
  const box = sealJson(spoolKey, {
    name: request.name,
    params,
    responseKey: publicKey.toString('base64url'),
  });
  async function send(forStandby: boolean): Promise<Partial<typeof UNKNOWN_ACCOUNT> | null> {
    const response = await parent.relay({ box, forStandby });
    if (response === null) return null;
    const text = openWithPrivateKey(importBoxPrivateKey(privateKey), Buffer.from(response, 'base64url'));
    return JSON.parse(text.toString('utf8'));
  }
  const first = await send(false);
  return request.result.nullable().parse(first?.isAccountUnknown ? ((await send(true)) ?? first) : first);
}
