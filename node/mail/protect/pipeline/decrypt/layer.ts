/**
 * One layer of protection while a mail is opened: what goes in, what comes out.
 */

import { gather } from '#domain/formats/mime/text.ts';
import { decodedBody } from '#domain/formats/mime/transfer.ts';
import type { MimeEntity } from '#domain/formats/mime/tree.ts';
import type { LayerReport, LeftClosed } from '#domain/mail/verdict.ts';
import type { WeakCipher } from '#domain/policy/rule-set.ts';
import type { UnwrapPort } from '#node/formats/crypto/cms/recipient-match.ts';
import type { DecompressionBudget } from '#node/formats/crypto/openpgp/open.ts';
import type { KeysPort } from '#node/pki/keys/port.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import type { MailContent } from '../content/content.ts';
import type { MailName } from '../contracts/discovered-keys.ts';
import type { Ask, RecipientKeys } from '../contracts/requests.ts';

/** As it stands in the mail. In a larger one the entries of a thousand recipients are a fifth at most. */
const CACHED_BYTES_MAX = 4 * 1024 * 1024;

/** What one layer gave: its report, and what is inside. */
export interface LayerResult {
  readonly layers: readonly LayerReport[];
  /** The entity inside; null = nothing further to look at. */
  readonly inside: MailContent | null;
  /** True when `inside` replaces what the reader gets; false when it only is looked into. */
  readonly unwraps: boolean;
  /** Given: all that is inside was looked at, and this was left as it came. */
  readonly left?: readonly LeftClosed[];
}

export interface Opened {
  readonly layers: readonly LayerReport[];
  /** What the reader gets instead of the content as it came; null when it stays. */
  readonly content: MailContent | null;
  readonly left: readonly LeftClosed[];
}

/** Opens all layers of one entity, from the outermost inwards. */
export type Open = (mail: MailContent, context: OpenContext) => Promise<Opened>;

/** What opening needs of the line's ports. */
export interface OpeningPorts {
  readonly settings: { readonly layout: Pick<Layout, 'scratch'> };
  readonly ask: Ask;
  readonly keys: UnwrapPort & Pick<KeysPort, 'openPgpSessionKey'>;
}

export interface OpenContext {
  readonly recipient: RecipientKeys;
  readonly ports: OpeningPorts;
  /** The one From address, canonical; null when there is none or several. */
  readonly from: string | null;
  /** Where the log says that a certificate or a key came from. */
  readonly mail: MailName;
  /** The one address in Sender (RFC 5322 §3.6.2); null when there is none, or it is the one in From. */
  readonly sender: string | null;
  readonly atMs: number;
  /** What verdicts on signers go by (facts.ts); null: without a log, nothing is remembered. */
  readonly knowledge: string | null;
  readonly budget: DecompressionBudget;
  /** Weak S/MIME ciphers that the rule book lets us read. */
  readonly weakCiphers: readonly WeakCipher[];
  /** Signatures are judged, nothing is opened: for a part that stands beside HTML of a stranger. */
  readonly onlyVerifies?: boolean;
  /** How many attached messages enclose the entity; absent: none. */
  readonly attachedDepth?: number;
}

/** Null: it was asked for once. */
const bodies = new WeakMap<MimeEntity, Uint8Array | null>();

/**
 * The decoded body of an encrypted part that is opened for several of our people, each with their own keys. It grows with their
 * number, so decoding it for each would cost the square. Ciphertext only: nothing that came out of a key is kept.
 * The same array each time, which nobody may change. Null for the first who asks, as most mails have no second, and when it is large.
 */
export function cachedBody({ octets, entity }: MailContent): Uint8Array | null {
  if (entity.end - entity.bodyStart > CACHED_BYTES_MAX) return null;
  const body = bodies.has(entity) ? (bodies.get(entity) ?? gather(decodedBody(octets, entity))) : null;
  bodies.set(entity, body);
  return body;
}
