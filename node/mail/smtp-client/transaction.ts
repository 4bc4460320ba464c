/**
 * Runs one SMTP transaction (RFC 5321 §3.3) and returns a result for each recipient. Never rejects.
 *
 * With PIPELINING (RFC 2920), all commands are sent at once and each reply is matched to its command. A rejected MAIL
 * is the result for all recipients, whatever the server then replies to RCPT and DATA ("need MAIL command", "no valid
 * recipients").
 *
 * A surplus reply shifts all later ones to the wrong command. The 354 reply to DATA proves that this has not happened.
 * Without that proof, a reused session is not trusted, because the previous message may have been answered twice.
 */
import type { Readable } from 'node:stream';
import { setImmediate as yieldToEventLoop } from 'node:timers/promises';
import { asBuffer } from '#domain/formats/mime/text.ts';
import { type DeliveryResult, localResult, parseReplyResult } from './delivery-result.ts';
import { type ContentEncoder, createDotStuffer } from './dot-stuffing.ts';
import type { CommandTimeouts, SmtpSession } from './session.ts';
import { SessionError, unexpectedReply } from './session-error.ts';
import type { Transmission } from './transmission.ts';

const BLOCK_BYTES = 64 * 1024;
/** A write to a fast next hop completes at once, so a large message would keep all other deliveries waiting. */
const BLOCKS_PER_TURN = 8;
const QUIT_WAIT_MS = 5000;
/** The first digit decides (RFC 5321 §4.3.2), except for the codes of HELP, the greeting, QUIT and AUTH. */
const COMPLETION_REPLY = /^(?!21[14]|22[01]|235)[245]/;
const DATA_REPLY = /^(?:354|[45])/;

export interface TransactionResult {
  /** One per recipient of the transmission, in order. */
  readonly results: readonly DeliveryResult[];
  /**
   * `lost`: the session ended. `lost-before-data`: it ended before the server asked for the content, which on a cached
   * connection says nothing about the message. `unreadable`: the content could not be read completely and was not
   * delivered.
   */
  readonly termination: 'replied' | 'lost' | 'lost-before-data' | 'unreadable';
}

/** Collects each recipient's own result as it arrives, so that it survives a lost connection. Null while it is accepted. */
type RecipientResults = (DeliveryResult | null)[];

class UnreadableContentError extends Error {}

export async function transact(
  session: SmtpSession,
  transmission: Transmission,
  content: Buffer | Readable,
  sizeBytes: number,
  timeouts: CommandTimeouts,
  isReused = false,
): Promise<TransactionResult> {
  const { socket } = session;
  const recipientResults: RecipientResults = transmission.addresses.map(() => null);
  const forAllRecipients = (result: DeliveryResult): DeliveryResult[] =>
    recipientResults.map((ownResult) => ownResult ?? result);
  let isDataAccepted = false;
  try {
    if (isReused && transmission.isBinary) throw new SessionError('closed', 'BDAT needs a new connection');
    const rejection = await sendEnvelope(session, transmission, sizeBytes, timeouts, recipientResults);
    if (isReused && rejection?.outcome === 'refused' && rejection.stage !== 'rcpt')
      throw new SessionError('protocol', `rejected on a reused connection: ${rejection.text}`);
    isDataAccepted = rejection === null;
    const encoder = transmission.isBinary ? createBdatEncoder(sizeBytes) : createDotStuffer();
    const result = rejection ?? toDataResult(await sendContent(session, content, encoder, timeouts));
    if (transmission.isBinary && isDataAccepted) await quitAfterBdat(session, forAllRecipients(result));
    else if (result.outcome !== 'accepted' && !socket.destroyed) await reset(session, timeouts);
    return { results: forAllRecipients(result), termination: socket.destroyed ? 'lost' : 'replied' };
  } catch (error) {
    // Without the final dot, the next hop must discard what it has received (RFC 5321 §4.1.1.4).
    socket.destroy();
    if (error instanceof UnreadableContentError)
      return { results: forAllRecipients(lostConnectionResult(error.message)), termination: 'unreadable' };
    if (!(error instanceof SessionError)) throw error;
    if (error.kind === 'protocol') recipientResults.fill(null);
    const result = toErrorResult(error);
    if (!isDataAccepted) return { results: forAllRecipients(result), termination: 'lost-before-data' };
    return { results: forAllRecipients({ ...result, stage: 'data' }), termination: 'lost' };
  } finally {
    if ('destroy' in content) content.destroy(); // Releases the underlying file in all cases.
  }
}

const toDataResult = (reply: string): DeliveryResult => ({
  ...parseReplyResult(reply, false),
  stage: 'data',
});

function toErrorResult({ kind, message, reply }: SessionError): DeliveryResult {
  if (kind === 'protocol') return localResult('deferred', '4.5.0', message);
  return reply === null ? lostConnectionResult(message) : parseReplyResult(reply, false);
}

