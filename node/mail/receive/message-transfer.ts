/**
 * Receives a transaction's message by DATA (RFC 5321 §4.1.1.4) or BDAT (RFC 3030 §2), up to the final reply. With
 * checkpoints, this can span several connections (RFC 1845).
 */

import { BodyReader } from './body-reader.ts';
import { AlreadyAcceptedSink, WholeLineSink } from './checkpoint-sinks.ts';
import type { ByteConsumer } from './command-stream.ts';
import type { ReceiveContext } from './context.ts';
import { IncomingMessage } from './incoming-message.ts';
import { LineEndRepair } from './line-end-repair.ts';
import {
  createChunkConsumer,
  createDataConsumer,
  endChunks,
  type LineHandling,
  type MessageSink,
} from './message-readers.ts';
import { REPLIES, type Reply } from './replies.ts';
import { Transaction } from './transaction.ts';

const CHUNK_OVERRUN_FACTOR = 2; // A chunk of more than twice the size limit is not even read and discarded.

/** The session operations that a transfer needs. */
export interface MessageSession {
  reply(reply: Reply): void;
  close(): void;
  /** Sends the bytes after the current command to `consumer` until it is done. */
  divertTo(consumer: ByteConsumer): void;
  /** Set while the client is waiting for our reply. */
  setWaiting(isWaiting: boolean): void;
  /** Ends the transaction and sends the reply. `incoming` is null if the message was accepted earlier. */
  onMessageEnd(incoming: IncomingMessage | null, reply: Reply): void;
}

interface OpenMessage {
  readonly transaction: Transaction;
  /** Null if the message was accepted earlier. */
  readonly incoming: IncomingMessage | null;
  readonly sink: MessageSink;
}

export class MessageTransfer {
  readonly #context: ReceiveContext;
  readonly #session: MessageSession;
  #open: OpenMessage | null = null;
  /** Set during a BDAT transfer. */
  #chunks: LineHandling | null = null;

  constructor(context: ReceiveContext, session: MessageSession) {
    this.#context = context;
    this.#session = session;
  }

  /** True while a message is being received, is about to be resumed or is being synced. */
  get isOpen(): boolean {
    return this.#open !== null;
  }

  get isChunked(): boolean {
    return this.#chunks !== null;
  }

  drop(): void {
    const open = this.#detach();
    open?.sink.abort();
    if (open?.transaction.checkpoint) this.#context.checkpoints.markClosed(open.transaction.checkpoint);
  }

  /** Call when the connection is lost. Keeps the partial message if the client requested a checkpoint. */
  interrupt(): void {
    const open = this.#detach();
    if (open === null) return;
    const { transaction, incoming, sink } = open;
    const isResumable = !(sink instanceof WholeLineSink) || sink.endsAtLineBoundary;
    if (transaction.checkpoint !== null && incoming !== null && isResumable) {
      this.#context.checkpoints.saveInterrupted(
        transaction.checkpoint,
        transaction.peer,
        transaction,
        incoming,
      );
    } else sink.abort();
  }

  #detach(): OpenMessage | null {
    const open = this.#open;
    this.#open = null;
    this.#chunks = null;
    return open;
  }

  /** The earlier transaction that `repeated` resumes, and its offset; null if it is a new one. */
  resume(repeated: Transaction): { readonly transaction: Transaction; readonly offset: number } | null {
    const interrupted =
      repeated.checkpoint === null ? null : this.#context.checkpoints.resume(repeated.checkpoint);
    if (!(interrupted?.transaction instanceof Transaction)) return null;
    const { transaction, offset, continuation } = interrupted;
    if (continuation instanceof IncomingMessage) this.#begin(transaction, continuation);
    else if (continuation instanceof Promise) {
      this.#open = { transaction, incoming: null, sink: new AlreadyAcceptedSink(continuation) };
    }
    return { transaction, offset };
  }

  #begin(transaction: Transaction, incoming: IncomingMessage): OpenMessage {
    const { checkpoint } = transaction;
    const isResumable = checkpoint !== null && !transaction.isBinary;
    const open = { transaction, incoming, sink: isResumable ? new WholeLineSink(incoming) : incoming };
    this.#open = open;
    if (checkpoint !== null) {
      this.#context.checkpoints.markOpen(checkpoint, () => {
        this.interrupt();
        this.#session.close();
      });
    }
    return open;
  }

  /** The open message, which is started if necessary. */
  #getOrBegin(transaction: Transaction): OpenMessage {
    return this.#open ?? this.#begin(transaction, new IncomingMessage(this.#context, transaction.snapshot()));
  }

  receiveData(transaction: Transaction, lfEndsLines: boolean): void {
    const open = this.#getOrBegin(transaction);
    const repair = transaction.isFromInside ? createLineEndRepair(transaction) : null;
    const lines = { reader: new BodyReader(true, lfEndsLines), repair };
    this.#session.divertTo(createDataConsumer(open.sink, lines, () => this.#finish(open)));
  }

  /** `rejection` is set if no message is allowed now. The chunk is still read. */
  receiveChunk(
    command: Buffer,
    transaction: Transaction | null,
    rejection: Reply | null,
    callback: () => void,
  ): void {
    const match = /^BDAT (\d{1,15})( LAST)?$/i.exec(command.toString('latin1'));
    const sizeBytes = Number(match?.[1]);
    const { sizeBytesMax } = this.#context.settings.receive;
    if (match === null || sizeBytes > CHUNK_OVERRUN_FACTOR * sizeBytesMax) {
      this.#session.reply(match === null ? REPLIES.syntax : REPLIES.tooBig);
      this.#session.close(); // What follows cannot be distinguished from commands, or is not worth reading.
      callback();
      return;
    }
    const isLast = match[2] !== undefined;
    let open: OpenMessage | null = null;
    if (rejection === null && transaction !== null) {
      open = this.#getOrBegin(transaction);
      this.#chunks ??= { reader: new BodyReader(false), repair: createLineEndRepair(transaction) };
    }
    const lines = transaction?.isBinary ? null : this.#chunks;
    const onChunkEnd = async (): Promise<void> => {
      if (open === null) this.#session.reply(rejection ?? REPLIES.mailFirst);
      else if (!isLast)
        this.#session.reply({ code: 250, status: '2.0.0', text: `${sizeBytes} octets received` });
      else {
        if (lines) endChunks(open.sink, lines);
        await this.#finish(open);
      }
    };
    if (sizeBytes === 0) void onChunkEnd().then(callback);
    else {
      this.#session.divertTo(createChunkConsumer(open?.sink ?? null, lines, sizeBytes, onChunkEnd));
      callback();
    }
  }

  async #finish({ transaction, incoming, sink }: OpenMessage): Promise<void> {
    this.#session.setWaiting(true);
    const finalReply = sink.finish();
    if (transaction.checkpoint !== null && incoming !== null) {
      const { checkpoint, peer } = transaction;
      this.#context.checkpoints.saveReply(checkpoint, peer, transaction, incoming.sizeBytes, finalReply);
    }
    const reply = await finalReply;
    this.#session.setWaiting(false);
    this.#open = null;
    this.#session.onMessageEnd(incoming, reply);
  }
}

/** Returns null for a transaction that can be resumed: its offsets count the bytes as the client sent them. */
function createLineEndRepair({ checkpoint, isFromDevice, isFromCloud }: Transaction): LineEndRepair | null {
  if (checkpoint !== null) return null;
  if (isFromDevice) return new LineEndRepair('all');
  return new LineEndRepair(isFromCloud ? 'body' : 'unambiguous');
}
