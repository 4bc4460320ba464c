/** A JSON row of the gateway's state. It contains no secrets or password hashes. */
import { fnv1aHash } from './row-index.ts';

/** A row's `id` identifies the same item in every state. */
export interface StateRow {
  readonly id: string;
  readonly [field: string]: unknown;
}

/**
 * A short digest of a long or sealed value, so that a diff shows that it was replaced. Never pass a plaintext secret:
 * only a sealed one, or a hash that is salted or of random text, which cannot be guessed.
 */
export const shortDigest = (text: string | null | undefined): string | null =>
  text ? (fnv1aHash(text) >>> 0).toString(16).padStart(8, '0') : null;
