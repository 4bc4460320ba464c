export interface TokenRow {
  /** The token's name with a random suffix. */
  readonly id: string;
  /** `operator/<id>`, or `cli`. */
  readonly maker: string;
  readonly scope: readonly string[];
  /** If null, the token sees whatever its creator sees. */
  readonly organisation: string | null;
  readonly madeAtMs: number;
  readonly untilMs: number;
  readonly state: 'valid' | 'expired' | 'revoked' | 'maker-disabled';
}

