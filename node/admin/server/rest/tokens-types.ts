export interface TokenRow {
  /** Its name and some random digits. */
  readonly id: string;
  /** `operator/<id>`, or `cli`. */
  readonly maker: string;
  readonly scope: readonly string[];
  /** Null: whatever its maker sees. */
  readonly organisation: string | null;
  readonly madeAtMs: number;
  readonly untilMs: number;
  readonly state: 'valid' | 'expired' | 'revoked' | 'maker-disabled';
}

export interface KeyedRequest {
  /** As the client sent them. */
  readonly token: string;
  readonly key: string;
  readonly actor: string;
  readonly procedure: string;
  /** As the procedure declares. */
  readonly storesResponse?: true | undefined;
  readonly input: unknown;
}
