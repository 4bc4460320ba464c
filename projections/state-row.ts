/** A row of the gateway's state, for JSON. No secret and no password hash is in it. */
import { hashOf } from './row-index.ts';

/** Every row has an `id` that names the same thing in every state. */
export interface StateRow {
  readonly id: string;
  readonly [field: string]: unknown;
}

/**
 * Stands for what is too long to show, or sealed, so that a difference tells that it was replaced. Never give it a secret in clear:
 * only a sealed one, or a hash with a random salt or of random text, against which nobody can try a guess.
 */
export const markOf = (text: string | null | undefined): string | null =>
  text ? (hashOf(text) >>> 0).toString(16).padStart(8, '0') : null;
