/** Builds the trace records of rejected commands and of received messages. */

import type { ReceiveContext, SessionFacts } from './context.ts';
import type { Reply } from './replies.ts';

const TRACED_CHARS_MAX = 300; // For a rejected command. An address has at most 254 characters.

interface RejectedCommand {
  readonly reply: Reply;
  readonly command: Buffer;
  /** Null outside a transaction. */
  readonly sender: string | null;
  /** The name of the connection rule that applied. */
  readonly rule?: string | undefined;
}

/** Traces a rejected command with its text, so that an operator can see whose message it was. */
export function traceRejection(
  context: ReceiveContext,
  session: SessionFacts,
  { reply, command, sender, rule }: RejectedCommand,
): void {
  const text = command.toString('utf8').slice(0, TRACED_CHARS_MAX);
  context.journal.write({
    ...buildTraceRecordFields(session, reply, 'refused'),
    spoolId: null,
    sender: sender ?? text,
    recipients: sender === null ? [] : [text],
    sizeBytes: 0,
    ...(rule !== undefined && { rule }),
  });
}

export function buildTraceRecordFields(session: SessionFacts, reply: Reply, event: 'received' | 'refused') {
  return {
    atMs: Date.now(),
    event,
    sessionId: session.sessionId,
    listener: session.listener,
    zone: session.zone,
    peer: session.peerAddress,
    helo: session.helo,
    tls: session.tls ? `${session.tls.protocol} ${session.tls.cipher}` : null,
    ...(session.provenBy && { device: session.authenticatedAs, provenBy: session.provenBy }),
    ...(session.cloud && { cloud: session.cloud.server }),
    reply: `${reply.code} ${reply.status} ${reply.text}`,
  };
}
