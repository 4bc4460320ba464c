/**
 * A message being received: checks it, prepends our header fields and writes it to the spool.
 *
 * The first problem is reported at the end of the message, and the remaining data is discarded. `finish` never rejects,
 * and replies 250 only once the message is on stable storage.
 */

import { inspectForTransport } from '#domain/formats/mime/findings.ts';
import { HEADER_BYTES_MAX, HEADER_FIELDS_MAX } from '#domain/formats/mime/header.ts';
import { asBuffer } from '#domain/formats/mime/text.ts';
import type { Envelope, SessionInfo, SpoolHeader } from '#domain/formats/smtp/envelope.ts';
import type { IncomingSpoolFile } from '#node/storage/spool/incoming-spool-file.ts';
import { newSpoolId } from '#node/storage/spool/spool-id.ts';
import { SpoolError } from '#node/storage/spool/spool-writer.ts';
import { identifyCloudTenant } from './cloud/identify-tenant.ts';
import type { CloudConnection } from './cloud/recognise-cloud.ts';
import type { ReceiveContext } from './context.ts';
import { HeaderEndFinder, readHeader } from './header-summary.ts';
import type { MessageSink } from './message-readers.ts';
import { REPLIES, type Reply } from './replies.ts';
import { buildTraceFields } from './trace-fields.ts';

const OWN_FIELDS_MAX = 4; // Received, Message-ID, Date, From.
const CLOUD_SLACK_BYTES = 600; // The cloud server's name and two loop-detection tokens.
const HEADER_SLACK_BYTES = 384; // The digits of the size, a generated Message-ID and the head of the event log.

/** Inspects the header, including its last line ending, before the message is stored. Returning a reply rejects the message. */
export type HeaderCheck = (header: Buffer) => Reply | null;

/** The transaction once its envelope is final. */
export interface ClosedTransaction {
  readonly envelope: Envelope;
  readonly session: SessionInfo;
  readonly headerCheck: HeaderCheck | null;
  /** Set for a connection from a cloud provider. `isProvisional`: some recipients are external. */
  readonly cloud?: { readonly connection: CloudConnection; readonly isProvisional: boolean };
}

export class IncomingMessage implements MessageSink {
  readonly spoolId: string;
  readonly #context: ReceiveContext;
  #transaction: ClosedTransaction;
  readonly #spoolFile: IncomingSpoolFile;
  /** The data buffered until the end of the header; null afterwards. */
  #head: Uint8Array[] | null = [];
  #headBytes = 0;
  readonly #headerEnd = new HeaderEndFinder();
  #sizeBytes = 0;
  #generatedMessageId: string | null = null;
  #rejection: Reply | null = null;

  constructor(context: ReceiveContext, transaction: ClosedTransaction) {
    this.#context = context;
    this.#transaction = transaction;
    const { node, epoch } = context.replicator.idPrefix();
    this.spoolId = newSpoolId(node, epoch, transaction.session.receivedAtMs);
    const provisionalHeader = this.#buildHeader(Number.MAX_SAFE_INTEGER, transaction.session.receivedAtMs);
    const headerBytes =
      Buffer.byteLength(JSON.stringify(provisionalHeader)) + HEADER_SLACK_BYTES + this.spoolId.length;
    const { hostname } = context.settings;
    const cloudBytes = transaction.cloud ? CLOUD_SLACK_BYTES : 0;
    this.#spoolFile = context.spool.createFile(this.spoolId, headerBytes + hostname.length + cloudBytes);
  }

  /** For a message from a cloud provider, this changes once the header has identified the tenant. */
  get session(): SessionInfo {
    return this.#transaction.session;
  }

  /** The bytes received, excluding our own fields. */
  get sizeBytes(): number {
    return this.#sizeBytes;
  }

  get isRejected(): boolean {
    return this.#rejection !== null;
  }

  /** False if another gateway may have taken over this message. The epoch is a counter in each spool id that a takeover increments. */
  get isCurrent(): boolean {
    const { node, epoch } = this.#context.replicator.idPrefix();
    return this.spoolId.startsWith(`${node}.${epoch}.`);
  }

