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
import { COMPLETION_REPLY, type DeliveryResult, localResult, parseReplyResult } from './delivery-result.ts';
import { createDotStuffer } from './dot-stuffing.ts';
import { createBdatEncoder, sendContent, UnreadableContentError } from './send-content.ts';
import type { CommandTimeouts, SmtpSession } from './session.ts';
import { SessionError, unexpectedReply } from './session-error.ts';
import type { Transmission } from './transmission.ts';

const QUIT_WAIT_MS = 5000;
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

export async function transact(
  session: SmtpSession,
  transmission: Transmission,
  content: Buffer | Readable,
  sizeBytes: number,
  timeouts: CommandTimeouts,
  { isReused = false } = {},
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
    if (isPipelined) await skipReplies(session, transmission, timeouts);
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
  { addresses, isBinary }: Transmission,
  timeouts: CommandTimeouts,
): Promise<void> {
  try {
    for (let n = 0; n < addresses.length; n++) await nextReply(session, timeouts.replyMs);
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
