/** What a session asks of the webmail server to bring on its way, or keep, what the partner writes. */

/** The files lie in the session's own folder, sealed and durable; `upload` names them (written-files.ts). */
export interface WritingCalls {
  /** Whether the disk has room for an upload of this size. */
  hasRoom(params: { readonly sizeBytes: number }): boolean;
  /**
   * The same `id` again is the same mail. True when a gateway has it; false when it is kept here until one comes.
   * It stands in the mailbox as `s.<id>` then.
   */
  send(params: { readonly id: string; readonly upload: string }): Promise<boolean>;
  /** The partner's own certificate or key, sealed to the gateways. True when a gateway has it. */
  sendKey(params: { readonly upload: string }): Promise<boolean>;
  /** Ids of mails of this mailbox that no gateway has yet. */
  waiting(params: Record<never, never>): readonly string[];
  /** `base`: the version that was changed, 0 for a new one. Null: somebody else has changed it, sent it or removed it meanwhile. */
  keepDraft(params: {
    readonly name: string;
    readonly base: number;
    readonly upload: string;
  }): Promise<number | null>;
}