  /** A returned promise signals backpressure; it never rejects. */
  push(chunk: Uint8Array): Promise<void> | undefined {
    this.#sizeBytes += chunk.length;
    if (this.#rejection !== null) return undefined;
    if (this.#sizeBytes > this.#context.settings.receive.sizeBytesMax) return this.reject(REPLIES.tooBig);
    if (this.#head === null) return this.#spoolFile.push(chunk);
    this.#head.push(chunk);
    this.#headBytes += chunk.length;
    const end = this.#headerEnd.find(chunk);
    if (end === -1 && this.#headBytes <= HEADER_BYTES_MAX) return undefined;
    if (end === -1 || end > HEADER_BYTES_MAX) return this.reject(REPLIES.headerTooLong);
    return this.#processHeader(this.#head.length === 1 ? asBuffer(chunk) : Buffer.concat(this.#head), end);
  }

  /** Rejects the message and releases its resources. Only the first rejection counts. */
  reject(reply: Reply): undefined {
    if (this.#rejection !== null) return;
    this.#rejection = reply;
    this.#head = null;
    this.#spoolFile.abort();
  }

  /** Call at the end of the message. */
  async finish(): Promise<Reply> {
    if (this.#rejection === null && this.#head !== null) {
      const head = Buffer.concat(this.#head);
      await this.#processHeader(head, head.length); // The message has no body.
    }
    if (this.#rejection !== null) return this.#rejection;
    const header = {
      ...this.#buildHeader(this.#spoolFile.sizeBytes, Date.now()),
      logHead: this.#context.logHead(),
    };
    try {
      const replicate = this.#context.replicator.spoolingHook(this.spoolId);
      await this.#context.spool.commit(this.#spoolFile, header, replicate);
    } catch (error) {
      if (!(error instanceof SpoolError)) throw error;
      this.#context.log.error(
        { spoolId: this.spoolId, code: error.code, error: error.message },
        'cannot spool the message',
      );
      if (error.code === 'not-copied') return REPLIES.replicationFailed;
      return error.code === 'spool-full' ? REPLIES.storageFull : REPLIES.localError;
    }
    return { code: 250, status: '2.0.0', text: `Ok: queued as ${this.spoolId}`, isAcceptance: true };
  }

  /** Call if the session ends in the middle of the message. */
  abort(): void {
    this.reject(REPLIES.localError);
  }

  #processHeader(head: Buffer, end: number): Promise<void> | undefined {
    const facts = readHeader(head.subarray(0, end));
    const { settings } = this.#context;
    if (facts.receivedLines > settings.receive.receivedLinesMax) return this.reject(REPLIES.loop);
    if (facts.fields > HEADER_FIELDS_MAX - OWN_FIELDS_MAX) return this.reject(REPLIES.tooManyFields);
    const rejection = this.#transaction.headerCheck?.(head.subarray(0, end)) ?? null;
    if (rejection !== null) return this.reject(rejection);
    // Only part bodies may be binary (RFC 3030 §3). In the header, a bare line ending could hide or inject a field.
    if (this.#transaction.envelope.body === 'BINARYMIME') {
      const { hasBareLineEnd, hasNul } = inspectForTransport([head.subarray(0, end)]);
      if (hasBareLineEnd || hasNul) return this.reject(REPLIES.bareLineEnds);
    }
    const storedHead = this.#identifyTenant(head, end);
    if (storedHead === null) return undefined;
    const { envelope, session } = this.#transaction;
    const result = buildTraceFields(facts, settings.hostname, this.spoolId, envelope, session);
    this.#generatedMessageId = result.messageIdMade;
    this.#head = null;
    this.#spoolFile.push(result.bytes);
    return this.#spoolFile.push(storedHead);
  }

  /** Returns the start of the message as it is to be stored, or null if it was rejected. */
  #identifyTenant(head: Buffer, end: number): Buffer | null {
    const { cloud, session, envelope } = this.#transaction;
    if (!cloud) return head;
    const { hostname } = this.#context.settings;
    const { origin, header, isLoop } = identifyCloudTenant(head.subarray(0, end), cloud.connection, hostname);
    if (isLoop) this.reject(REPLIES.loop);
    else if (cloud.isProvisional && origin === null) this.reject(REPLIES.relayDenied);
    if (this.#rejection !== null) return null;
    if (origin !== null) {
      const { recipients } = this.#context;
      const isLocalRecipient = ({ address }: { readonly address: string }): boolean =>
        recipients.isLocalDomain(address.slice(address.lastIndexOf('@') + 1)) === true;
      // External mail is decrypted and sanitised for our users, even if it also has other recipients.
      const isInside = origin.by === 'tenant' || !envelope.recipients.some(isLocalRecipient);
      const zone = isInside ? ('inside' as const) : ('outside' as const);
      this.#transaction = { ...this.#transaction, session: { ...session, zone, cloud: origin } };
    }
    return header.length === end ? head : Buffer.concat([header, head.subarray(end)]);
  }

  #buildHeader(sizeBytes: number, receivedAtMs: number): SpoolHeader {
    const { envelope, session } = this.#transaction;
    return {
      v: 1,
      spoolId: this.spoolId,
      envelope,
      session: { ...session, receivedAtMs },
      sizeBytes,
      messageIdMade: this.#generatedMessageId,
    };
  }
}
