/** Submits messages to the gateway's own listeners by SMTP, as a mail server would, and reports their outcomes. */
import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { getDomain } from '#domain/formats/address/address.ts';
import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import type { RecipientOutcome } from '#node/history/traces/model/trace-model.ts';
import type { ClusterTraces } from '#node/history/traces/queries/cluster-traces.ts';
import { isWildcard } from '#node/platform/config/wildcard-address.ts';

const OUTCOME_WAIT_MS = 20_000; // The first message also waits for the sender's keys.
const POLL_MS = 200;

interface Mailbox {
  readonly name: string;
  readonly address: string;
}

export interface Draft {
  readonly from: Mailbox;
  readonly to: readonly Mailbox[];
  readonly subject: string;
  readonly text: string;
  readonly attachment?: { readonly name: string; readonly content: Buffer } | undefined;
}

export interface SentMessage {
  readonly spoolId: string;
  readonly messageId: string;
  /** From the message trace. The status is `processing` or `queued` if the gateway has not finished in time. */
  readonly outcomes: readonly RecipientOutcome[];
}

export interface DemoDeps extends ServiceDeps {
  readonly traces: Pick<ClusterTraces, 'get' | 'search'>;
}

/** A sender in one of our domains uses the inside listener, and anyone else the outside one. */
export async function submitDraft(deps: DemoDeps, draft: Draft): Promise<SentMessage> {
  const { default: MailComposer } = await import('nodemailer/lib/mail-composer/index.js'); // Loaded only in demo mode.
  const { from, to, subject, text, attachment } = draft;
  const messageId = `<${randomUUID()}@${getDomain(from.address)}>`;
  const attachments = attachment ? [{ filename: attachment.name, content: attachment.content }] : [];
  const raw = await new MailComposer({ from, to: [...to], subject, text, messageId, attachments })
    .compile()
    .build();
  const zone = deps.models.users.findDomain(from.address) === null ? 'outside' : 'inside';
  const recipients = to.map(({ address }) => address);
  const spoolId = await submitMessage(deps, zone, { from: from.address, to: recipients }, raw);
  return { spoolId, messageId, outcomes: await awaitOutcomes(deps, spoolId, recipients) };
}

async function awaitOutcomes(
  { traces }: DemoDeps,
  spoolId: string,
  recipients: readonly string[],
): Promise<readonly RecipientOutcome[]> {
  const deadline = performance.now() + OUTCOME_WAIT_MS;
  for (;;) {
    const { mail } = await traces.get(spoolId);
    const outcomes =
      mail?.outcomes ??
      recipients.map(
        (recipient) => ({ recipient, status: 'processing', rule: null, protections: [] }) as const,
      );
    const isPending = outcomes.some(({ status }) => status === 'processing' || status === 'queued');
    if (!isPending || performance.now() > deadline) return outcomes;
    await sleep(POLL_MS);
  }
}

/** Returns the spool ID. Throws if the gateway rejects the message or a recipient. */
export async function submitMessage(
  { settings }: ServiceDeps,
  zone: 'inside' | 'outside',
  envelope: { readonly from: string; readonly to: readonly string[] },
  raw: Buffer,
): Promise<string> {
  const listener = settings.receive.listeners.find((candidate) => candidate.zone === zone);
  if (!listener) throw new AdminRefusal('not-allowed', 'demo.noListener', { zone });
  const { default: SMTPConnection } = await import('nodemailer/lib/smtp-connection/index.js');
  const connection = new SMTPConnection({
    host: isWildcard(listener.address) ? '127.0.0.1' : listener.address,
    port: listener.port,
    ignoreTLS: true,
    name: 'try-out.localhost',
  });
  let reply: { readonly response: string; readonly rejected: readonly string[] };
  try {
    reply = await new Promise((resolve, reject) => {
      connection.on('error', reject);
      connection.connect(() =>
        connection.send({ from: envelope.from, to: [...envelope.to] }, raw, (error, info) =>
          error ? reject(error) : resolve(info),
        ),
      );
    });
  } catch (error) {
    throw new AdminRefusal('not-allowed', 'demo.notAccepted', { detail: (error as Error).message });
  } finally {
    connection.quit();
  }
  if (reply.rejected.length > 0)
    throw new AdminRefusal('not-allowed', 'demo.partlyRejected', { recipients: reply.rejected });
  return /queued as (\S+)/.exec(reply.response)?.[1] ?? '';
}