function lostConnectionResult(reason: string): DeliveryResult {
  return localResult('deferred', '4.4.2', `lost connection: ${reason}`);
}

/**
 * Sends MAIL, RCPT and DATA. Returns null if the content may be sent, otherwise the result for all recipients without
 * their own.
 */
async function sendEnvelope(
  session: SmtpSession,
  transmission: Transmission,
  sizeBytes: number,
  timeouts: CommandTimeouts,
  recipientResults: RecipientResults,
): Promise<DeliveryResult | null> {
  const [mail, ...recipients] = buildEnvelopeCommands(session, transmission, sizeBytes);
  const isPipelined = session.getExtension('PIPELINING') !== null;
  const data = transmission.isBinary ? [] : ['DATA'];
  if (isPipelined) session.write([mail, ...recipients, ...data]);
  const send = async (line: string, timeoutMs: number): Promise<string> => {
    if (!isPipelined) session.write([line]);
    const reply = await nextReply(session, timeoutMs);
    const expected = line === 'DATA' ? DATA_REPLY : COMPLETION_REPLY;
    if (!expected.test(reply)) throw unexpectedReply(line.slice(0, 4), reply);
    return reply;
  };
  const mailReply = await send(mail, timeouts.replyMs);
  if (!mailReply.startsWith('2')) {
    if (isPipelined) await skipReplies(session, recipients.length, transmission.isBinary, timeouts);
    return parseReplyResult(mailReply, false);
  }
  for (const [index, line] of recipients.entries()) {
    const reply = await send(line, timeouts.replyMs);
    if (!reply.startsWith('2')) recipientResults[index] = { ...parseReplyResult(reply, true), stage: 'rcpt' };
  }
  const hasAcceptedRecipient = recipientResults.includes(null);
  if (transmission.isBinary) return hasAcceptedRecipient ? null : (recipientResults[0] ?? null);
  if (!hasAcceptedRecipient && !isPipelined) return recipientResults[0] ?? null;
  const dataReply = await send('DATA', timeouts.dataMs);
  const isDataAccepted = dataReply.startsWith('354');
  if (hasAcceptedRecipient) return isDataAccepted ? null : toDataResult(dataReply);
  if (isDataAccepted) {
    session.write(['.']); // It accepted DATA without a recipient, so send an empty message (RFC 2920 §3.1).
    await nextReply(session, timeouts.endMs);
  }
  return recipientResults[0] ?? null;
}

/** A 421 can answer any command and means that the next hop is closing (RFC 5321 §3.8). */
async function nextReply(session: SmtpSession, timeoutMs: number): Promise<string> {
  const reply = await session.replies.next(timeoutMs);
  if (reply.startsWith('421'))
    throw new SessionError('reply', 'the next hop is closing the connection', reply);
  return reply;
}

/** Discards the replies to RCPT and DATA after a rejected MAIL. Never rejects. */
async function skipReplies(
  session: SmtpSession,
  recipientCount: number,
  isBinary: boolean,
  timeouts: CommandTimeouts,
): Promise<void> {
  try {
    for (let n = 0; n < recipientCount; n++) await nextReply(session, timeouts.replyMs);
    if (isBinary) return;
    const dataReply = await nextReply(session, timeouts.dataMs);
    if (dataReply.startsWith('3')) session.socket.destroy(); // It expects the content of a message that it has rejected.
  } catch {
    session.socket.destroy();
  }
}

function buildEnvelopeCommands(
  session: SmtpSession,
  { sender, addresses, parameters }: Transmission,
  sizeBytes: number,
): [string, ...string[]] {
  const isInternational = [sender, ...addresses].some((address) => /[^\x00-\x7f]/.test(address));
  const isDeclared = / SMTPUTF8\b/.test(parameters.mail);
  const utf8 = isInternational && !isDeclared && session.getExtension('SMTPUTF8') !== null ? ' SMTPUTF8' : ''; // RFC 6531 §3.4
  const size = session.getExtension('SIZE') === null ? '' : ` SIZE=${sizeBytes}`; // RFC 1870 §6
  return [
    `MAIL FROM:<${sender}>${utf8}${size}${parameters.mail}`,
    ...addresses.map((address, index) => `RCPT TO:<${address}>${parameters.recipients[index] ?? ''}`),
  ];
}

const WRONG_SIZE = 'the message size has changed';

/**
 * Sends the whole message unchanged as one BDAT chunk (RFC 3030 §2). The size is announced first, so if the content
 * ends early, the connection is closed and nothing is delivered.
 */
function createBdatEncoder(sizeBytes: number): ContentEncoder {
  const command = Buffer.from(`BDAT ${sizeBytes} LAST\r\n`);
  let remaining = sizeBytes;
  return {
    encode(chunk) {
      const octets = asBuffer(chunk);
      const isFirst = remaining === sizeBytes && octets.length > 0;
      remaining -= octets.length;
      if (remaining < 0) throw new UnreadableContentError(WRONG_SIZE); // The rest would be read as commands.
      return isFirst ? Buffer.concat([command, octets]) : octets;
    },
    end() {
      if (remaining !== 0) throw new UnreadableContentError(WRONG_SIZE);
      return sizeBytes === 0 ? command : Buffer.alloc(0);
    },
  };
}

