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

export interface KeyedRequest {
  /** The token and key as sent by the client. */
  readonly token: string;
  readonly key: string;
  readonly actor: string;
  readonly procedure: string;
  /** From the procedure's declaration. */
  readonly storesResponse?: true | undefined;
  readonly input: unknown;
}
