/** Where the octets of a message go. */
import type { Reply } from './replies.ts';

export interface MessageSink {
  /** `piece` must not change afterwards. A promise asks to wait with the next one; it never rejects. */
  push(piece: Uint8Array): Promise<void> | undefined;
  /** The first refusal stands, and is told at the end. */
  refuse(reply: Reply): undefined;
  /** The message has ended. Never rejects. */
  finish(): Promise<Reply>;
  /** It never will. */
  abort(): void;
}
