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

export interface RelayedResponse {
  /** The encrypted response. */
  readonly box: string;
  /** The gateway that has responded. */
  readonly gateway: string;
  /** Every connected gateway has now been asked. */
  readonly isLast: boolean;
}

/** The call that the webmail server offers to its front end and to each session. */
export interface RelayCall {
  /** Resolves with null if no gateway responds in time. The request does not go to any of `askedGateways`. */
  relay(params: {
    readonly box: string;
    readonly askedGateways?: readonly string[];
  }): Promise<RelayedResponse | null>;
}

/**
 * Added to a result if the gateway does not know the account, PDF password or link. Another gateway may have created it a
 * moment ago, or on the other side of a partition.
 */
export const UNKNOWN_ACCOUNT = { isAccountUnknown: true } as const;

export const sealJson = (publicKey: string, value: unknown): string =>
  sealToPublicKey(Buffer.from(publicKey, 'base64url'), Buffer.from(JSON.stringify(value))).toString(
    'base64url',
  );

/**
 * Asks one gateway after another while they respond with UNKNOWN_ACCOUNT. Returns null if a gateway did not respond or
 * failed. The request may nevertheless have taken effect.
 */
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
  const askedGateways: string[] = [];
  for (;;) {
    const response = await parent.relay({ box, askedGateways });
    if (response === null) return null;
    const text = openWithPrivateKey(importBoxPrivateKey(privateKey), Buffer.from(response.box, 'base64url'));
    const result: Partial<typeof UNKNOWN_ACCOUNT> | null = JSON.parse(text.toString('utf8'));
    if (!result?.isAccountUnknown || response.isLast) return request.result.nullable().parse(result);
    askedGateways.push(response.gateway);
  }
}