/** Returns the reply to the final dot. After an earlier reply, it closes the connection without sending the dot. */
async function sendContent(
  session: SmtpSession,
  content: Buffer | Readable,
  encoder: ContentEncoder,
  timeouts: CommandTimeouts,
): Promise<string> {
  const { socket, replies } = session;
  let pendingBlock: Buffer | null = null; // Lets a small message go out in one write with its final dot.
  let blocks = 0;
  for await (const chunk of iterateContent(content)) {
    const octets = encoder.encode(chunk);
    for (let offset = 0; offset < octets.length; offset += BLOCK_BYTES) {
      if (pendingBlock !== null) {
        blocks += 1;
        if (blocks % BLOCKS_PER_TURN === 0) await yieldToEventLoop();
        if (!(await writeBlock(session, pendingBlock, timeouts.blockMs)))
          return readEarlyReply(session, timeouts);
      }
      pendingBlock = octets.subarray(offset, offset + BLOCK_BYTES);
    }
  }
  if (replies.hasUnsolicitedReply) return readEarlyReply(session, timeouts);
  socket.write(Buffer.concat([pendingBlock ?? Buffer.alloc(0), encoder.end()]));
  const reply = await replies.next(timeouts.endMs);
  if (!COMPLETION_REPLY.test(reply)) throw unexpectedReply('the end of the message', reply);
  // A long message may have been rejected before its end. A second reply could follow and be mistaken for the next
  // command's.
  if (reply.startsWith('421') || (blocks > 0 && !reply.startsWith('2'))) socket.destroy();
  return reply;
}

async function* iterateContent(content: Buffer | Readable): AsyncGenerator<Uint8Array> {
  if (!('destroy' in content)) {
    yield content;
    return;
  }
  const chunks = content[Symbol.asyncIterator]() as AsyncIterator<Uint8Array>;
  for (;;) {
    let next: IteratorResult<Uint8Array>;
    try {
      next = await chunks.next();
    } catch (error) {
      throw new UnreadableContentError((error as Error).message);
    }
    if (next.done) return;
    yield next.value;
  }
}

/** Writes a block. Returns false if the next hop has replied or disconnected, and rejects if it stops reading for `timeoutMs`. */
function writeBlock({ socket, replies }: SmtpSession, block: Buffer, timeoutMs: number): Promise<boolean> {
  if (replies.hasUnsolicitedReply || !socket.writable) return Promise.resolve(false);
  return new Promise((resolve, reject) => {
    const timer = setTimeout(() => {
      replies.onActivity = null;
      reject(new SessionError('timeout', 'the next hop stopped reading the message'));
    }, timeoutMs);
    const finish = (isWritten: boolean): void => {
      clearTimeout(timer);
      replies.onActivity = null;
      resolve(isWritten);
    };
    replies.onActivity = () => finish(false);
    socket.write(block, (error) => finish(!error));
  });
}

async function readEarlyReply({ socket, replies }: SmtpSession, timeouts: CommandTimeouts): Promise<string> {
  const reply = await replies.next(timeouts.replyMs);
  socket.destroy();
  if (reply.startsWith('2'))
    throw new SessionError('protocol', 'the next hop replied before the end of the message');
  return reply;
}

/** A rejection can leave a transaction half open. A session that cannot be reset is not reused. */
async function reset(session: SmtpSession, timeouts: CommandTimeouts): Promise<void> {
  session.write(['RSET']);
  const reply = await nextReply(session, timeouts.replyMs).catch(() => '');
  // This answers DATA, so the rejection belonged to an earlier command.
  if (reply.startsWith('354')) throw unexpectedReply('RSET', reply);
  if (!reply.startsWith('2') || session.replies.hasUnsolicitedReply) session.socket.destroy();
}

/** BDAT has no 354 reply, so the 221 reply to QUIT shows whether the replies were in sync. */
async function quitAfterBdat(session: SmtpSession, results: readonly DeliveryResult[]): Promise<void> {
  if (session.socket.destroyed) return;
  session.write(['QUIT']);
  const next = (): Promise<string | null> => nextReply(session, QUIT_WAIT_MS).catch(() => null);
  const reply = await next();
  // Some servers answer QUIT with another code. Treating that as out of sync would resend the message at every attempt.
  const isInSync =
    reply === null || reply.startsWith('221') || (/^(?:2|50[02])/.test(reply) && (await next()) === null);
  session.socket.destroy();
  if (isInSync) return;
  // If every reply is positive, their order does not matter.
  if (!reply.startsWith('2') || results.some(({ outcome }) => outcome !== 'accepted'))
    throw unexpectedReply('QUIT', reply);
}
